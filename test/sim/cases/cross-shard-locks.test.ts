// What clients and operators see of a cross-shard transaction that does not end by itself, and of shards that are down.

import { evaluationCommands } from "../../../src/commands/scripting/evaluation.ts";
import { lockedNamesOf } from "../../../src/engine/slots/footprint.ts";
import { expect, test } from "bun:test";
import { crossShardErrors } from "../../../src/resp/cross-shard-errors.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";

const settings = { "election-timeout": "300", "leader-wait-timeout": "1000" };
const [evalCommand] = evaluationCommands;
const codes = (replies) => replies.map((reply) => reply.split(" ")[0]);
const fieldOf = (talk, name) =>
  new RegExp(`cross_shard_${name}:(.*)\r`).exec(talk.ask("INFO crossshard")[0])[1];

/** For a state that lasts less than a message takes. */
function stepUntil({ whole }, condition) {
  for (let count = 0; count < 2000 && !condition(); count++) whole.run(0.02);
  expect(condition()).toBe(true);
}

/** Three shards of one node. The third coordinates an MSET on the other two, which both have locked their keys. */
function lockedWorld(linesFor = (key) => [`SET ${key} old`]) {
  const world = new StandaloneWorld([1, 1, 1], { settings });
  const [home, participant, coordinator] = ["a", "b", "c"]
    .map((tag) => ({
      name: `${tag}n1`,
      key: `{${tag}}k`,
      id: world.keyspaceOf(`${tag}n1`).shard.id,
      machine: world.whole.machine(`${tag}n1`),
      transactions: () => world.keyspaceOf(`${tag}n1`).shard.transactions,
    }))
    .sort((one, other) => (one.id < other.id ? -1 : 1));
  const writer = world.connect(coordinator.name, ...linesFor(home.key), ...linesFor(participant.key));
  writer.send(`MSET ${home.key} new ${participant.key} new`);
  stepUntil(world, () => [home, participant].every(({ transactions }) => transactions().prepared.size === 1));
  return { world, home, participant, coordinator, writer };
}

test("when the coordinator dies, commands wait until the shards have ended its transaction", () => {
  const { world, home, participant, coordinator } = lockedWorld();
  coordinator.machine.kill();
  const startMs = world.whole.time.nowMs;
  const reader = world.connect(participant.name);
  expect(reader.ask(`GET ${participant.key}`, `GET ${home.key}`)).toEqual(["old", "old"]);
  expect(world.whole.time.nowMs - startMs).toBeWithin(300, 600);
  expect(Number(fieldOf(reader, "lock_waits"))).toBeGreaterThan(0);
  expect(Number(fieldOf(reader, "lock_wait_usec"))).toBeWithin(200_000, 600_000);
});

test("while the home is down, the keys stay locked, also after a restart from a snapshot", () => {
  const { world, home, participant, coordinator } = lockedWorld();
  for (const { machine } of [coordinator, home]) machine.kill();
  world.connect(participant.name, "SAVE");
  participant.machine.kill();
  participant.machine.start();
  const talk = world.connect(participant.name, `SET ${participant.key}2 free`);
  const locked = `-${crossShardErrors.keysLocked}`;
  expect(talk.ask(`GET ${participant.key}2`)).toEqual(["free"]);
  expect(talk.ask(`SET ${participant.key} other`)).toEqual([locked]);
  expect(world.connect(participant.name).ask(`EVAL "return 1" 1 ${participant.key}`)).toEqual([locked]);
  expect([fieldOf(talk, "prepared"), fieldOf(talk, "oldest_home")]).toEqual(["1", home.id]);
  expect(Number(fieldOf(talk, "oldest_usec"))).toBeGreaterThan(1_500_000);
  home.machine.start();
  world.whole.runUntil("the abort", () => participant.transactions().prepared.size === 0);
  expect(talk.ask(`GET ${participant.key}`)).toEqual(["old"]);
});

test("while the home is down, a script waits for election-timeout, and then fails only at a locked key, with nothing changed", () => {
  const { world, home, participant, coordinator } = lockedWorld();
  for (const { machine } of [coordinator, home]) machine.kill();
  const { key, name } = participant;
  const talk = world.connect(name);
  const run = (body, command = "EVAL") => talk.ask(`${command} "${body}" 1 ${key}2 ${key}`)[0];
  const startMs = world.whole.time.nowMs;
  expect(run("return redis.call('INCR', KEYS[1])")).toBe("1");
  expect(run("return redis.call('GET', KEYS[1])", "EVAL_RO")).toBe("1");
  expect(world.whole.time.nowMs - startMs).toBeWithin(250, 400);
  const refused = `-${crossShardErrors.notExecuted}`;
  expect(run("return redis.call('GET', ARGV[1])", "EVAL_RO")).toBe(refused);
  expect(run("redis.pcall('GET', ARGV[1]) return redis.call('INCR', KEYS[1])")).toBe(refused);
  expect(run("redis.call('INCR', KEYS[1]) return redis.call('SET', ARGV[1], 'x')")).toBe(refused);
  expect(talk.ask(`GET ${key}2`)).toEqual(["1"]);
});

test("a lock on the destination of a compaction rule covers its source and the source's other destinations", () => {
  const { world, home, participant, coordinator } = lockedWorld((key) => [
    ...["", ":source", ":other", ":free"].map((suffix) => `TS.CREATE ${key}${suffix}`),
    ...["", ":other"].map((suffix) => `TS.CREATERULE ${key}:source ${key}${suffix} AGGREGATION sum 10`),
    `TS.ADD ${key}:source 1 7`,
  ]);
  for (const { machine } of [coordinator, home]) machine.kill();
  const { key, name } = participant;
  const ask = (line) => world.connect(name).ask(line)[0];
  const writes = [`TS.ADD ${key}:source 11 1`, `RENAME ${key}:other ${key}:renamed`];
  expect(writes.map(ask)).toEqual(writes.map(() => `-${crossShardErrors.keysLocked}`));
  expect(ask(`TS.ADD ${key}:free 11 1`)).toBe("11");
  home.machine.start();
  world.whole.runUntil("the abort", () => participant.transactions().prepared.size === 0);
  expect([...writes, `TS.GET ${key}`, `TS.GET ${key}:renamed`].map(ask)).toEqual([
    "11",
    "OK",
    "[0, 7]",
    "[0, 7]",
  ]);
});

test("a script in a pinned database or prefix waits only for locks there", () => {
  const world = new StandaloneWorld([1, 1, 1], { settings });
  const talk = world.connect("an1");
  world.whole.runUntil("the pins", () => talk.ask("CLUSTER PINDB 3")[0] === "OK");
  talk.ask("CLUSTER PINPREFIX q:");
  const { shard, pins } = world.keyspaceOf("an1");
  const lock = (id, ...keys) =>
    shard.transactions.prepare(id, { home: "", isWhole: false, keys: lockedNamesOf(pins, keys), texts: [] });
  const waits = (dbIndex, ...keys) => {
    const args = ["eval", "return 1", String(keys.length), ...keys];
    return world.whole
      .machine("an1")
      .process.node.member.replica.stateMachine.isLocked({ command: evalCommand, args, dbIndex });
  };
  const allWaits = () => [waits(0, "k"), waits(3), waits(0, "q:1", "q:2"), waits(0, "q:1", "k")];
  lock("1", { dbIndex: 0, key: "other" });
  expect(allWaits()).toEqual([true, false, false, true]);
  lock("2", { dbIndex: 3, key: "q:3" });
  expect(allWaits()).toEqual([true, true, false, true]);
  lock("3", { dbIndex: 1, key: "q:4" });
  expect(allWaits()).toEqual([true, true, true, true]);
});

test("a transaction that needs a key of a lost transaction does not keep its other keys locked", () => {
  const { world, home, participant, coordinator } = lockedWorld();
  for (const { machine } of [coordinator, home]) machine.kill();
  coordinator.machine.start();
  world.whole.run(600);
  const writer = world.connect(coordinator.name);
  writer.send(`MSET ${coordinator.key} x ${participant.key} x`);
  world.whole.run(100);
  const reader = world.connect(coordinator.name);
  const startMs = world.whole.time.nowMs;
  expect(reader.ask(`GET ${coordinator.key}`)).toEqual(["(nil)"]);
  expect(world.whole.time.nowMs - startMs).toBeLessThan(50);
  expect(codes(writer.ask())).toEqual(["-TRYAGAIN"]);
});

test("a commit whose reply is lost gets TIMEOUT, and takes effect on all shards", () => {
  const { world, home, participant, coordinator, writer } = lockedWorld();
  // The home dies when it has written the commit, and before it has applied it.
  home.machine.diskSpeed = { ...home.machine.diskSpeed, syncMsMin: 5, backgroundMsMax: 6, loopMsMax: 6 };
  const lastIndex = () => home.machine.process.node.member.raft.lastIndex;
  const preparedIndex = lastIndex();
  stepUntil(world, () => lastIndex() > preparedIndex);
  home.machine.kill();
  expect(codes(writer.ask())).toEqual(["-TIMEOUT"]);
  coordinator.machine.kill();
  home.machine.start();
  expect(world.connect(home.name).ask(`MGET ${home.key} ${participant.key}`)).toEqual(["[new, new]"]);
  world.whole.runUntil("the decision is forgotten", () => home.transactions().decisions.size === 0);
});

test("while a shard is down, a command that needs it fails without any effect, and the others answer", () => {
  const world = new StandaloneWorld([1, 1], { settings });
  const talk = world.connect("an1", "MSET {a}k old {b}k old");
  world.whole.run(100);
  world.whole.machine("bn1").kill();
  for (const line of [
    "MSET {a}k new {b}k new",
    "FLUSHALL",
    "KEYS *",
    "DBSIZE",
    "PUBSUB NUMPAT",
    "CLUSTER PINDB 3",
  ])
    expect([line, ...codes(talk.ask(line))]).toEqual([line, "-TRYAGAIN"]);
  expect(talk.ask("GET {a}k", "CLUSTER PINNEDDBS")).toEqual(["old", "[]"]);
  expect(Number(fieldOf(talk, "retries"))).toBeGreaterThan(0);
  const [sha] = talk.ask(`SCRIPT LOAD "return 1"`);
  expect(talk.ask(`SCRIPT EXISTS ${sha}`)).toEqual(["[1]"]);
  for (const line of ["SCRIPT FLUSH", "CONFIG SET maxmemory 1gb"])
    expect([line, ...codes(talk.ask(line))]).toEqual([line, "-TIMEOUT"]);
  const startMs = world.whole.time.nowMs;
  expect(talk.ask("INFO keyspace")[0]).toContain("db0:keys=1,");
  expect(world.whole.time.nowMs - startMs).toBeLessThan(300);
});

test("a read whose keys keep changing takes locks after three attempts", () => {
  const world = new StandaloneWorld([1, 1], { settings });
  const reader = world.connect("an1", "MGET {a}k {b}k");
  const writer = world.connect("bn1", "PING");
  let isWriting = true;
  const write = () => {
    writer.send("INCR {b}k");
    if (isWriting) world.whole.time.after(0.1, write);
  };
  world.whole.machine("bn1").diskSpeed = {
    syncMsMin: 0,
    backgroundMsMax: 0.01,
    loopMsMax: 0.01,
    snapshotStepMsMax: 1,
  };
  write();
  for (let count = 0; count < 10 && world.commitsOf("an1") === 0; count++) reader.ask("MGET {a}k {b}k");
  isWriting = false;
  expect(world.commitsOf("an1")).toBe(1);
});

test("while a backup begins, cross-shard writes wait and other commands go on", () => {
  const world = new StandaloneWorld([1, 1], { settings });
  const talk = world.connect("an1", "SET {b}k v");
  const msOf = (line) => {
    const startMs = world.whole.time.nowMs;
    expect(talk.ask(line)[0]).not.toStartWith("-");
    return world.whole.time.nowMs - startMs;
  };
  world.connect("bn1", "RAFT.SNAPSHOT QUIESCE 250");
  expect(msOf("SET {b}k v") + msOf("MGET {a}k {b}k")).toBeLessThan(100);
  expect(msOf("MSET {a}k v {b}k v")).toBeWithin(150, 350);
});
