// Compiled scripts and libraries live in bounded caches, and no result depends on what they hold.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { featureLevel } from "../../src/base/version.ts";
import { librariesOf } from "../../src/commands/scripting/libraries.ts";
import { compiledBytes, knownScript, programOf } from "../../src/engine/scripts/programs.ts";
import { CommandHarness } from "./harness.ts";
import { long } from "../support/long-tests.ts";

const megabytes = 1024 * 1024;
const isCached = (sha) => knownScript(sha, featureLevel) !== undefined;
const load = (harness, text) => JSON.parse(harness.runArgs(["SCRIPT", "LOAD", text]));

long(test)("BullMQ's scripts stay compiled beside 3,000 short ones", () => {
  const harness = new CommandHarness();
  const folder = join(import.meta.dir, "../../node_modules/bullmq/dist/cjs/scripts");
  const shas = [...new Bun.Glob("*-*.js").scanSync(folder)].map((file) =>
    load(harness, /const content = `([\s\S]*)`;/.exec(readFileSync(join(folder, file), "utf8"))[1]),
  );
  expect(shas.length).toBeGreaterThan(60);
  for (let n = 1; n <= 3000; n++)
    expect(harness.runArgs(["EVAL", `return ${n}`, "0"])).toBe(`(integer) ${n}`);
  expect(shas.filter((sha) => !isCached(sha))).toEqual([]);
});

test("the least recently used script is dropped, and gives the same result when it is compiled again", () => {
  const harness = new CommandHarness();
  const [used, unused] = ["used", "unused"].map((name) =>
    load(harness, `return '${name}' .. tostring({}) .. collectgarbage('count')`),
  );
  const reply = harness.run(`EVALSHA ${unused} 0`);
  const program = knownScript(used, featureLevel).program;
  const bytesBefore = compiledBytes();
  for (let n = 0; n < 40; n++) {
    load(harness, `return ${n}, '${"x".repeat(100_000)}'`);
    harness.run(`EVALSHA ${used} 0`);
  }
  expect(knownScript(used, featureLevel).program).toBe(program);
  expect(isCached(unused)).toBe(false);
  expect(compiledBytes() - bytesBefore).toBeLessThanOrEqual(8 * megabytes);
  expect(harness.run(`EVALSHA ${unused} 0`)).toBe(reply);
});

test("libraries that do not fit the cache together are compiled only when they are called", () => {
  const harness = new CommandHarness();
  const define = (name) => {
    const code = `local s = 'x' for i = 1, 22 do s = s .. s end redis.register_function('${name}', function() return #s end)`;
    expect(harness.runArgs(["FUNCTION", "LOAD", `#!lua name=${name}\n${code}`])).toBe(`"${name}"`);
  };
  const libraries = () => librariesOf(harness.keyspace.definitions, featureLevel).all;
  for (const name of ["a", "b", "c", "d"]) define(name);
  expect(compiledBytes()).toBeLessThanOrEqual(24 * megabytes);
  const before = libraries();
  const program = programOf(before[3]);
  harness.run("FUNCTION DELETE a");
  harness.run("FUNCTION LIST");
  for (const [at, library] of libraries().entries()) expect(library).toBe(before[at + 1]);
  expect(programOf(before[3])).toBe(program);
  for (const name of ["b", "c", "d"])
    expect(harness.run(`FCALL ${name} 0`)).toBe(`(integer) ${4 * megabytes}`);
});
