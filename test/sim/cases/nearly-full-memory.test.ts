// Machines whose memory fills with the data, without maxmemory: growth is refused in time, and deletions make writes work again.

import { expect, test } from "bun:test";
import { errors } from "../../../src/resp/errors.ts";
import { DiskError } from "../../../src/storage/disk/disk.ts";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { long } from "../../support/long-tests.ts";

const outOfMemory = `-${errors.outOfMemory}`;
const limitBytes = 400_000;
const value = "x".repeat(4000);
/** More than a small machine holds. */
const manyKeys = 110;

/** The last `smallCount` machines have little memory; n1 leads. */
function worldOf(machines, smallCount, settings = {}, settingsOf = undefined) {
  const world = new VirtualWorld({ seed: 3, machines, settings, settingsOf, traceLinesMax: 100_000 });
  for (const { memory } of world.machines.slice(machines - smallCount)) memory.limitBytes = limitBytes;
  world.formCluster();
  world.run(1500);
  return world;
}

function ask(world, ...args) {
  for (;;) {
    world.runUntil("a node leads", () => world.leader !== undefined);
    const answer = textOf(world.call(world.leader.name, args));
    if (!answer.startsWith("-MOVED")) return answer;
    world.run(10);
  }
}

/** Adds keys until that is refused, and returns their number. */
function fill(world) {
  for (let count = 0; count < manyKeys; count++) {
    const answer = ask(world, "SET", `k${count}`, value);
    world.run(10);
    if (answer === "OK") continue;
    expect(answer).toBe(outOfMemory);
    return count;
  }
  return manyKeys;
}

const stateOf = ({ process }) => process.node.member.replica.stateMachine;

function expectResumedAfterDeleting(world, count) {
  for (let at = 0; at < count; at++) expect(ask(world, "DEL", `k${at}`)).toBe("1");
  world.runUntil("writes resume", () => ask(world, "SET", "again", value) === "OK", 3000);
}

for (const [machines, smallCount] of [
  [1, 1],
  [3, 2],
  [3, 3],
])
  long(test)(
    `${smallCount} small machines of ${machines} refuse growth in time, also after a restart`,
    () => {
      const world = worldOf(machines, smallCount);
      const count = fill(world);
      expect(count * value.length).toBeWithin(0.75 * limitBytes, 0.9 * limitBytes);
      for (const machine of world.machines) machine.cutPower();
      for (const machine of world.machines) machine.start();
      world.run(2000);
      expect(ask(world, "SET", "more", value)).toBe(outOfMemory);
      expect(ask(world, "INFO", "raft")).toContain("raft_memory_refuses_growth:yes");
      expect(ask(world, "GET", `k${count - 1}`)).toBe(value);
      expectResumedAfterDeleting(world, 20);
    },
  );

test("a leader that alone has little memory hands over, and no write is refused", () => {
  const world = worldOf(3, 0);
  const small = world.leader;
  small.memory.limitBytes = limitBytes;
  expect(fill(world)).toBe(manyKeys);
  expect(world.leader).not.toBe(small);
});

test("a witness does not count as a machine with memory", () => {
  const world = worldOf(3, 0, {}, (name) => (name === "n3" ? { role: "witness" } : {}));
  world.machines[1].memory.limitBytes = limitBytes;
  expect(fill(world)).toBeLessThan(0.9 * (limitBytes / value.length));
});

test("transactions and scripts are treated as above maxmemory", () => {
  const world = worldOf(1, 1);
  expect(ask(world, "RPUSH", "list", "a", "b")).toBe("2");
  fill(world);
  expect(ask(world, "EVAL", "return redis.call('set', 'a', 'b')", "0")).toStartWith(outOfMemory);
  expect(ask(world, "EVAL", "return redis.call('lpop', 'list')", "0")).toBe("a");
  const client = world.connect("n1");
  const answers = [];
  for (const command of ["MULTI", "SET a b", "EXEC"])
    client.send(command.split(" "), (reply) => answers.push(textOf(reply)));
  world.runUntil("all is answered", () => answers.length === 3);
  expect(answers).toEqual(["OK", outOfMemory, expect.stringMatching(/^-EXECABORT /)]);
});

test("a pipeline cannot pass the limit, and its replies stay in order", () => {
  const world = worldOf(3, 3);
  const client = world.connect("n1");
  const answers = [];
  for (let at = 0; at < 3 * manyKeys; at++) {
    client.send(["SET", `k${at}`, value], (reply) => answers.push(textOf(reply)));
    client.send(["EXISTS", `k${at}`], (reply) => answers.push(textOf(reply)));
  }
  world.runUntil("all is answered", () => answers.length === 6 * manyKeys);
  for (let at = 0; at < answers.length; at += 2)
    expect(answers.slice(at, at + 2)).toEqual(answers[at] === "OK" ? ["OK", "1"] : [outOfMemory, "0"]);
  expect(stateOf(world.leader).keyspace.residentBytes).toBeWithin(0.75 * limitBytes, limitBytes);
});

test("memory that another process takes and gives back stops writes and lets them resume", () => {
  const world = worldOf(1, 1);
  const { memory } = world.leader;
  memory.otherBytes = 0.95 * limitBytes;
  world.runUntil("writes are refused", () => ask(world, "SET", "a", "b") === outOfMemory, 3000);
  world.run(20_000);
  memory.otherBytes = 0;
  world.runUntil("writes resume", () => ask(world, "SET", "a", "b") === "OK", 1000);
});

for (const settings of [
  { "oom-protection": "no" },
  { maxmemory: "340000", "maxmemory-policy": "allkeys-lru" },
])
  test(`nothing is refused with ${JSON.stringify(settings)}`, () => {
    expect(fill(worldOf(1, 1, settings))).toBe(manyKeys);
  });

test("a maxmemory that the machines cannot hold does not turn the protection off", () => {
  expect(fill(worldOf(3, 3, { maxmemory: "399000" })) * value.length).toBeWithin(
    0.8 * limitBytes,
    0.92 * limitBytes,
  );
});

const worker =
  "local job = redis.call('lpop', 'jobs') redis.call('hset', 'results', job, ARGV[1]) return job";

test("a full cluster can be emptied after a worker's script has used its reserve, and no job is lost", () => {
  const world = worldOf(3, 3);
  const jobs = Array.from({ length: 40 }, (_, at) => `job${at}`);
  ask(world, "RPUSH", "jobs", ...jobs);
  ask(world, "SET", "lock", "mine");
  ask(world, "XADD", "events", "1-1", "a", "b");
  ask(world, "XGROUP", "CREATE", "events", "group", "0");
  const count = fill(world);
  const answers = jobs.map(() => (world.run(10), ask(world, "EVAL", worker, "0", "r".repeat(2000))));
  const doneCount = answers.findIndex((answer) => answer.startsWith("-OOM"));
  expect(doneCount).toBeGreaterThan(1);
  expect([ask(world, "HLEN", "results"), ask(world, "LLEN", "jobs")]).toEqual([
    `${doneCount}`,
    `${40 - doneCount}`,
  ]);
  const release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end";
  expect(ask(world, "EVAL", release, "1", "lock", "mine")).toBe("1");
  expect(ask(world, "XREADGROUP", "GROUP", "group", "me", "STREAMS", "events", ">")).toContain("1-1");
  world.settle();
  expectResumedAfterDeleting(world, count);
});

test("a script that adds data without end is rolled back on all nodes, also when the log is replayed", () => {
  const world = worldOf(3, 3);
  const endless = "for at = 1, 1e6 do redis.call('set', 'k' .. at, ARGV[1]) end";
  const count = 10;
  expect(ask(world, "EVAL", endless.replace("1e6", `${count}`), "0", "v")).not.toStartWith("-");
  expect(ask(world, "EVAL", endless, "0", value)).toStartWith("-OOM ");
  expect([ask(world, "DBSIZE"), ask(world, "GET", "k1")]).toEqual([`${count}`, "v"]);
  for (const machine of world.machines) machine.cutPower();
  for (const machine of world.machines) machine.memory.limitBytes *= 4;
  for (const machine of world.machines) machine.start();
  world.run(2000);
  world.settle();
  expect(world.machines.map((machine) => stateOf(machine).keyspace.databases[0].size)).toEqual([
    count,
    count,
    count,
  ]);
});

/** A follower with little free memory is about to get a snapshot. */
function followerBehind() {
  const world = worldOf(3, 0, { "log-segment-size": "4kb", "log-max-file-size": "32kb" });
  const follower = world.machines[2];
  for (let at = 0; at < 20; at++) ask(world, "SET", `k${at}`, value);
  world.settle();
  follower.kill();
  for (let round = 0; round < 2; round++) {
    for (let at = 0; at < 40; at++) ask(world, "SET", `missed${at}`, value);
    ask(world, "RAFT.DEBUG", "COMPACT");
  }
  Object.assign(follower.memory, { limitBytes, otherBytes: 0.8 * limitBytes });
  follower.start();
  return { world, follower };
}

const keyCountOf = (machine) => stateOf(machine).keyspace.databases[0].size;

function linesOf(world, pattern) {
  return world.trace.lines.flatMap((line) => pattern.exec(line)?.[0] ?? []);
}

const snapshotSteps =
  /does not fit in memory|cannot be used|Rebuilt the state|Installed the leader's snapshot/;

test("a follower frees its keys for a snapshot that does not fit beside them", () => {
  const { world, follower } = followerBehind();
  world.runUntil("it has the snapshot", () => keyCountOf(follower) === 60);
  expect(linesOf(world, snapshotSteps)).toEqual([
    "does not fit in memory",
    "Installed the leader's snapshot",
  ]);
  world.settle();
});

test("a follower that has freed its keys for a snapshot that it cannot read gets them back from its own files", () => {
  const { world, follower } = followerBehind();
  world.runUntil("it has loaded its files", () => keyCountOf(follower) === 20);
  const { disk } = follower;
  const { watchReads } = disk;
  disk.watchReads = (path) => {
    if (keyCountOf(follower) > 0) return;
    disk.watchReads = watchReads;
    throw new DiskError("read", path, "EIO");
  };
  world.runUntil("it has its keys again", () => linesOf(world, snapshotSteps).length >= 3);
  expect(linesOf(world, snapshotSteps)).toEqual([
    "does not fit in memory",
    "cannot be used",
    "Rebuilt the state",
  ]);
  expect(keyCountOf(follower)).toBe(20);
  world.runUntil("it has caught up", () => keyCountOf(follower) === 60);
  world.settle();
});

const scriptOf4000 = (call) => ["EVAL", `for at = 1, 4000 do redis.call(${call}) end return 1`, "0"];

test.each([
  ["all nodes have", ["n1", "n2", "n3"], 1, "1"],
  ["only the leader has", ["n1"], 1, "-OOM"],
  ["a follower with much memory lacks", ["n1", "n2"], 100, "1"],
])(
  "a script may rewrite more than the memory holds only if each node can bear it: %s a tier",
  (_, tiered, factor, reply) => {
    const settingsOf = (name) => (tiered.includes(name) ? { "tier-memory": "1mb" } : {});
    const world = new VirtualWorld({ seed: 3, machines: 3, settingsOf, isWatched: false });
    world.formCluster();
    expect(ask(world, ...scriptOf4000("'SET', at, string.rep('x', 3000)"))).toBe("1");
    world.run(1000);
    for (const machine of world.machines)
      machine.memory.limitBytes =
        (stateOf(machine).keyspace.residentBytes + 8_000_000) * (machine.name === "n3" ? factor : 1);
    world.run(6000);
    expect(ask(world, ...scriptOf4000("'SETRANGE', at, 0, 'y'"))).toStartWith(reply);
  },
);
