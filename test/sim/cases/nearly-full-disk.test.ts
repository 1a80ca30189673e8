// Disks that fill with the nodes' own data: growth is refused in time, deletions and their snapshots succeed, and writes resume without
// more space. And files that are deleted under a running node.

import { expect, test } from "bun:test";
import { errors } from "../../../src/resp/errors.ts";
import { hardStatePath, segmentsOn, snapshotsOn } from "../faults/log-places.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { long } from "../../support/long-tests.ts";

const nearlyFull = `-${errors.diskNearlyFull}`;
const capacityBytes = 400_000;
const value = "x".repeat(4000);
/** More than a small disk holds. */
const manyKeys = 110;

/** The first `smallCount` machines, counted from the last, have small disks; n1 leads. */
function worldOf(machines: number, smallCount: number, settings: Record<string, string> = {}): VirtualWorld {
  const world = new VirtualWorld({ seed: 3, machines, settings: { "log-segment-size": "4kb", ...settings } });
  world.formCluster();
  for (const { disk } of world.machines.slice(machines - smallCount)) disk.capacityBytes = capacityBytes;
  world.run(200);
  return world;
}

function ask(world: VirtualWorld, ...args: string[]): string {
  for (;;) {
    world.runUntil("a node leads", () => world.leader !== undefined);
    const answer = textOf(world.call(world.leader!.name, args));
    if (!answer.startsWith("-MOVED")) return answer;
    world.run(10);
  }
}

/** Adds keys until that is refused, and returns their number. */
function fill(world: VirtualWorld): number {
  for (let count = 0; count < manyKeys; count++) {
    const answer = ask(world, "SET", `k${count}`, value);
    if (answer === "OK") continue;
    expect(answer).toBe(nearlyFull);
    return count;
  }
  return manyKeys;
}

function deleteKeys(world: VirtualWorld, from: number, to: number): void {
  for (let at = from; at < to; at++) expect(ask(world, "DEL", `k${at}`)).toBe("1");
}

function expectResumed(world: VirtualWorld): void {
  world.runUntil("writes resume", () => ask(world, "SET", "again", value) === "OK", 3000);
  world.settle();
  for (const machine of world.machines) expect(statusOf(machine).log.isFull).toBe(false);
}

function statusOf({ process }: VirtualMachine) {
  return process!.node.raftStatus();
}

for (const [machines, smallCount, settings] of [
  [1, 1, {}],
  [1, 1, { "tier-memory": "8kb" }],
  [1, 1, { "log-max-file-size": "0" }],
  [3, 2, {}],
  [3, 3, {}],
] as const)
  long(test)(
    `${smallCount} small disks of ${machines} can be emptied, also after a power cut: ${JSON.stringify(settings)}`,
    () => {
      const world = worldOf(machines, smallCount, settings);
      const count = fill(world);
      expect(count * value.length).toBeGreaterThan(capacityBytes / ("tier-memory" in settings ? 2 : 3));
      expect(count).toBeLessThan(manyKeys);
      expect(ask(world, "INFO", "raft")).toContain("raft_disk_refuses_growth:yes");
      // More log than the disk holds.
      for (let write = 0; write < manyKeys; write++) expect(ask(world, "DEL", value)).toBe("0");
      for (const machine of world.machines) machine.cutPower();
      for (const machine of world.machines) machine.start();
      deleteKeys(world, 0, count >>> 1);
      expectResumed(world);
      expect(ask(world, "GET", `k${count - 1}`)).toBe(value);
    },
  );

/** A world whose disks are full of values in their tiers, and the number of those. */
function fullTiers(machines: number): [VirtualWorld, number] {
  const world = worldOf(machines, machines, { "tier-memory": "8kb" });
  return [world, fill(world)];
}

const renameTwice =
  "for _, key in ipairs(KEYS) do redis.call('rename', key, 'r') redis.call('rename', 'r', key) end";

test.each([1, 3])(
  "pipelined writes that store values again wait for the tier's compaction: %d nodes",
  (machines) => {
    const [world, count] = fullTiers(machines);
    const client = world.connect(world.leader!.name);
    const answers: string[] = [];
    for (let at = 0; at < 2 * count; at++)
      client.send(
        [
          "RENAME",
          `${at < count ? "k" : "m"}${(at * 7) % count}`,
          `${at < count ? "m" : "k"}${(at * 7) % count}`,
        ],
        (reply) => answers.push(textOf(reply!)),
      );
    world.runUntil("all is answered", () => answers.length === 2 * count, 60_000);
    expect(new Set(answers)).toEqual(new Set(["OK"]));
    deleteKeys(world, 0, count >>> 1);
    expectResumed(world);
  },
);

test("the data can be deleted after one script has stored all values again", () => {
  const [world, count] = fullTiers(1);
  const keys = Array.from({ length: count }, (_, at) => `k${at}`);
  for (let round = 0; round < 50; round++) ask(world, "EVAL", renameTwice, `${count}`, ...keys);
  deleteKeys(world, 0, count);
  expectResumed(world);
});

test("overwrites of little data are never refused, however long they go on", () => {
  const world = worldOf(3, 3);
  for (let write = 0; write < 2 * manyKeys; write++)
    expect(ask(world, "SET", `k${write % 5}`, value)).toBe("OK");
});

test("transactions, scripts and expiry are treated as above maxmemory", () => {
  const world = worldOf(1, 1);
  expect(ask(world, "RPUSH", "list", "a", "b", "c")).toBe("3");
  fill(world);
  expect(ask(world, "EVAL", "return redis.call('set', 'a', 'b')", "0")).toStartWith(nearlyFull);
  expect(ask(world, "EVAL", "#!lua\nreturn redis.call('del', 'k0')", "0")).toBe(nearlyFull);
  expect(ask(world, "EVAL", "return redis.call('lpop', 'list')", "0")).toBe("a");
  const client = world.connect("n1");
  const answers: string[] = [];
  for (const command of ["MULTI", "LPOP list", "SET a b", "EXEC", "MULTI", "LPOP list", "EXEC"])
    client.send(command.split(" "), (reply) => answers.push(textOf(reply!)));
  world.runUntil("all is answered", () => answers.length === 7);
  expect(answers.slice(2, 4)).toEqual([nearlyFull, expect.stringMatching(/^-EXECABORT /)]);
  expect(answers[6]).toContain("b");
  expect(ask(world, "SET", "a", "b")).toBe(nearlyFull);
  for (let at = 0; at < 10; at++) expect(ask(world, "PEXPIRE", `k${at}`, "500")).toBe("1");
  expectResumed(world);
});

test("scripts that delete first cannot add data without end", () => {
  const world = worldOf(1, 1);
  const count = fill(world);
  const script = "redis.call('del', 'lock') return redis.call('rpush', 'list', ARGV[1])";
  const answers = Array.from({ length: 10 }, () => ask(world, "EVAL", script, "0", value));
  expect([answers[0], answers[9]]).toEqual(["1", expect.stringContaining(nearlyFull)]);
  deleteKeys(world, 0, count >>> 1);
  expectResumed(world);
});

test("scripts that add nothing, and consumer groups, still work then, and a refused worker loses no job", () => {
  const world = worldOf(3, 3);
  ask(world, "RPUSH", "jobs", ...Array.from({ length: 10 }, (_, at) => `job${at}`));
  ask(world, "XADD", "events", "1-1", "a", "b");
  ask(world, "XGROUP", "CREATE", "events", "group", "0");
  fill(world);
  const worker = "return redis.call('hset', 'results', redis.call('lpop', 'jobs'), ARGV[1])";
  const answers = Array.from({ length: 10 }, () => ask(world, "EVAL", worker, "0", value));
  expect([answers[0], answers[9]]).toEqual(["1", expect.stringContaining(nearlyFull)]);
  const jobCount = "return redis.call('llen', 'jobs') + redis.call('hlen', 'results')";
  expect(ask(world, "EVAL", jobCount, "0")).toBe("10");
  expect(ask(world, "XREADGROUP", "GROUP", "group", "me", "STREAMS", "events", ">")).toContain("1-1");
  expect(ask(world, "EVAL", "return redis.call('del', 'results')", "0")).toBe("1");
  world.settle();
});

test("a write that is too large for the space is refused for itself", () => {
  const world = worldOf(1, 1);
  expect(ask(world, "SET", "large", "x".repeat(capacityBytes / 2))).toBe(nearlyFull);
  expect(ask(world, "SET", "small", value)).toBe("OK");
});

for (const isLeader of [false, true])
  long(test)(
    `one small disk of three stops no write, and catches up once the data have shrunk: ${isLeader ? "leader" : "follower"}`,
    () => {
      const world = worldOf(3, 0);
      const small = world.machines.find((machine) => (machine === world.leader) === isLeader)!;
      small.disk.capacityBytes = capacityBytes;
      world.run(200);
      expect(fill(world)).toBe(manyKeys);
      world.runUntil("it is full", () => statusOf(small).log.isFull, 3000);
      expect(world.leader).not.toBe(small);
      // The leader's log still has all entries, and the way through them does not fit.
      deleteKeys(world, 0, manyKeys - 20);
      expectResumed(world);
      expect(statusOf(small).disk.isNearlyFull).toBe(false);
    },
  );

test("at level 16 each nearly full leader hands over once, and the last refuses growth", () => {
  const world = worldOf(3, 3, { "max-feature-level": "16" });
  const count = fill(world);
  world.run(5000);
  const { currentTerm } = statusOf(world.leader!);
  world.run(10_000);
  expect(statusOf(world.leader!).currentTerm).toBe(currentTerm);
  deleteKeys(world, 0, count >>> 1);
  expectResumed(world);
});

test("the reserve takes the next snapshot when another file fills the volume", () => {
  const world = worldOf(1, 0, { "log-max-file-size": "32kb" });
  const { disk } = world.machine("n1");
  expect(fill(world)).toBe(manyKeys);
  world.run(2000);
  disk.capacityBytes = disk.usedBytes;
  for (let write = 0; write < 50; write++) expect(ask(world, "DEL", value)).toBe("0");
  expect(ask(world, "RAFT.DEBUG", "COMPACT")).toBe("OK");
  deleteKeys(world, 0, manyKeys >>> 1);
  expectResumed(world);
});

test("a command that adds far more than its size can be undone, by a majority that has no space for a snapshot", () => {
  const world = worldOf(3, 3);
  expect(ask(world, "SETRANGE", "large", String(2 * capacityBytes), "x")).toBe(String(2 * capacityBytes + 1));
  world.run(500);
  expect(ask(world, "SET", "a", "b")).toBe(nearlyFull);
  for (let write = 0; write < 10; write++) expect(ask(world, "DEL", value)).toBe("0");
  expect(ask(world, "DEL", "large")).toBe("1");
  expectResumed(world);
});

function worldWithFiles(settings: Record<string, string> = {}): { world: VirtualWorld; failures: string[] } {
  const failures: string[] = [];
  const world = new VirtualWorld({
    seed: 3,
    machines: 1,
    settings: { "log-segment-size": "4kb", ...settings },
    failed: (_, { message }) => void failures.push(message),
  });
  world.formCluster();
  for (let at = 0; at < 8; at++) {
    expect(ask(world, "SET", `k${at}`, "x".repeat(2000))).toBe("OK");
    if (at === 2) expect(ask(world, "RAFT.DEBUG", "COMPACT")).toBe("OK");
  }
  return { world, failures };
}

for (const fsync of ["yes", "no"])
  test(`a node whose active segment is deleted acknowledges no further write: log-fsync ${fsync}`, () => {
    const { world, failures } = worldWithFiles({ "log-fsync": fsync });
    const machine = world.machine("n1");
    machine.damage((disk) => disk.remove(segmentsOn(disk).at(-1)!));
    const replies: unknown[] = [];
    world.connect("n1").send(["SET", "k", "v"], (reply) => replies.push(reply));
    world.run(20);
    expect(replies).toEqual([null]);
    expect(failures).toEqual([expect.stringContaining(".segment has been deleted, moved or replaced")]);
  });

test("an idle node stops when its term and vote are deleted", () => {
  const { world, failures } = worldWithFiles();
  world.run(20_000);
  world.machine("n1").damage((disk) => disk.remove(hardStatePath));
  world.run(6000);
  expect(failures).toEqual([expect.stringContaining("hard-state has been deleted, moved or replaced")]);
});

for (const what of ["segment", "snapshot"])
  test(`a new snapshot replaces an older ${what} that is deleted`, () => {
    const { world, failures } = worldWithFiles();
    const machine = world.machine("n1");
    machine.damage((disk) =>
      disk.remove(what === "segment" ? segmentsOn(disk).at(-2)! : snapshotsOn(disk)[0]!),
    );
    world.run(2000);
    machine.cutPower();
    machine.start();
    expect([ask(world, "DBSIZE"), failures]).toEqual(["8", []]);
  });
