// CLUSTER PINPREFIX and UNPINPREFIX on several shards.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";

const names = ["a", "b", "c"].flatMap((tag) => [`q:{${tag}}1`, `q:{${tag}}2`, `other:{${tag}}`]);
const pinned = names.filter((name) => name.startsWith("q:"));
const leaders = ["an1", "bn1", "cn1"];

function filledWorld(sizes = [1, 1, 1]) {
  const world = new StandaloneWorld(sizes);
  const talk = world.connect("an1", ...names.map((name) => `SET ${name} ${name} EX 1000`));
  const change = (line) => world.whole.runUntil(line, () => talk.ask(`CLUSTER ${line}`)[0] === "OK");
  return { world, talk, change };
}

const storedOn = (world, machine) =>
  pinned.filter((name) => world.keyspaceOf(machine).db(0).peek(name) !== undefined);
const listOf = (text) => text.slice(1, -1).split(", ").filter(Boolean).sort();

function scan(talk, command, between = () => undefined) {
  const found = new Set();
  for (let cursor = "0", step = 0; ; between(step++)) {
    const [, next, keys] = /^\[(.*?), (\[.*\])\]$/.exec(talk.ask(`${command} ${cursor} COUNT 2`)[0]);
    for (const key of listOf(keys)) found.add(key);
    if ((cursor = next) === "0") return [...found].sort();
  }
}

function expectWhole(talk) {
  expect(names.map((name) => talk.ask(`GET ${name}`)[0])).toEqual(names);
  expect(Number(talk.ask(`TTL ${names[0]}`))).toBeWithin(900, 1001);
  expect(talk.ask("DBSIZE")).toEqual([String(names.length)]);
  expect(listOf(talk.ask("KEYS *")[0])).toEqual(names.toSorted());
  for (const command of ["SCAN", "CLUSTERSCAN"]) expect(scan(talk, command)).toEqual(names.toSorted());
}

test("existing keys move to the shard that has most of them, and back when the prefix is unpinned", () => {
  const { world, talk, change } = filledWorld();
  talk.ask("SELECT 5", `RPUSH q:{c}list ${"x".repeat(5000)}`, "HSET q:{a}hash f v", "SELECT 0");
  change("PINPREFIX q:");
  expect(leaders.map((name) => storedOn(world, name).length)).toEqual([0, 0, 6]);
  const slot = keySlot("c");
  for (const name of leaders) {
    const other = world.connect(name);
    expect(other.ask("CLUSTER PINNEDPREFIXES", "CLUSTER KEYSLOT q:x")).toEqual([
      `[[q:, ${slot}]]`,
      String(slot),
    ]);
    expectWhole(other);
  }
  expect(world.connect("cn1").ask(`CLUSTER COUNTKEYSINSLOT ${slot}`)).toEqual(["7"]);
  expect(
    talk.ask(`EVAL "redis.call('SET', 'q:new', 1) return redis.call('DEL', 'q:new', 'q:{b}3')" 1 q:{a}1`),
  ).toEqual(["1"]);
  change("UNPINPREFIX q:");
  expect(leaders.map((name) => storedOn(world, name).length)).toEqual([2, 2, 2]);
  expectWhole(talk);
  expect(talk.ask("SELECT 5", "LLEN q:{c}list", "HGET q:{a}hash f")).toEqual(["OK", "1", "v"]);
});

test("a pinned prefix migrates with its slot, and survives a restart from a snapshot", () => {
  const { world, talk, change } = filledWorld();
  talk.ask(`SET q:{b}large ${"x".repeat(1000)}`);
  change("PINPREFIX q:");
  talk.ask("DEL q:{b}large");
  world.migrate("b", 2);
  for (const name of leaders) {
    world.connect(name, "SAVE");
    world.whole.machine(name).kill();
    world.whole.machine(name).start();
  }
  world.whole.run(3000);
  expect(storedOn(world, "cn1")).toEqual(pinned);
  expectWhole(world.connect("bn1"));
});

for (const command of ["SCAN", "CLUSTERSCAN"])
  test(`${command} returns every key although a prefix is pinned or unpinned meanwhile`, () => {
    const { talk, change } = filledWorld();
    for (let at = 0; at < 4; at++)
      for (const word of ["PINPREFIX", "UNPINPREFIX"])
        expect(scan(talk, command, (step) => step === at && change(`${word} q:`))).toEqual(names.toSorted());
  });

test("blocked clients, WATCH, SORT and indexes follow a change", () => {
  const { world, talk, change } = filledWorld([1, 3, 1]);
  talk.ask(
    "FT.CREATE i PREFIX 1 q: SCHEMA n NUMERIC",
    "HSET q:{a}doc n 1",
    "HSET q:{b}doc n 2",
    "HSET q:{c}doc n 3",
  );
  const waiters = ["a", "b", "c"].map((tag) => {
    const waiter = world.connect("bn2");
    waiter.send(`BLPOP q:{${tag}}jobs 0`);
    return waiter;
  });
  const watcher = world.connect("cn1", "WATCH q:{a}1");
  const count = () => talk.ask("FT.SEARCH i * LIMIT 0 0")[0];
  expect(count()).toBe("[3]");
  change("PINPREFIX q:");
  expect(count()).toBe("[3]");
  talk.ask("SET q:{a}1 changed", ...["a", "b", "c"].map((tag) => `RPUSH q:{${tag}}jobs ${tag}`));
  expect(waiters.flatMap((waiter) => waiter.ask())).toEqual([
    "[q:{a}jobs, a]",
    "[q:{b}jobs, b]",
    "[q:{c}jobs, c]",
  ]);
  expect(watcher.ask("MULTI", "SET q:{a}1 late", "EXEC").at(-1)).toBe("(nil)");
  talk.ask("RPUSH q:ids 2", "RPUSH {b}ids 2");
  expect(talk.ask(`EVAL "return redis.call('SORT', KEYS[1], 'GET', 'q:{b}*')" 1 q:ids`)).toEqual([
    "[q:{b}2]",
  ]);
  expect(talk.ask("SORT {b}ids GET q:{b}*")).toEqual(["[q:{b}2]"]);
  change("UNPINPREFIX q:");
  expect(count()).toBe("[3]");
});

test("what cannot be pinned is refused, and changes nothing", () => {
  const { talk, change } = filledWorld();
  change("PINPREFIX q:");
  talk.ask("CHANGEFEED CREATE feed:all");
  for (const [line, error] of [
    ['CLUSTER PINPREFIX ""', "1 to 256 bytes"],
    ["CLUSTER PINPREFIX {a}", "must not begin"],
    ["CLUSTER PINPREFIX q", "overlaps"],
    ["CLUSTER PINPREFIX q:x", "overlaps"],
    ["CLUSTER PINPREFIX feed:", "change feed"],
    ["CLUSTER PINPREFIX x 1 0", "wrong number"],
    ["CHANGEFEED CREATE q:feed", "pinned prefix"],
  ])
    expect(talk.ask(line)[0]).toContain(error);
  expect(talk.ask("CLUSTER PINPREFIX q:", "CLUSTER UNPINPREFIX none")).toEqual(["OK", "OK"]);
  expect(talk.ask("CLUSTER PINNEDPREFIXES")[0]).toMatch(/^\[\[q:, \d+\]\]$/);
});

test("a shard of an older build keeps prefixes from being pinned", () => {
  const talk = new StandaloneWorld([1, 1], { levels: [15, 14] }).connect("an1");
  expect(talk.ask("CLUSTER PINPREFIX q:")[0]).toContain("upgrade all shards");
});

test("a flush names the pinned prefixes to the readers of a feed", () => {
  const { talk, change } = filledWorld();
  change("PINPREFIX q:");
  talk.ask("CHANGEFEED CREATE {a}feed MATCH none", "SELECT 1", "FLUSHDB", "SELECT 0");
  expect(talk.ask("XRANGE {a}feed - +")[0]).toMatch(/prefixes, \[\["q:",\d+\]\]/);
});

for (const [tag, to] of [
  ["a", 2],
  ["b", 2],
  ["c", 1],
])
  test(`a migration of {${tag}} that begins while a prefix is being pinned loses no key`, () => {
    const { world, talk } = filledWorld();
    talk.ask(`SET q:{c}large ${"x".repeat(1000)}`);
    for (const machine of world.whole.machines)
      machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 20, backgroundMsMax: 21, loopMsMax: 21 };
    talk.send("CLUSTER PINPREFIX q:");
    world.whole.runUntil("the locks", () => world.keyspaceOf(`${tag}n1`).shard.transactions.locks.isWhole);
    world.migrate(tag, to);
    expect(talk.ask("DEL q:{c}large")).toEqual(["OK", "1"]);
    expectWhole(talk);
  });

test("DBSIZE and queries count each key once while a prefix is pinned and unpinned", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const admin = world.connect("an1", "FT.CREATE index PREFIX 1 q: SCHEMA n NUMERIC");
  admin.ask(...Array.from({ length: 30 }, (_, at) => `HSET q:{${"abc"[at % 3]}}${at} n 1`));
  const readers = { DBSIZE: world.connect("bn1"), "FT.SEARCH index * LIMIT 0 0": world.connect("bn1") };
  const read = () => Object.entries(readers).map(([line, talk]) => talk.ask(line).join());
  for (const change of ["PINPREFIX", "UNPINPREFIX"]) {
    expect(read()).toEqual(["30", "[30]"]);
    // Two shards answer before the change, and the third after it.
    const heal = world.whole.network.cut("bn1", "cn1");
    for (const [line, talk] of Object.entries(readers)) talk.send(line);
    world.whole.run(10);
    expect(admin.ask(`CLUSTER ${change} q:`)).toEqual(["OK"]);
    heal();
    expect(Object.values(readers).flatMap((talk) => talk.ask())).toEqual(["30", "[30]"]);
  }
});
