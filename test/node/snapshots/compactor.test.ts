// Whole nodes in a virtual world, whose snapshots are made step by step on their clocks.

import { describe, expect, test } from "bun:test";
import { recordHeaderBytes } from "../../../src/storage/log/record.ts";
import { logPath, recordsOn, snapshotsPath } from "../../sim/faults/log-places.ts";
import { textOf } from "../../sim/world/virtual-client.ts";
import type { VirtualMachine } from "../../sim/world/virtual-machine.ts";
import { VirtualWorld } from "../../sim/world/virtual-world.ts";
import { long, sized } from "../../support/long-tests.ts";

/** Where the checksum lies in a record. */
const crcOffset = 8;
const logMaxBytes = 64 * 1024;
const value = "v".repeat(1000);

function formed(seed: number, machines: number, settings: Record<string, string> = {}): VirtualWorld {
  const world = new VirtualWorld({
    seed,
    machines,
    settings: { "log-max-file-size": String(logMaxBytes), ...settings },
    isWatched: false,
  });
  world.formCluster();
  return world;
}

/** SETs of a kilobyte each, over `keyCount` keys, one after the other. */
function write(world: VirtualWorld, count: number, keyCount: number): void {
  const leader = world.leader?.name ?? "";
  for (let i = 0; i < count; i++)
    expect(textOf(world.call(leader, ["SET", `k${i % keyCount}`, value]))).toBe("OK");
}

function logBytes({ disk }: VirtualMachine): number {
  return disk.list(logPath).reduce((sum, name) => sum + disk.sizeOf(`${logPath}/${name}`), 0);
}

function snapshotsOf({ disk }: VirtualMachine): string[] {
  return disk.list(snapshotsPath);
}

function digests(world: VirtualWorld): unknown[] {
  return world.machines.map(({ process }) => process?.node.diagnostics.digest());
}

describe("the log is compacted", () => {
  long(test)("when it has grown, again and again, and its files stay small", () => {
    const world = formed(1, 3);
    for (let round = 0; round < sized({ quick: 5, long: 8 }); round++) {
      write(world, 100, 5);
      for (const machine of world.machines) expect(logBytes(machine)).toBeLessThan(4 * logMaxBytes);
    }
    world.run(100);
    for (const machine of world.machines) {
      expect(snapshotsOf(machine).length).toBe(1);
      expect(machine.process?.node.raftStatus().snapshot.created).toBeGreaterThan(3);
    }
    world.settle();
    expect(new Set(digests(world).map(String)).size).toBe(1);
  });

  test("less often when the data are larger than that", () => {
    const world = formed(2, 1);
    // A snapshot of 200 kB: the log may grow by as much before the next.
    write(world, 200, 200);
    world.run(100);
    const created = () => world.machine("n1").process?.node.raftStatus().snapshot.created ?? 0;
    const before = created();
    write(world, 400, 200);
    world.run(100);
    expect(created() - before).toBeLessThanOrEqual(2);
    expect(created() - before).toBeGreaterThan(0);
  });

  test("never with log-max-file-size 0, but when somebody asks", () => {
    const world = formed(3, 1, { "log-max-file-size": "0" });
    write(world, 200, 5);
    expect(snapshotsOf(world.machine("n1"))).toEqual([]);
    expect(textOf(world.call("n1", ["SAVE"]))).toBe("OK");
    expect(snapshotsOf(world.machine("n1")).length).toBe(1);
    expect(textOf(world.call("n1", ["BGSAVE"]))).toBe("Background saving started");
  });

  test("also with log-fsync off, and a power cut takes nothing that the snapshot has", () => {
    const world = formed(4, 1, { "log-fsync": "no" });
    write(world, 200, 5);
    expect(textOf(world.call("n1", ["RAFT.DEBUG", "COMPACT"]))).toBe("OK");
    const covered = world.machine("n1").process?.node.raftStatus().snapshot.lastIndex;
    world.machine("n1").cutPower();
    expect(world.machine("n1").start()).toBe(true);
    expect(textOf(world.call("n1", ["GET", "k1"]))).toBe(value);
    expect(world.machine("n1").process?.node.raftStatus().log.lastAppliedIndex).toBeGreaterThanOrEqual(
      covered ?? Infinity,
    );
  });

  test("with log-fsync off, also when the node has gone quiet with much of its log unsynced", () => {
    const world = formed(4, 1, { "log-fsync": "no", "log-max-file-size": "0", "log-segment-size": "64mb" });
    const { member } = world.machine("n1").process!.node;
    const { log } = member!.replica;
    while (log.sizeBytesAfter(log.durableIndex) < 17e6) world.call("n1", ["SET", "k", "v".repeat(3e6)]);
    expect(textOf(world.call("n1", ["BGSAVE"]))).toBe("Background saving started");
    world.runUntil("the snapshot", () => member!.compactor.created === 1, 1000);
  });
});

describe("while the keys that it holds change, a snapshot", () => {
  const members = Array.from({ length: 160_000 }, (_, at) => `member${at}`);
  /** Comes before them, and takes several pieces. */
  const fillers = Array.from({ length: 40 }, (_, at) => (at % 2 === 0 ? `filler${at}` : "x".repeat(60_000)));

  /** Saves the state of a node of its own, and changes it before the second piece is written. */
  function savedWhile(...changes: string[][]): { readonly world: VirtualWorld } {
    const world = formed(12, 1, { "log-max-file-size": "0" });
    const only = world.machine("n1");
    for (const args of [
      ["MSET", ...fillers, "text", "old"],
      ["SADD", "few", "1"],
      ["SADD", "many", ...members],
    ])
      world.call("n1", args);
    const client = world.connect("n1");
    const replies: string[] = [];
    const note = (reply: Parameters<typeof textOf>[0] | null): number =>
      replies.push(reply === null ? "lost" : textOf(reply));
    client.send(["BGSAVE"], note);
    for (const args of changes) client.send(args, note);
    world.runUntil("all is answered", () => replies.length === changes.length + 1);
    expect(only.process?.node.snapshots.isSaving).toBe(true);
    world.runUntil("the snapshot is done", () => only.process?.node.snapshots.isSaving === false);
    return { world };
  }

  function restarted({ world }: { readonly world: VirtualWorld }): void {
    world.machine("n1").cutPower();
    expect(world.machine("n1").start()).toBe(true);
    world.settle();
  }

  test("has them as they were", () => {
    const saved = savedWhile(["SET", "text", "new"], ["SADD", "few", "2"], ["DEL", "many"]);
    restarted(saved);
    expect(textOf(saved.world.call("n1", ["MGET", "text", "many"]))).toBe("[new, (nil)]");
    expect(textOf(saved.world.call("n1", ["SCARD", "few"]))).toBe("2");
  });

  long(test)("has large collections as they were", () => {
    const saved = savedWhile(["SADD", "many", "one more"], ["SET", "text", "new"]);
    restarted(saved);
    expect(textOf(saved.world.call("n1", ["SCARD", "many"]))).toBe("160001");
  });
});

test("writes wait, and are not refused, while the log is far too long and the snapshot is not done", () => {
  const world = formed(5, 1);
  const client = world.connect("n1");
  const replies: string[] = [];
  // A single entry of ten times the size, and what comes right after it.
  const burst = ["MSET", ...Array.from({ length: 1300 }, (_, i) => (i % 2 === 0 ? `big${i}` : value))];
  client.send(burst, (reply) => replies.push(reply === null ? "lost" : textOf(reply)));
  world.runUntil("the burst is answered", () => replies.length === 1);
  const { node } = world.machine("n1").process!;
  world.runUntil("writes are held", () => node.member?.compactor.holdsWrites === true);
  const before = node.raftStatus().log.currentIndex;
  client.send(["SET", "after", "1"], (reply) => replies.push(reply === null ? "lost" : textOf(reply)));
  world.runUntil("the snapshot is done", () => !node.snapshots.isSaving);
  expect([replies.length, node.raftStatus().log.currentIndex]).toEqual([1, before]);
  world.runUntil("the next write is answered", () => replies.length === 2);
  expect(replies).toEqual(["OK", "OK"]);
  expect(node.raftStatus().snapshot.created).toBeGreaterThan(0);
});

test("SAVE waits for a snapshot that the node has begun by itself, and is refused during another SAVE", () => {
  const world = formed(5, 1);
  const { node } = world.machine("n1").process!;
  const replies: string[] = [];
  const burst = ["MSET", ...Array.from({ length: 1300 }, (_, i) => (i % 2 === 0 ? `big${i}` : value))];
  const clients = [world.connect("n1"), world.connect("n1")];
  world.connect("n1").send(burst, () => undefined);
  world.runUntil("a snapshot is being made", () => node.snapshots.isSaving);
  for (const client of clients) client.send(["SAVE"], (reply) => replies.push(textOf(reply!)));
  world.runUntil("both replies", () => replies.length === 2);
  expect(replies).toEqual(["-ERR Background save already in progress", "OK"]);
});

test("a node that was away for longer than the log reaches back gets a snapshot, and serves on", () => {
  const world = formed(6, 3);
  const follower = world.machines.find(({ name }) => name !== world.leader?.name)!;
  follower.kill();
  write(world, 400, 5);
  expect(follower.start()).toBe(true);
  world.settle();
  expect(follower.process?.node.raftStatus().snapshot.received).toBe(1);
  expect(new Set(digests(world).map(String)).size).toBe(1);
  write(world, 10, 5);
});

describe("the newest entry is damaged under a running node: its state is written from memory", () => {
  /** Changes one bit of the record, `at` bytes into it. */
  function damageNewest({ disk }: VirtualMachine, at: number): void {
    const { path, offset } = recordsOn(disk).at(-1)!;
    disk.damage(path, offset + at, 1);
  }

  test("and goes on where the log did", () => {
    const world = formed(9, 3);
    write(world, 20, 5);
    const { leader } = world;
    damageNewest(leader!, recordHeaderBytes);
    world.expectCall(leader!.name, ["SAVE"], /^OK$/);
    leader!.kill();
    expect(leader!.start()).toBe(true);
    world.settle();
    write(world, 20, 5);
    world.settle();
    expect(new Set(digests(world).map(String)).size).toBe(1);
  });

  test("unless it is its checksum, on which the next entry has to build", () => {
    const world = formed(10, 3);
    write(world, 20, 5);
    const { leader } = world;
    damageNewest(leader!, crcOffset);
    expect(textOf(world.call(leader!.name, ["SAVE"]))).toBe("-ERR the snapshot failed, please check log");
    expect(snapshotsOf(leader!)).toEqual([]);
  });
});

describe("a snapshot that is damaged under a running node is written anew", () => {
  function damageSnapshot(machine: VirtualMachine): void {
    const path = `${snapshotsPath}/${snapshotsOf(machine)[0]}`;
    machine.damage((disk) => disk.damage(path, disk.sizeOf(path) - 100, 1));
  }

  test("when the next one is due: a node alone would have no other copy", () => {
    const world = formed(7, 1);
    const only = world.machine("n1");
    write(world, 100, 5);
    world.expectCall("n1", ["SAVE"], /^OK$/);
    damageSnapshot(only);
    write(world, 100, 3);
    world.expectCall("n1", ["SAVE"], /^OK$/);
    only.kill();
    expect(only.start()).toBe(true);
    world.settle();
    expect(textOf(world.call("n1", ["MGET", "k0", "k4"]))).toBe(`[${value}, ${value}]`);
  });

  test("when a follower that needs it cannot use it, though nobody writes", () => {
    const world = formed(8, 3);
    const { leader } = world;
    const follower = world.machines.find((machine) => machine !== leader)!;
    follower.kill();
    write(world, 400, 5);
    world.run(100);
    damageSnapshot(leader!);
    expect(follower.start()).toBe(true);
    world.settle();
    expect(world.leader).toBe(leader);
    expect(follower.process?.node.raftStatus().snapshot.received).toBe(1);
    expect(new Set(digests(world).map(String)).size).toBe(1);
  });
});
