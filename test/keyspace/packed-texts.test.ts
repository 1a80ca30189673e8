// Long strings lie outside the JavaScript heap, and commands cannot tell.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { copiedBytesMax } from "../../src/values/string/string-value.ts";
import { bytesLeftBehind } from "../../src/keyspace/left-behind.ts";
import { ChunkReader } from "../../src/keyspace/snapshots/snapshot-chunk.ts";
import { keyspaceChunks, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { stringOf } from "../../src/values/string/string-value.ts";
import { CommandHarness } from "../commands/harness.ts";
import { recount } from "./recount.ts";
import { reloaded } from "./reloaded.ts";
import { sized } from "../support/long-tests.ts";

const long = "v".repeat(10_000);

test.each([
  ["SET", "k", long],
  ["SET", "k", long, "EX", "100"],
  ["SET", "k", long, "KEEPTTL"],
  ["SETEX", "k", "100", long],
  ["GETSET", "k", long],
  ["MSET", "k", long],
  ["EVAL", "return redis.call('SET', 'k', ARGV[1])", "0", long],
])("%s stores a long string that leaves no garbage (case %#)", (...args) => {
  const h = new CommandHarness();
  const garbageBytes = bytesLeftBehind();
  h.runArgs(args);
  h.runArgs(args);
  for (const line of ["GET k", "MGET k", "STRLEN k", "TYPE k", "EXPIRE k 50"]) h.run(line);
  const { storedBytes } = h.keyspace;
  expect(reloaded(h.keyspace).storedBytes).toBeGreaterThan(long.length);
  h.run("DEL k");
  expect(storedBytes - h.keyspace.storedBytes).toBe(long.length);
  expect(bytesLeftBehind()).toBe(garbageBytes);
});

test("a long string is unpacked once, however often it is renamed", () => {
  const h = new CommandHarness();
  h.runArgs(["SET", "a", long]);
  for (const line of ["RENAME a b", "RENAME b a", "COPY a b"]) {
    h.run(line);
    expect(h.keyspace.storedBytes).toBeLessThan(long.length);
  }
});

test("a snapshot copies one long string at a time", () => {
  const h = new CommandHarness();
  for (let at = 0; at < 20; at++) h.runArgs(["SET", `key${at}`, "v".repeat(100_000)]);
  const chunkKinds = Array.from(keyspaceChunks(h.keyspace), (chunk) => new ChunkReader(chunk).kind);
  expect(chunkKinds.join(" ")).toContain("text keys ".repeat(20));
});

const lengths = [0, 50, 3063, 3064, 4087, 4088, 5000, 5000, 70_000, copiedBytesMax, copiedBytesMax + 1];
const names = ["a", "b", "n".repeat(1024), "n".repeat(1025)];

/** Each gives a command, and changes the model as the command should. */
const steps = [
  (model, key, text) => (model.set(key, text), ["SET", key, text]),
  (model, key, text) => (model.set(key, text), ["SET", key, text, "EX", "1000"]),
  (model, key, text) => (model.set(key, model.get(key) ?? text), ["SETNX", key, text]),
  (model, key) => (model.set(key, `${model.get(key) ?? ""}!`), ["APPEND", key, "!"]),
  (model, key) => (model.delete(key), ["DEL", key]),
  (_, key) => ["GETRANGE", key, "1", "2"],
  (model, key) => {
    if (model.has(key) && key !== "a") model.set("a", model.get(key));
    return ["COPY", key, "a", "REPLACE"];
  },
];

test.each(sized({ quick: [1], long: [1, 2] }))(
  "random commands on strings around every size limit match a model (seed %d)",
  (seed) => {
    const random = new SeededRandom(seed);
    const pick = (choices) => choices[random.below(choices.length)];
    const h = new CommandHarness();
    const model = new Map();
    for (let step = 1; step <= 250; step++) {
      const key = pick(names);
      h.runArgs(pick(steps)(model, key, "".padEnd(pick(lengths), `\xff${step}`)));
      expect(h.runArgs(["STRLEN", key])).toBe(`(integer) ${model.get(key)?.length ?? 0}`);
      expect(h.keyspace.dataBytes).toBe(recount(h.keyspace));
      for (const name of names) {
        const entry = h.keyspace.db(0).peek(name, true);
        expect((entry && stringOf(entry.value)) === model.get(name)).toBe(true);
      }
      if (step % 50 === 0) expect(stateDigest(reloaded(h.keyspace))).toBe(stateDigest(h.keyspace));
    }
  },
);
