// What nodes do for their archive beside uploading the log, and what they report when the store is not as they need it.

import { expect, test } from "bun:test";
import { Catalog } from "../../../src/archive/catalog.ts";
import { noKey, parseKeyRing } from "../../../src/archive/envelope.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { newestState } from "../../../src/cli/archive/restore-plan.ts";
import { changeSnapshot } from "../../support/changed-snapshot.ts";
import { long } from "../../support/long-tests.ts";
import { archivingWorld, emptyArchivingWorld, intervalMs } from "../archive/archiving-world.ts";
import { restoredState, verifyAll } from "../archive/restores.ts";
import { VirtualStore } from "../archive/virtual-store.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";

/** With this interval, a minute of the archive's schedule takes `minuteMs`. */
const fast = { "archive-interval": "10" };
const minuteMs = 600;
const [oldKey, newKey] = parseKeyRing(`${"01".repeat(32)}\n${"02".repeat(32)}`, "keys");

function followerOf(world: VirtualWorld): VirtualMachine {
  return world.running.find((machine) => machine !== world.leader)!;
}

function restart(world: VirtualWorld, machines: readonly VirtualMachine[]): void {
  for (const machine of machines) {
    machine.kill();
    world.settle();
  }
}

test("a cluster without data is not archived, and its lag counts from its first write", () => {
  const { world, store, write, status } = emptyArchivingWorld();
  world.expectCall("n1", ["CONFIG", "SET", "maxmemory", "1gb"], /^OK$/);
  world.run(5000);
  expect([status().state, store.objects.size]).toEqual(["idle", 0]);
  store.isDown = true;
  write(1);
  world.run(1000);
  expect(status().state).toBe("failing");
  expect(status().lagMs).toBeWithin(1000, 1100);
});

test("the lag of a new leader does not include the time without writes", () => {
  const { world, store, write, status } = emptyArchivingWorld();
  store.isDown = true;
  write(1);
  restart(world, [world.leader!]);
  expect(status().lagMs).toBeWithin(1, world.time.nowMs);
  store.isDown = false;
  world.run(2 * 60 * intervalMs);
  store.denied.add("put");
  const killedMs = world.time.nowMs;
  restart(world, [world.leader!]);
  world.run(1000);
  expect(status().lagMs).toBeWithin(900, world.time.nowMs - killedMs);
});

test("a store that cannot be read fails on every node, before anything needs to be merged", () => {
  const { world, store, write, status, catchUp } = emptyArchivingWorld();
  store.denied.add("get");
  write(1);
  world.run(intervalMs);
  expect(status()).toMatchObject({ state: "failing", lastError: "get is denied", lagEntries: 0 });
  world.run(60 * intervalMs);
  expect(status(followerOf(world))).toMatchObject({ state: "failing", lastError: "get is denied" });
  store.denied.clear();
  catchUp();
});

test.each([
  ["a part is deleted", "/parts/", () => null],
  ["the checksum is corrupt", "/snapshots/", (bytes: Uint8Array) => bytes.subarray(1)],
  ["the newest log object is corrupt", "/log/", (bytes: Uint8Array) => bytes.subarray(1)],
])("the leader uploads a new snapshot when %s", (_, folder, harmed) => {
  const { world, store, write, status, catchUp, restoredCount } = archivingWorld(fast);
  world.run(2.5 * minuteMs);
  write(1);
  catchUp();
  const key = [...store.objects.keys()].findLast((name) => name.includes(folder))!;
  const bytes = harmed(store.objects.get(key));
  if (bytes === null) store.objects.delete(key);
  else store.objects.set(key, bytes);
  expect(restoredCount).toThrow(key);
  world.run(minuteMs + 100);
  expect([restoredCount(), status().state]).toEqual([2, "archiving"]);
});

test("a store that corrupts every part stays failing, gets one snapshot a minute, and loses no older one", () => {
  const { world, store, write, status, history, restoredCount } = archivingWorld({
    ...fast,
    "archive-retention": "1",
  });
  const { objects } = store;
  objects.set = (key, bytes) =>
    Map.prototype.set.call(objects, key, bytes.subarray(key.includes("/parts/") ? 1 : 0));
  write(1);
  world.run(8 * minuteMs);
  expect(status().lastError).toMatch(/^cannot read back what was uploaded: .* is corrupt/);
  expect(history().catalog.snapshots.length).toBeWithin(3, 11);
  expect(restoredCount()).toBe(2);
});

test("a follower fails if it has another key than the leader, or sees another directory", () => {
  const { world, store, write, status } = archivingWorld();
  const follower = followerOf(world);
  store.keys = [oldKey];
  restart(world, [follower]);
  world.run(intervalMs);
  expect(status(follower).lastError).toContain("is not encrypted, but a key was given");
  world.network.objectStore = new VirtualStore(world.time, new SeededRandom(2), store.settings);
  restart(world, [follower]);
  write(1);
  world.run(50_000);
  expect(status(follower).state).toBe("standby");
  world.run(30_000);
  expect(status(follower).lastError).toContain("all nodes must share one directory");
  expect(world.running.filter((machine) => status(machine).state === "failing")).toEqual([follower]);
});

test("with archive-retention 0, objects are merged and none is deleted", () => {
  const { world, store, write, status, catchUp, history } = archivingWorld({
    ...fast,
    "archive-retention": "0",
  });
  store.denied.add("remove");
  write(70);
  catchUp();
  world.run(3 * minuteMs);
  const { snapshots, redundant } = history().catalog;
  expect([snapshots.length > 1, redundant.length > 0]).toEqual([true, true]);
  expect(status()).toMatchObject({ state: "archiving", failures: 0 });
});

test("a snapshot follows a period with writes, and all that precedes it expires", () => {
  const { world, write, history, restoredCount } = archivingWorld({ ...fast, "archive-retention": "2" });
  const [first] = history().catalog.snapshots;
  world.run(1000);
  write(2);
  world.run(1000 + minuteMs + 100);
  expect(history().catalog.snapshots.length).toBe(2);
  expect(restoredState(history(), { ...newestState, atMs: first.stampMs }).keyspace.db(0).size).toBe(1);
  world.run(2000 + minuteMs);
  const { snapshots, logs } = history().catalog;
  expect([snapshots.length, logs.length, restoredCount()]).toEqual([1, 0, 3]);
});

test("a snapshot is due when the log is as large as the last one and four times log-max-file-size", () => {
  const { world, store, catchUp, history } = archivingWorld(fast);
  const countAfter = (...args: string[]): number => {
    world.expectCall("n1", args, /^(OK|\d+)$/);
    catchUp();
    world.run(minuteMs + 100);
    return history().catalog.snapshots.length;
  };
  world.expectCall("n1", ["SETRANGE", "large", "25000", "x"], /^\d+$/);
  const counts = [10_000, 10_000, 20_000, 20_000].map((size) => countAfter("SET", "k0", "x".repeat(size)));
  expect(counts).toEqual([1, 2, 2, 3]);
  // In the order of their upload.
  const folders = [...store.objects.keys()].flatMap((key) => /\/(parts|snapshots)\//.exec(key)?.[1] ?? []);
  expect(folders.join()).toBe("parts,snapshots,parts,snapshots,parts,snapshots");
});

test("a snapshot is due after a day with writes, and not after a day without", () => {
  const { world, write, catchUp, history } = archivingWorld(fast);
  const countAfter = (hours: number): number => {
    for (const machine of world.machines) machine.wallOffsetMs += hours * 60 * minuteMs;
    world.run(minuteMs + 100);
    return history().catalog.snapshots.length;
  };
  write(1);
  catchUp();
  expect([23, 2, 25].map(countAfter)).toEqual([1, 2, 2]);
});

test("large data get a daily snapshot only once the log is slow to restore, or they have shrunk", () => {
  const { world, write, catchUp, history } = archivingWorld({ ...fast, "log-max-file-size": "64mb" });
  const newestSizeAfterDay = (): number => {
    catchUp();
    for (const machine of world.machines) machine.wallOffsetMs += 25 * 60 * minuteMs;
    world.run(minuteMs + 500);
    return history().catalog.snapshots.at(-1).sizeBytes;
  };
  world.expectCall("n1", ["SETRANGE", "large", "12000000", "x"], /^\d+$/);
  const sizeBytes = newestSizeAfterDay();
  expect(sizeBytes).toBeGreaterThan(12e6);
  write(1);
  expect(newestSizeAfterDay()).toBe(sizeBytes);
  world.expectCall("n1", ["DEL", "large"], /^1$/);
  expect(newestSizeAfterDay()).toBeLessThan(10_000);
});

test("after a change of key, the new key alone restores the newest state, and both restore all", () => {
  const { world, store, write, status, catchUp, history, restoredCount } = archivingWorld(fast);
  const rings = [
    [noKey, oldKey],
    [oldKey, noKey],
    [oldKey, newKey, noKey],
    [newKey, oldKey, noKey],
  ];
  for (const ring of rings) {
    store.keys = ring;
    restart(world, world.machines);
    write(1);
    catchUp();
    world.run(minuteMs);
    expect(world.running.map((machine) => status(machine).lastError)).toEqual(["", "", ""]);
  }
  expect(verifyAll(store)).toBeGreaterThanOrEqual(2);
  store.keys = [newKey];
  expect(restoredCount()).toBe(5);
  expect(() =>
    restoredState(history(), { ...newestState, toIndex: history().catalog.snapshots[0].last }),
  ).toThrow("is not encrypted");
});

test("a leader that has joined by snapshot while the archive was behind records a gap", () => {
  const { world, store, acknowledgedMs, write, status, catchUp, restoredCount } = archivingWorld();
  write(40);
  catchUp();
  // A store that is down executes some uploads all the same.
  store.denied.add("put");
  write(25);
  const joined = world.addMachine();
  joined.start();
  world.expectCall(joined.name, ["RAFT.CLUSTER", "JOIN", `${world.leader!.name}:6379`], /^OK$/);
  world.settle();
  const id = String(joined.process!.node.raftStatus().nodeId);
  world.expectCall(world.leader!.name, ["RAFT.TRANSFER_LEADER", id], /^OK$/);
  world.runUntil("the new leader", () => world.leader === joined);
  store.denied.clear();
  catchUp();
  expect([status().gaps, restoredCount()]).toEqual([1, acknowledgedMs.length]);
});

test("a node whose disk is filling up deletes its backlog", () => {
  const { world, store, write, status } = archivingWorld();
  store.isDown = true;
  write(40);
  const hasBacklog = (): boolean =>
    world.leader!.process!.node.raftStatus().log.entryCount >= status().lagEntries;
  expect(hasBacklog()).toBe(true);
  for (const { disk } of world.machines) disk.freeBytes = 0;
  for (let count = 0; count < 10; count++) world.call("n1", ["SET", "k0", "v".repeat(1000)]);
  world.run(1000);
  expect(hasBacklog()).toBe(false);
});

long(test)("no log object and no part has more than 4 MB", () => {
  const { world, store, catchUp, restoredCount } = emptyArchivingWorld({
    "log-segment-size": "8mb",
    "log-max-file-size": "64mb",
  });
  world.expectCall("n1", ["SETRANGE", "large", "5000000", "x"], /^\d+$/);
  catchUp();
  store.isDown = true;
  for (const key of "abcdef") world.expectCall("n1", ["SET", key, key.repeat(1_000_000)], /^OK$/);
  store.isDown = false;
  catchUp();
  const sizes = [...store.objects.values()].map((object) => Buffer.from(object).readUInt32LE(12));
  expect([Math.max(...sizes), restoredCount()]).toEqual([4 * 1024 * 1024, 7]);
});

test("a snapshot with a value that cannot be decoded is not archived, and the status names the key", () => {
  const { world, store, status, catchUp } = emptyArchivingWorld({ "log-max-file-size": "0" });
  const { disk, name, process } = world.leader;
  const { snapshots } = process.node.member;
  store.isDown = true;
  world.expectCall(name, ["HSET", "bad", "field-1", "v".repeat(100), "field-2", "v"], /^2$/);
  world.expectCall(name, ["RAFT.DEBUG", "COMPACT"], /^OK$/);
  snapshots.noteChecksum(changeSnapshot(disk, snapshots.newest.path, "field-2", "field-1").checksum);
  store.isDown = false;
  world.runUntil("the error", () => status().lastError.includes('(key "bad" of database 0)'));
  expect([...store.objects.keys()].filter((object) => object.includes("/parts/"))).toEqual([]);
  catchUp();
});

test.each(["parts", "log"])(
  "offline objects in %s/ are not restorable, and the leader uploads a new snapshot",
  (folder) => {
    const { world, store, status, write, catchUp, history, restoredCount } = archivingWorld(fast);
    write(2);
    catchUp();
    world.run(2 * minuteMs);
    const before = status().oldestRestorableMs;
    const onlineEnds = (): number[] => Catalog.ofOnline(history().objects).chains.map(({ end }) => end.last);
    const [end] = onlineEnds();
    for (const key of store.objects.keys()) if (key.includes(`/${folder}/`)) store.offline.add(key);
    expect(onlineEnds()).not.toContain(end);
    world.run(4 * minuteMs);
    expect([status().state, onlineEnds().at(-1), restoredCount()]).toEqual(["archiving", end, 3]);
    for (const machine of world.running)
      expect(status(machine).oldestRestorableMs > before).toBe(folder === "parts");
  },
);
