// A single node with corrupt values: what each feature answers, and what a replay of the log makes of them.

import { expect, test } from "bun:test";
import { sized } from "../../support/long-tests.ts";
import { withTinyPages } from "../../support/tiny-pages.ts";
import { flipValue, memberOf, numbers, save, valueOf } from "./checkpoint-world.ts";
import {
  corruptionWorld,
  corruptReply,
  flipMarks,
  flipStored,
  mark,
  reportedKeys,
  restart,
} from "./corruption-world.ts";
import { Talk } from "./talk.ts";

const ask = (world, ...lines) => lines.flatMap((line) => new Talk(world, "n1").ask(line));
const many = (itemOf) => numbers(30).map(itemOf).join(" ");
const usedBytesOf = (world) => {
  const { deadBytes, fileBytes } = memberOf(world, "n1").tiering.status;
  return fileBytes - deadBytes;
};

/** For each type, what creates the key `k`, and what reads all of it. */
const types = [
  ["string", `SET k ${mark.repeat(30)}`, "GET k"],
  ["list", `RPUSH k ${many((at) => at + mark)}`, "LRANGE k 0 -1"],
  ["set", `SADD k ${many((at) => at + mark)}`, "SMEMBERS k"],
  ["hash", `HSET k ${many((at) => `f${at} ${mark}`)}`, "HGETALL k"],
  ["zset", `ZADD k ${many((at) => `${at} ${at}${mark}`)}`, "ZRANGE k 0 -1"],
  ["stream", `XADD k 1-1 ${many((at) => `f${at} ${mark}`)}`, "XRANGE k - +"],
  ["json", `JSON.SET k $ '["${mark}"]'`, "JSON.GET k"],
];
const removals = [
  ["DEL k"],
  ["SET k new"],
  ["PEXPIRE k 50"],
  ["FLUSHALL"],
  ["RENAME s1 k"],
  [`EVAL "return redis.call('UNLINK', 'k')" 0`],
  ["MULTI", "DEL k", "RPUSH k new", "EXEC"],
];
const flips = [(world) => flipMarks(world.machine("n1")), (world) => flipStored(world, "n1", "k")];

test.each(sized({ quick: types.slice(0, 2), long: types }))(
  "a corrupt %s is an error to read, and is removed without its bytes",
  (_, create, read) => {
    withTinyPages(() => {
      for (const [at, removal] of removals.entries()) {
        const world = corruptionWorld(["yes"], [create]);
        const before = usedBytesOf(world);
        flips[at % 2](world);
        if (at < 4) {
          expect(ask(world, read, "DUMP k")).toEqual([corruptReply("k"), corruptReply("k")]);
          expect(reportedKeys(world, "n1")).toEqual(["k"]);
        }
        expect(new Talk(world, "n1").ask(...removal).join()).not.toContain("-");
        world.run(100);
        const left = ask(world, "TYPE k", "GET s9");
        if (at % 3 === 0) restart(world, "n1");
        save(world, "n1");
        expect([...ask(world, "TYPE k", "GET s9"), reportedKeys(world, "n1")]).toEqual([...left, []]);
        expect(ask(world, "DEL k")[0]).toMatch(/^[01]$/);
        world.run(1000);
        expect(usedBytesOf(world)).toBeLessThan(before);
        expect(memberOf(world, "n1").replica.stateMachine.keyspace.mayHaveLostKeys).toBe(false);
      }
    });
  },
);

test("reads in transactions, scripts, SORT and the digest name the key", () => {
  const world = corruptionWorld(["yes"], [`SET w_1 ${mark}`, "RPUSH ids 1 2"]);
  flipMarks(world.machine("n1"));
  const reads = ["MGET s1 w_1", "SORT_RO ids GET w_*", `EVAL_RO "return redis.pcall('GET', 'w_1')" 0`];
  for (const reply of ask(world, ...reads, "DEBUG DIGEST")) expect(reply).toBe(corruptReply("w_1"));
  expect(new Talk(world, "n1").ask("MULTI", "GET s1", "GET w_1", "EXEC").at(-1)).toContain(
    '"w_1" is corrupt',
  );
  expect(ask(world, "GET s1", "EXISTS w_1", "TYPE w_1")).toEqual([valueOf(1), "1", "string"]);
});

test("a write to a key that is known to be corrupt does not enter the log, and checkpoints go on", () => {
  const world = corruptionWorld(["yes"], [`SET k ${mark}`]);
  flipMarks(world.machine("n1"));
  ask(world, "GET k");
  expect(reportedKeys(world, "n1")).toEqual(["k"]);
  const { lastIndex } = memberOf(world, "n1").raft;
  expect(ask(world, "APPEND k y", "DELIFEQ k y")).toEqual([corruptReply("k"), corruptReply("k")]);
  expect(memberOf(world, "n1").raft.lastIndex).toBe(lastIndex);
  ask(world, "SET s1 new");
  save(world, "n1");
  expect(memberOf(world, "n1").snapshots.newest.point.index).toBe(lastIndex + 1);
  restart(world, "n1");
  expect(ask(world, "GET k", "GET s1")).toEqual([corruptReply("k"), "new"]);
});

test.each([
  [["APPEND k y"]],
  [["MULTI", "SET a 1", "APPEND k y", "EXEC"]],
  [[`EVAL "redis.call('SET', 'a', 1) return redis.pcall('APPEND', 'k', 'y')" 0`]],
  [["SORT ids GET *k STORE a"]],
])("a write that finds the corruption changes nothing, also after a restart: %j", (lines) => {
  const world = corruptionWorld(["yes"], [`SET k ${mark}`, 'RPUSH ids ""']);
  flipMarks(world.machine("n1"));
  expect(new Talk(world, "n1").ask(...lines).at(-1)).toContain('the value of key "k" is corrupt');
  for (const _ of numbers(2)) {
    world.run(500);
    expect(ask(world, "EXISTS a", "GET k", "GET s1")).toEqual(["0", corruptReply("k"), valueOf(1)]);
    restart(world, "n1");
  }
  expect([reportedKeys(world, "n1"), ask(world, "SET k v"), reportedKeys(world, "n1")]).toEqual([
    ["k"],
    ["OK"],
    [],
  ]);
});

test("a replay of acknowledged writes loses the corrupt key and what is derived from it, and nothing else", () => {
  const world = corruptionWorld(["yes"], [`SET k ${mark}`]);
  ask(world, "APPEND k y", "COPY k copy", "APPEND s1 y", "COPY copy replaced", "SET replaced new");
  new Talk(world, "n1").ask("MULTI", "APPEND s2 y", "APPEND k z", "EXEC");
  flipMarks(world.machine("n1"));
  for (const _ of numbers(2)) {
    restart(world, "n1");
    expect(reportedKeys(world, "n1")).toEqual(["copy", "k"]);
    expect(ask(world, "GET copy", "GET replaced", "STRLEN s1", "STRLEN s2")).toEqual([
      corruptReply("copy"),
      "new",
      "301",
      "301",
    ]);
  }
});

test("a transaction that was refused for a lost key is not applied by the replay after a second loss", () => {
  const world = corruptionWorld(["yes"], [`SET k ${mark}`]);
  flipStored(world, "n1", "k");
  ask(world, "APPEND k y");
  world.run(500);
  save(world, "n1");
  ask(world, "APPEND s1 y");
  flipValue(world.machine("n1"), 1);
  expect(new Talk(world, "n1").ask("MULTI", "SET a 1", "APPEND k y", "EXEC").at(-1)).toContain("is corrupt");
  restart(world, "n1");
  expect(ask(world, "GET s1", "GET a")).toEqual([corruptReply("s1"), corruptReply("a")]);
});

test("at level 16, a write that finds the corruption is skipped", () => {
  const world = corruptionWorld(["yes"], [`SET k ${mark}`], { "max-feature-level": "16" });
  flipMarks(world.machine("n1"));
  expect(ask(world, "APPEND k y")[0]).toMatch(/^-.*skipped/);
  restart(world, "n1");
  expect(ask(world, "GET k", "GET s1", "DEL k")).toEqual([corruptReply("k"), valueOf(1), "1"]);
});

test("the expiry of a field and eviction get past corrupt keys", () => {
  withTinyPages(() => {
    const lines = [
      `HSET h ${many((at) => `f${at} ${mark}`)}`,
      "HPEXPIRE h 5000 FIELDS 1 f7",
      `SET k ${mark}`,
    ];
    const world = corruptionWorld(["yes"], lines);
    flipMarks(world.machine("n1"));
    world.run(6000);
    expect(ask(world, "HGETALL h", "GET k", "SET a 1")).toEqual([corruptReply("h"), corruptReply("k"), "OK"]);
    restart(world, "n1");
    ask(world, "CONFIG SET maxmemory-policy allkeys-random", "CONFIG SET maxmemory 1");
    world.runUntil("the eviction", () => ask(world, "SET a 1", "EXISTS h k")[1] === "0");
    expect(reportedKeys(world, "n1")).toEqual([]);
  });
});

test("an index with a corrupt document answers with an error until the key is replaced", () => {
  const world = corruptionWorld(["yes"], [`HSET d1 t red pad ${mark}`, "HSET d2 t red"]);
  flipMarks(world.machine("n1"));
  ask(world, "FT.CREATE i PREFIX 1 d SCHEMA t TAG");
  world.run(500);
  expect(ask(world, "FT.SEARCH i @t:{red} NOCONTENT")[0]).toContain('"d1" is corrupt');
  ask(world, "DEL d1");
  world.run(500);
  expect(ask(world, "FT.SEARCH i @t:{red} NOCONTENT")).toEqual(["[1, d2]"]);
});

test.each(["src", "dst"])("a time series with a rule is deleted while %s is corrupt", (key) => {
  const lines = [
    "TS.CREATE src",
    "TS.CREATE dst",
    "TS.CREATERULE src dst AGGREGATION sum 10",
    "TS.ADD src 1 1",
  ];
  const world = corruptionWorld(["yes"], [...lines, "TS.ADD src 11 1"]);
  flipStored(world, "n1", key);
  expect(ask(world, "TS.ADD src 21 1")[0]).toContain(`"${key}" is corrupt`);
  world.run(1000);
  ask(world, "TS.ADD src 31 1");
  expect(ask(world, `TS.GET ${key}`, "DEL src dst", "GET s1")).toEqual([corruptReply(key), "2", valueOf(1)]);
  restart(world, "n1");
  expect(reportedKeys(world, "n1")).toEqual([]);
});
