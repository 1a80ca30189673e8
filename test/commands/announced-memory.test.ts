// Commands whose memory does not follow from their arguments announce it before they change anything.

import { expect, test } from "bun:test";
import { dumpOf } from "../../src/rdb/dump.ts";
import { errors } from "../../src/resp/errors.ts";
import { range } from "./growth/stored.ts";
import { CommandHarness } from "./harness.ts";

const megabyte = 2 ** 20;
const size = 40_000;
const free = (megabytes) => ({ dataBytes: megabytes * megabyte, workBytes: megabytes * megabyte });
const full = { dataBytes: -1, workBytes: 0 };
const oom = `(error) ${errors.outOfMemory}`;
const memberAt = (at) => `e${at}`.padEnd(40, "x");

function harnessOf(...lines) {
  const h = new CommandHarness();
  for (const line of lines) expect(h.runArgs(line.split(" "))).not.toStartWith("(error)");
  return h;
}

const stateOf = ({ keyspace }) =>
  Array.from(keyspace.db(0).listing.entries(), ({ key, value, expireAtMs }) => [
    key,
    Bun.hash(dumpOf(value)),
    expireAtMs,
  ]);

const large = {
  zset: () => `ZADD k ${range(size, (at) => `${at} ${memberAt(at)}`).join(" ")}`,
  geo: () => `GEOADD k ${range(size, (at) => `${10 + at / size} 50 ${memberAt(at)}`).join(" ")}`,
  set: () => `SADD k ${range(size, memberAt).join(" ")}`,
  list: () => `RPUSH k ${range(size, memberAt).join(" ")}`,
  "list of equal elements": () => `RPUSH k ${"1 ".repeat(size)}1`,
  string: () => `SET k ${"x".repeat(5 * megabyte)}`,
  "short string": () => `SET k ${"x".repeat(1000)}`,
  document: () => `JSON.SET k $ ${JSON.stringify(range(size, memberAt))}`,
};

test.each([
  ["zset", "ZUNIONSTORE d 2 k k|ZINTERSTORE d 2 k k|ZDIFFSTORE d 1 k|ZRANGESTORE d k 0 -1|ZUNION 1 k|DUMP k"],
  ["geo", "GEOSEARCHSTORE d k FROMLONLAT 10 50 BYRADIUS 99 km|GEORADIUS k 10 50 99 km ASC"],
  ["set", "SUNIONSTORE d k|SINTERSTORE d k k|SDIFFSTORE d k none|SUNION k|SDIFF k none"],
  ["list", "SORT k ALPHA STORE d|SORT k BY nosort STORE d|SORT k ALPHA"],
  ["list of equal elements", "LPOS k 1 COUNT 0"],
  ["string", "BITOP NOT d k|DIGEST k|APPEND k x"],
  ["short string", "LCS k k"],
  ["document", "COPY k d REPLACE|JSON.GET k|JSON.GET k $"],
])("on a large %s, commands are refused unless their result fits, and change nothing then", (kind, lines) => {
  const h = harnessOf(large[kind](), "SET d old");
  const bytes = Math.max(h.keyspace.dataBytes, 4 * megabyte);
  for (const line of lines.split("|")) {
    const before = stateOf(h);
    h.allowance = free(1);
    expect(h.run(line), line).toStartWith("(error) OOM command needs");
    expect(stateOf(h), line).toEqual(before);
    h.allowance = free((1.3 * bytes) / megabyte + 7);
    expect(h.replyTo(line.split(" ")).kind, line).not.toBe("error");
  }
});

test("RESTORE is charged for a value that is larger than its payload", () => {
  const h = harnessOf(`SADD k ${range(size, String).join(" ")}`);
  const args = ["RESTORE", "d", "0", dumpOf(h.keyspace.db(0).peek("k").value)];
  h.allowance = free(1);
  expect(h.runArgs(args)).toStartWith("(error) OOM command needs");
  h.allowance = free(10);
  expect(h.runArgs(args)).toBe("OK");
});

test("reads and pops of a large set need no memory by its size", () => {
  const h = harnessOf(large.set());
  h.allowance = full;
  for (const line of ["SINTER k k", "SRANDMEMBER k 20000", "SSCAN k 0 COUNT 40000", "SPOP k 18000"])
    expect(h.replyTo(line.split(" ")).kind, line).not.toBe("error");
  expect(h.run("SPOP k 21999"), "a reply of more than a megabyte").toStartWith("(error) OOM command needs");
  expect(h.run("SCARD k")).toBe(`(integer) ${size - 18_000}`);
  expect(h.replyTo(["SPOP", "k", "21000"]).kind).not.toBe("error");
});

const items = range(3000, String);
test.each([
  ["BF.RESERVE k 0.01 20000000", `BF.MADD k ${items.join(" ")}`],
  ["CF.RESERVE k 30000000", `CF.INSERT k ITEMS ${items.join(" ")}`],
  ["CMS.INITBYDIM k 2000000 4", `CMS.INCRBY k ${items.join(" 1 ")} 1`],
  ["TOPK.RESERVE k 10 1000000 4 0.9", `TOPK.ADD k ${items.join(" ")}`],
  ["SETBIT k 200000000 1", `BITFIELD k ${items.map((at) => `SET u8 #${at * 8192} 1`).join(" ")}`],
])("%s takes no memory, and a write is charged for the pages that it is the first to use", (create, add) => {
  const h = new CommandHarness();
  h.allowance = free(4);
  expect(h.run(create)).not.toStartWith("(error)");
  const before = stateOf(h);
  expect(h.run(add)).toStartWith("(error) OOM command ");
  expect(stateOf(h)).toEqual(before);
  h.allowance = free(45);
  expect(h.run(add)).not.toStartWith("(error)");
  h.allowance = free(4);
  expect(h.run(add)).not.toStartWith("(error)");
});

test("a page of zeros is charged alike, however the node has stored the string", () => {
  const fields = range(100, (at) => `SET u8 #${at * 8192} 1`).join(" ");
  for (const lines of [
    ["SETRANGE k 900000 x"],
    [`SET k ${"\0".repeat(900_000)}x`],
    [
      "SETRANGE k 900000 x",
      `BITFIELD k ${fields}`,
      `BITFIELD k ${fields}`,
      `BITFIELD k ${fields.replaceAll(/ 1\b/g, " 0")}`,
    ],
  ]) {
    const h = harnessOf(...lines);
    h.allowance = { dataBytes: 1.25 * 100 * 8192 - 1, workBytes: megabyte };
    expect(h.run(`BITFIELD k ${fields}`)).toBe(oom);
    h.allowance.dataBytes++;
    expect(h.run(`BITFIELD k ${fields}`)).not.toStartWith("(error)");
  }
});

test("on a full cluster, commands that Redis never refuses fail only if they add data", () => {
  const h = harnessOf(
    "MSET plain v spare v gone v",
    "SET expiring v EX 100",
    "SADD one a b",
    "SADD two c",
    "HSET hash f v g v",
    "HEXPIRE hash 100 FIELDS 1 g",
    "TS.CREATE source",
    "TS.CREATE target",
  );
  h.allowance = full;
  const before = stateOf(h);
  for (const line of [
    "EXPIRE plain 100",
    "GETEX plain EX 100",
    "RENAME plain longer",
    "SMOVE one new a",
    "HGETEX hash EX 100 FIELDS 1 f",
    "TS.CREATERULE source target AGGREGATION avg 5",
  ])
    expect(h.run(line), line).toBe(oom);
  expect(stateOf(h)).toEqual(before);
  for (const line of [
    "EXPIRE expiring 200",
    "EXPIRE gone 0",
    "GETEX expiring EX 300",
    "RENAME plain short",
    "RENAME spare expiring",
    "SMOVE one two a",
    "SMOVE one new b",
    "HGETEX hash EX 200 FIELDS 2 g none",
    "HGETEX hash EX 0 FIELDS 1 f",
  ])
    expect(h.run(line), line).not.toStartWith("(error)");
});
