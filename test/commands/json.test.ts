// The JSON commands. The expected replies follow Redis' documentation: no server with the module is compared.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { replay } from "../differential/reply-script.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";
import { EffectLog } from "../engine/effects/effect-log.ts";
import { CommandHarness } from "./harness.ts";
import { randomDocument, randomPath } from "../values/json/random-json.ts";
import { long } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const bodyOf = (reply) => reply.slice(reply.indexOf("\n") + 1, -2);

test("commands answer as in json-replies.txt", async () => {
  const path = `${import.meta.dir}/json-replies.txt`;
  const script = await Bun.file(path).text();
  expect(await replay(script, { resp2: new InProcessTarget(), resp3: new InProcessTarget() })).toBe(script);
});

test(`after random changes, a document's size is that of its text, and errors change nothing (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const target = new InProcessTarget();
  const value = () => randomDocument(random, 2);
  const index = () => String(random.below(7) - 3);
  const tails = {
    SET: () => [value()],
    MERGE: () => [value()],
    MSET: () => [value(), "k", randomPath(random), value()],
    DEL: () => [],
    CLEAR: () => [],
    TOGGLE: () => [],
    NUMINCRBY: () => ["1.5"],
    STRAPPEND: () => ['"xy"'],
    ARRAPPEND: () => [value(), value()],
    ARRINSERT: () => [index(), value()],
    ARRPOP: () => [index()],
    ARRTRIM: () => [index(), index()],
  };
  const all = Object.entries(tails);
  const changing = new Set();
  for (let count = 0; count < 3000; count++) {
    if (count % 3 === 0)
      target.run(["JSON.SET", "k", "$", `[${randomDocument(random)},${randomDocument(random)}]`]);
    const before = target.run(["JSON.GET", "k"]);
    const [name, tail] = all[random.below(all.length)];
    const reply = target.run([`JSON.${name}`, "k", randomPath(random), ...tail()]);
    const after = target.run(["JSON.GET", "k"]);
    if (reply.startsWith("-")) expect(after).toBe(before);
    if (after === before || after === "$-1\r\n") continue;
    changing.add(name);
    target.run(["JSON.SET", "l", "$", bodyOf(after)]);
    expect(target.run(["MEMORY", "USAGE", "k"])).toBe(target.run(["MEMORY", "USAGE", "l"]));
  }
  expect(changing.size).toBe(all.length);
});

test.each([10, 50_000])("a document of %d elements survives COPY, DUMP and RESTORE", (length) => {
  const target = new InProcessTarget();
  const text = `{"z":1.0,"1":[${Array.from({ length }, (_, at) => `"\xc3\xa9${at}"`).join(",")}],"n":18446744073709551615}`;
  target.run(["JSON.SET", "k", "$", text]);
  target.run(["COPY", "k", "copy"]);
  const payload = bodyOf(target.run(["DUMP", "k"]));
  // Type 7, then the id of ReJSON-RL with version 3.
  expect(Buffer.from(payload.slice(0, 11), "latin1").toString("hex")).toBe("078145e25238df912c0305");
  expect(target.run(["RESTORE", "restored", "0", payload])).toBe("+OK\r\n");
  target.run(["JSON.CLEAR", "k", "$.*"]);
  for (const key of ["copy", "restored"]) expect(bodyOf(target.run(["JSON.GET", key]))).toBe(text);
});

long(test)("small documents keep their changes when they are packed", () => {
  const target = new InProcessTarget();
  const filler = `"${"x".repeat(7000)}"`;
  for (let at = 0; at < 12_000; at++) {
    target.run(["JSON.SET", `k${at}`, "$", `{"n":${at},"s":${filler}}`]);
    target.run(["JSON.NUMINCRBY", `k${at >> 1}`, "$.n", "1"]);
  }
  for (const at of [0, 1, 2999, 5999])
    expect(bodyOf(target.run(["JSON.GET", `k${at}`, ".n"]))).toBe(String(at + 2));
});

test("the limits on depth, size and replies are kept", () => {
  const target = new InProcessTarget();
  const nested = `${"[".repeat(100)}${"]".repeat(100)}`;
  target.run(["JSON.SET", "k", "$", nested]);
  expect(target.run(["JSON.ARRAPPEND", "k", "$..*", nested])).toBe("-ERR recursion limit exceeded\r\n");
  target.run(["JSON.SET", "k", "$", `[${"0,".repeat(99)}0]`]);
  const megabyte = `"${"x".repeat(1 << 20)}"`;
  expect(target.run(["JSON.SET", "k", "$[*]", megabyte])).toMatch(/^-ERR JSON document would exceed/);
  expect(target.run(["JSON.SET", "k", "$[0]", megabyte])).toBe("+OK\r\n");
  expect(target.run(["JSON.GET", "k", `$[${"0,".repeat(300)}0]`])).toMatch(/^-ERR JSON reply would exceed/);
});

test("a replica gets the numbers that FPHA has rounded", () => {
  const h = new CommandHarness();
  const log = new EffectLog(h.effects);
  h.run("JSON.SET k $ [3.14159,1] FPHA FP16 NX");
  expect(log.takeSteps()).toEqual(["JSON.SET k $ [3.14,1.0] nx"]);
});

test("a logged ARRINDEX takes 7.0 for 7 from feature level 16 on, unless the replicated option forbids it", () => {
  const h = new CommandHarness();
  const logged = () => h.run(`EVAL "return redis.call('JSON.ARRINDEX', 'k', '.', '7')" 0`);
  h.run("JSON.SET k $ [1,7.0]");
  expect(logged()).toBe("(integer) 1");
  h.keyspace.settings.set("strict-redis-modules", "yes");
  expect(logged()).toBe("(integer) -1");
  h.keyspace.settings.delete("strict-redis-modules");
  h.keyspace.level = 15;
  expect(logged()).toBe("(integer) -1");
});

test("feature level 14 keeps its results", () => {
  const h = new CommandHarness();
  h.keyspace.level = 14;
  for (const line of ["JSON.SET k $ [7.0,7,9223372036854775808]", "SET s v"]) h.run(line);
  const results = {
    "JSON.ARRINDEX k . 7": "(integer) 0",
    "JSON.NUMINCRBY k $[2] 1": "numeric overflow",
    "JSON.SET k $ 1 FPHA FP16": "FPHA is not supported",
    "JSON.ARRPOP k FORMAT STRINGS $": "FORMAT is not supported",
    "JSON.ARRPOP k $ x": "not an integer",
    "JSON.ARRLEN k $ x": "wrong number",
    "JSON.GET k $[": "JSONPath syntax error",
    "JSON.GET s": "WRONGTYPE Operation",
    [`JSON.SET k $[0] ${"[".repeat(127)}${"]".repeat(127)}`]: "recursion limit",
  };
  for (const [line, reply] of Object.entries(results)) expect(h.run(line)).toContain(reply);
});
