// The size of the data is a function of replicated state alone. Random commands are in test/commands/reachable.

import { expect, test } from "bun:test";
import { CommandHarness } from "../commands/harness.ts";
import { recount } from "./recount.ts";
import { reloaded } from "./reloaded.ts";

const many = (count, words) => Array.from({ length: count }, (_, at) => words(at)).join(" ");
const entries = Array.from({ length: 150 }, (_, at) => `XADD k ${at + 1}-0 field value`);

// Replicas refuse commands by these figures: whoever changes one needs a new feature level.
test.each([
  ["a string", ["SET k value"], 78],
  ["an integer", ["SET k 1234567890123"], 81],
  ["a string with a TTL", ["SET k value EX 10"], 90],
  ["a long string", [`SET k ${"x".repeat(10_000)}`], 10_073],
  ["a long name", [`SET ${"k".repeat(2000)} v`], 2073],
  ["a sparse bitmap", ["SETBIT k 80000000 1"], 10_000_074],
  ["a HyperLogLog", ["PFADD k a b c"], 100],
  ["a short list", ["RPUSH k a bb 7"], 89],
  ["a long list", [`RPUSH k ${many(2000, (at) => `element:${at}`)} ${"x".repeat(9000)}`], 36_963],
  ["a set of integers", ["SADD k 1 2 70000"], 83],
  ["a small set", ["SADD k a b"], 86],
  ["a large set", [`SADD k ${many(200, (at) => `member:${at}`)}`], 9473],
  ["a small hash", ["HSET k f v"], 86],
  ["a hash with a long value", [`HSET k f ${"x".repeat(2000)} g ${"y".repeat(200)}`], 3781],
  ["a hash with a field TTL", ["HSET k f v g w", "HEXPIRE k 10 FIELDS 1 f"], 1142],
  ["a small sorted set", ["ZADD k 1 a 2.5 b"], 93],
  ["a large sorted set", [`ZADD k ${many(200, (at) => `${at} member:${at}`)}`], 18_073],
  ["a stream", entries, 3367],
  [
    "a stream with a group",
    [...entries, "XGROUP CREATE k group 0", "XREADGROUP GROUP group c COUNT 3 STREAMS k >"],
    4533,
  ],
  ["a script", ["SCRIPT LOAD 'return 1'"], 144],
])("the size of %s is fixed", (_, lines, bytes) => {
  const h = new CommandHarness();
  for (const line of lines) h.run(line);
  expect([h.keyspace.dataBytes, reloaded(h.keyspace).dataBytes, recount(h.keyspace)]).toEqual([
    bytes,
    bytes,
    bytes,
  ]);
});

test("a command that converts a collection and changes no element is counted", () => {
  const h = new CommandHarness();
  h.run("SADD set a");
  h.run("ZADD zset 1 a");
  const before = h.keyspace.dataBytes;
  expect(h.run(`SADD set ${many(200, () => "a")}`)).toBe("(integer) 0");
  expect(h.run(`ZADD zset ${many(200, () => "1 a")}`)).toBe("(integer) 0");
  expect(h.keyspace.dataBytes).toBeGreaterThan(before + 2000);
  expect(h.keyspace.dataBytes).toBe(recount(h.keyspace));
});

test("expired keys count until they are freed", () => {
  const h = new CommandHarness();
  for (let at = 0; at < 1500; at++) h.run(`SET key:${1000 + at} v PX 10`);
  h.nowMs += 10;
  h.run("DBSIZE");
  expect(h.keyspace.db(0).size).toBeWithin(1, 1500);
  expect(h.keyspace.dataBytes).toBe(h.keyspace.db(0).size * 93);
  h.run("DBSIZE");
  expect(h.keyspace.dataBytes).toBe(0);
});

test("defragmentation and packing leave the size as it is", () => {
  const h = new CommandHarness();
  for (let at = 0; at < 6000; at++) h.run(at % 2 === 0 ? `HSET k${at} f ${at}` : `SADD k${at} ${at}`);
  for (let at = 0; at < 6000; at++) if (at % 7 !== 0) h.run(`DEL k${at}`);
  const bytes = recount(h.keyspace);
  const stored = h.keyspace.storedBytes;
  while (h.keyspace.defragment()) expect(h.keyspace.dataBytes).toBe(bytes);
  expect(h.keyspace.storedBytes).toBeLessThan(stored);
});

test("MEMORY USAGE answers the key's size, whatever SAMPLES says", () => {
  const h = new CommandHarness();
  h.run("SET k value");
  expect(h.run("MEMORY USAGE k")).toBe("(integer) 78");
  expect(h.run("MEMORY USAGE k SAMPLES 1")).toBe("(integer) 78");
});
