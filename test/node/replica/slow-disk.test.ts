// A disk that hangs without an error (a gray failure) is the worst a leader can have: its heartbeats go on.

import { expect, test } from "bun:test";
import { SlowDiskHandover } from "../../../src/node/replica/slow-disk-handover.ts";
import { Talk } from "../../sim/cases/talk.ts";
import { textOf } from "../../sim/world/virtual-client.ts";
import { VirtualWorld } from "../../sim/world/virtual-world.ts";

const electionTimeoutMs = 300;

test("a leader whose disk hangs in a sync lets another node lead, and stays what it is while nobody can", () => {
  const world = new VirtualWorld({
    seed: 4,
    machines: 3,
    settings: { "election-timeout": String(electionTimeoutMs) },
  });
  world.formCluster();
  expect(world.leader?.name).toBe("n1");
  const slow = world.machine("n1");
  // In the background: heartbeats and everything else go on.
  slow.diskSpeed = { ...slow.diskSpeed, backgroundMsMax: 1e6 };
  const client = world.connect("n1");
  let first = "none";
  client.send(["SET", "a", "1"], (reply) => (first = reply === null ? "lost" : textOf(reply)));
  world.run(electionTimeoutMs / 2);
  // The others have it on their disks, which is a majority.
  expect(first).toBe("OK");
  const fromMs = world.time.nowMs;
  let second = "none";
  client.send(["SET", "b", "2"], (reply) => (second = reply === null ? "lost" : textOf(reply)));
  world.runUntil("another leads", () => world.leader !== undefined && world.leader.name !== "n1");
  expect(world.time.nowMs - fromMs).toBeLessThan(2 * electionTimeoutMs);
  // The followers have committed that one too.
  expect(second).toBe("OK");
  expect(textOf(world.call(world.leader?.name ?? "", ["GET", "a"]))).toBe("1");
  expect(textOf(world.call(world.leader?.name ?? "", ["GET", "b"]))).toBe("2");
});

/** Three nodes with the default timeouts, led by n1, of which `names` take `syncMs` for each sync from now on. */
function slowCluster(names, syncMs, options = {}) {
  const settings = { "election-timeout": "1000", "request-timeout": "200", "response-timeout": "1000" };
  const world = new VirtualWorld({ seed: 9, machines: 3, settings, ...options });
  world.formCluster();
  const speed = {
    syncMsMin: syncMs,
    backgroundMsMax: syncMs + 1,
    loopMsMax: syncMs + 1,
    snapshotStepMsMax: 2,
  };
  for (const name of names) world.machine(name).diskSpeed = speed;
  return world;
}

/** Milliseconds that a write takes at the leader. */
function writeMs(world, value = "value") {
  const startMs = world.time.nowMs;
  world.expectCall(world.leader.name, ["SET", "key", value], /^OK$/);
  return world.time.nowMs - startMs;
}

test("followers with 600 ms syncs replace a dead leader in one term, with one sync each off the loop", () => {
  for (let seed = 1; seed <= 5; seed++) {
    const world = slowCluster(["n2", "n3"], 600, { seed });
    for (let count = 0; count < 2; count++) writeMs(world);
    world.run(3000);
    const syncedOnLoop = [];
    for (const { disk } of world.machines)
      disk.watch = (operation, path) => operation === "sync" && syncedOnLoop.push(path);
    world.machine("n1").kill();
    world.run(1000);
    for (const name of ["n2", "n3"])
      expect(textOf(world.call(name, ["INFO", "raft"]))).toMatch(/raft_slow_fsyncs:ms=60\d,count=[2-9]/);
    world.runUntil("another leads", () => world.leader !== undefined, 400);
    expect(world.leader.process.node.currentTerm).toBe(2);
    expect(writeMs(world)).toBeLessThan(1300);
    expect(syncedOnLoop).toEqual([]);
  }
});

test("a leader with 800 ms syncs commits on its two fast followers", () => {
  const world = slowCluster(["n1"], 800);
  // The first sync may be on the loop.
  writeMs(world);
  for (let count = 0; count < 30; count++) {
    expect(writeMs(world)).toBeLessThan(100);
    world.run(50);
  }
  expect([world.leader.name, world.leader.process.node.currentTerm]).toEqual(["n1", 1]);
});

test("a leader's slow disk falls behind by half a log segment at most", () => {
  const settings = { "election-timeout": "5000", "response-timeout": "5000", "log-segment-size": "64kb" };
  const world = slowCluster(["n1"], 800, { settings });
  writeMs(world);
  const waitsMs = Array.from({ length: 6 }, () => writeMs(world, "x".repeat(8000)));
  expect(waitsMs.map((ms) => ms > 100)).toEqual([false, false, false, false, false, true]);
});

test("a node with a stalled disk tries to hand over once in 30 election timeouts", () => {
  let nowMs = 0;
  const attemptsMs = [];
  const raft = { role: "leader", transferLeadership: () => (attemptsMs.push(nowMs), null) };
  const handover = new SlowDiskHandover({
    clock: { monotonicMs: () => nowMs },
    config: { get: () => 1000 },
    logger: { warning: () => undefined },
    replica: {
      raft,
      groupCommit: { commitMsAfter: () => 1 },
      sync: { overdueMs: 1000 },
      settle: () => undefined,
    },
  });
  for (; nowMs < 70_000; nowMs += 1000) handover.tick();
  expect(attemptsMs).toEqual([0, 30_000, 60_000]);
});

test("a read waits for the earlier write of its connection, although its round is confirmed sooner", () => {
  const world = slowCluster(["n1", "n2", "n3"], 50);
  writeMs(world, "old");
  const talk = new Talk(world, "n1", "PING");
  talk.send("SET key new");
  world.run(10);
  expect(talk.ask("GET key")).toEqual(["OK", "new"]);
});

test("one slow follower of three nodes delays no write", () => {
  const world = slowCluster(["n3"], 600);
  for (let count = 0; count < 5; count++) expect(writeMs(world)).toBeLessThan(100);
});

test("leadership stays where it is when every disk takes longer than an election timeout", () => {
  const world = slowCluster(["n1", "n2", "n3"], 1500);
  // The followers' first sync is on the loop, and no heartbeat thread speaks for them here.
  world.tryCall("n1", ["SET", "key", "first"]);
  world.runUntil("a leader serves", () => world.leader?.process.node.disposition === "serve");
  world.run(5000);
  const term = world.leader.process.node.currentTerm;
  for (let count = 0; count < 6; count++) expect(writeMs(world)).toBeLessThan(1600);
  expect(world.leader.process.node.currentTerm).toBe(term);
});

test("a leader whose disk hangs leads on when it is the only voter", () => {
  const world = new VirtualWorld({
    seed: 5,
    machines: 1,
    settings: { "election-timeout": String(electionTimeoutMs) },
  });
  world.formCluster();
  const [machine] = world.machines;
  if (machine !== undefined) machine.diskSpeed = { ...machine.diskSpeed, backgroundMsMax: 1e6 };
  world.connect("n1").send(["SET", "a", "1"], () => undefined);
  world.run(5 * electionTimeoutMs);
  expect(world.leader?.name).toBe("n1");
  expect(textOf(world.call("n1", ["PING"]))).toBe("PONG");
});

test("a write that the disk takes its time for is waited for, however soon others are to fail", () => {
  const world = new VirtualWorld({ seed: 6, machines: 1, settings: { "leader-wait-timeout": "0" } });
  world.formCluster();
  const machine = world.machine("n1");
  machine.diskSpeed = { ...machine.diskSpeed, backgroundMsMax: 2000 };
  const answers = ["a", "b", "c", "d"].map((key) => textOf(world.call("n1", ["SET", key, "1"])));
  expect(answers).toEqual(["OK", "OK", "OK", "OK"]);
});

function setSyncMs(machine, ms) {
  machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: ms, backgroundMsMax: ms * 1.1, loopMsMax: ms * 1.1 };
}

test("the only member syncs on its loop for as long as that takes less than a millisecond", () => {
  const world = new VirtualWorld({ seed: 7, machines: 1 });
  world.formCluster();
  const machine = world.machine("n1");
  const takeTime = machine.disk.watch;
  let count = 0;
  machine.disk.watch = (operation, ...rest) => {
    if (operation === "sync") count++;
    takeTime(operation, ...rest);
  };
  const syncsOnLoop = (syncMs) => {
    setSyncMs(machine, syncMs);
    count = 0;
    for (let at = 0; at < 10; at++) writeMs(world);
    return count;
  };
  expect(syncsOnLoop(0.2)).toBeGreaterThanOrEqual(9);
  expect(syncsOnLoop(3)).toBe(1);
  expect(syncsOnLoop(0.2)).toBe(9);
});

test("the only member syncs in the background while it writes a snapshot", () => {
  const world = new VirtualWorld({ seed: 7, machines: 1 });
  world.formCluster();
  const machine = world.machine("n1");
  for (let at = 0; at < 40; at++) world.expectCall("n1", ["SET", `key${at}`, "x".repeat(30_000)], /^OK$/);
  setSyncMs(machine, 0.2);
  writeMs(world);
  world.expectCall("n1", ["BGSAVE"], /started/);
  const { compactor } = machine.process.node.member;
  world.runUntil("the snapshot begins", () => compactor.making !== null);
  const syncedOnLoop = [];
  machine.disk.watch = (operation, path) => operation === "sync" && syncedOnLoop.push(path);
  for (let at = 0; at < 3; at++) writeMs(world);
  expect(compactor.making).not.toBeNull();
  expect(syncedOnLoop).toEqual([]);
});

test("a node with 2 ms syncs waits for none on its loop while segments fill, snapshots replace them and it falls idle", () => {
  const settings = { "log-segment-size": "4kb", "log-max-file-size": "16kb" };
  const world = new VirtualWorld({ seed: 7, machines: 1, settings });
  setSyncMs(world.machine("n1"), 2);
  world.formCluster();
  // The first one makes their directory.
  world.expectCall("n1", ["RAFT.DEBUG", "COMPACT"], /^OK$/);
  const { disk, process } = world.machine("n1");
  const syncedOnLoop = [];
  disk.watch = (operation, path) => operation === "sync" && syncedOnLoop.push(path);
  for (let at = 0; at < 300; at++) world.expectCall("n1", ["SET", `key${at % 9}`, "x".repeat(500)], /^OK$/);
  world.run(3000);
  const { compactor, replica } = process.node.member;
  expect(compactor.created).toBeGreaterThan(2);
  expect(replica.log.firstIndex).toBeGreaterThan(200);
  expect(syncedOnLoop).toEqual([]);
});

test("with log-fsync off what a new segment holds survives the end of the process, and the log is still compacted", () => {
  const settings = { "log-segment-size": "4kb", "log-max-file-size": "16kb", "log-fsync": "no" };
  const world = new VirtualWorld({ seed: 8, machines: 1, settings });
  world.formCluster();
  const machine = world.machine("n1");
  for (let round = 1; round <= 12; round++) {
    world.expectCall("n1", ["APPEND", "key", "x".repeat(3000)], new RegExp(`^${round * 3000}$`));
    machine.kill();
    machine.start();
    world.settle();
  }
  world.run(1000);
  expect(machine.process.node.member.replica.log.firstIndex).toBeGreaterThan(1);
});
