// What clients and operators see of a cross-shard transaction that does not end by itself, and of shards that are down.

import { expect, test } from "bun:test";
import { crossShardErrors } from "../../../src/resp/cross-shard-errors.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";

const settings = { "election-timeout": "300", "leader-wait-timeout": "1000" };
const codes = (replies) => replies.map((reply) => reply.split(" ")[0]);
const fieldOf = (talk, name) =>
  new RegExp(`cross_shard_${name}:(.*)\r`).exec(talk.ask("INFO crossshard")[0])[1];

/** For a state that lasts less than a message takes. */
function stepUntil({ whole }, condition) {
  for (let count = 0; count < 2000 && !condition(); count++) whole.run(0.02);
  expect(condition()).toBe(true);
}

/** Three shards of one node. The third coordinates an MSET on the other two, which both have locked their keys. */
function lockedWorld() {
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
  const writer = world.connect(coordinator.name, `SET ${home.key} old`, `SET ${participant.key} old`);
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

test("while the home is down, the keys and all scripts stay locked, also after a restart from a snapshot", () => {
  const { world, home, participant, coordinator } = lockedWorld();
  for (const { machine } of [coordinator, home]) machine.kill();
  world.connect(participant.name, "SAVE");
  participant.machine.kill();
  participant.machine.start();
  const talk = world.connect(participant.name, `SET ${participant.key}2 free`);
  const locked = `-${crossShardErrors.keysLocked}`;
  expect(talk.ask(`GET ${participant.key}2`)).toEqual(["free"]);
  expect(talk.ask(`SET ${participant.key} other`)).toEqual([locked]);
  expect(world.connect(participant.name).ask(`EVAL "return 1" 1 ${participant.key}2`)).toEqual([locked]);
  expect([fieldOf(talk, "prepared"), fieldOf(talk, "oldest_home")]).toEqual(["1", home.id]);
  expect(Number(fieldOf(talk, "oldest_usec"))).toBeGreaterThan(1_500_000);
  home.machine.start();
  world.whole.runUntil("the abort", () => participant.transactions().prepared.size === 0);
  expect(talk.ask(`GET ${participant.key}`)).toEqual(["old"]);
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
