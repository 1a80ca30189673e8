// How far the archive is behind: while the store works, while it is down, and when the backlog runs out.

import { expect, test } from "bun:test";
import { logName } from "../../../src/archive/object-names.ts";
import { newestState } from "../../../src/cli/archive/restore-plan.ts";
import { archivingWorld, intervalMs } from "../archive/archiving-world.ts";
import { restoredState, verifyAll } from "../archive/restores.ts";

const bytesOf = (objects) => objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);

test("the archive lacks at most the last two intervals, and costs one upload per interval", () => {
  const { world, store, acknowledgedMs, write, restoredCount, history } = archivingWorld();
  const startedMs = world.time.nowMs;
  for (let round = 0; round < 12; round++) {
    write(17);
    expect(restoredCount()).toBeGreaterThanOrEqual(
      acknowledgedMs.filter((atMs) => atMs <= world.time.nowMs - 2 * intervalMs).length,
    );
  }
  expect(history().catalog.logs.length).toBeLessThanOrEqual(3 + (world.time.nowMs - startedMs) / intervalMs);
  world.run(3 * 60 * intervalMs);
  const { size } = store.objects;
  expect(history().catalog.logs.length).toBeLessThanOrEqual(2);
  world.run(60 * intervalMs);
  expect([store.objects.size, restoredCount()]).toEqual([size, acknowledgedMs.length]);
});

test("under load, snapshots follow the size of the log, and are together no larger than the log", () => {
  const { world, write, catchUp, history } = archivingWorld();
  const startedMs = world.time.nowMs;
  write(200);
  catchUp();
  // No pass has been due by time.
  expect(world.time.nowMs - startedMs).toBeLessThan(50 * intervalMs);
  const { snapshots, logs } = history().catalog;
  expect(snapshots.length).toBeGreaterThanOrEqual(3);
  expect(bytesOf(snapshots.slice(0, -1))).toBeLessThanOrEqual(bytesOf(logs));
});

test("a new leader uploads what was written while the store was down, and the nodes then free the backlog", () => {
  const { world, store, acknowledgedMs, write, status, catchUp, history, restoredCount } = archivingWorld();
  store.isDown = true;
  write(150);
  expect(status()).toMatchObject({ state: "failing", lastError: "the store is down" });
  expect(status().lagMs).toBeGreaterThan(500);
  const keptEntries = () => world.leader.process.node.raftStatus().log.entryCount;
  expect(keptEntries()).toBeGreaterThanOrEqual(150);
  world.leader.kill();
  world.runUntil("another leader", () => world.leader !== undefined);
  write(10);
  expect(status().lagMs).toBeGreaterThanOrEqual(world.time.nowMs - acknowledgedMs[2]);
  store.isDown = false;
  catchUp();
  world.run(6000);
  expect([history().catalog.chains.length, restoredCount(), status().lagMs]).toEqual([
    1,
    acknowledgedMs.length,
    0,
  ]);
  expect(keptEntries()).toBeLessThan(100);
});

test("beyond archive-backlog-size the gap is recorded, and a new snapshot follows", () => {
  const { world, store, acknowledgedMs, write, status, catchUp, history, restoredCount } = archivingWorld({
    "archive-backlog-size": "8kb",
  });
  store.isDown = true;
  write(75);
  const inGapMs = world.leader.process.clock.wallMs();
  write(75);
  expect(world.leader.process.node.raftStatus().log.fileBytes).toBeLessThan(30_000);
  store.isDown = false;
  catchUp();
  expect([status().gaps, history().catalog.chains.length, restoredCount()]).toEqual([
    1,
    2,
    acknowledgedMs.length,
  ]);
  expect(() => restoredState(history(), { ...newestState, atMs: inGapMs })).toThrow(
    "does not have the state at",
  );
  verifyAll(store);
});

test("the leader repairs an archive that was emptied, or has lost a log object", () => {
  const { world, store, acknowledgedMs, write, catchUp, restoredCount } = archivingWorld();
  const harms = [
    () => store.objects.clear(),
    () => store.objects.delete([...store.objects.keys()].findLast((key) => key.includes("/log/"))),
  ];
  for (const harm of harms) {
    write(3);
    catchUp();
    harm();
    write(3);
    world.run(61 * intervalMs);
    expect(restoredCount()).toBe(acknowledgedMs.length);
  }
});

test("a new leader continues after the last log object, even if the newest snapshot is ahead of it", () => {
  const { world, store, acknowledgedMs, write, status, catchUp, history, restoredCount } = archivingWorld();
  const newestSnapshot = () => history().catalog.snapshots.at(-1).last;
  write(100);
  catchUp();
  // The followers list the archive, and free the entries that are in it.
  world.run(70 * intervalMs);
  const archivedIndex = history().catalog.lastIndex;
  while (newestSnapshot() <= archivedIndex) write(10);
  world.leader.kill();
  store.isDown = true;
  world.run(50);
  // As if the old leader had uploaded its last snapshot first.
  for (const log of history().catalog.logs)
    if (log.last >= newestSnapshot())
      expect(store.objects.delete(history().shard.folder + logName(log))).toBe(true);
  world.runUntil("another leader", () => world.leader !== undefined);
  write(1);
  store.isDown = false;
  catchUp();
  expect([status().gaps, history().catalog.chains.length, restoredCount()]).toEqual([
    0,
    1,
    acknowledgedMs.length,
  ]);
});

test("two leaders that each found the archive empty leave no object missing", () => {
  const { world, store, acknowledgedMs, write, catchUp, history, restoredCount } = archivingWorld({
    "archive-backlog-size": "0",
  });
  // The first leader's uploads arrive only after the second leader has listed the archive.
  const late = new Map(store.objects);
  store.isDown = true;
  world.run(50);
  write(100);
  world.leader.kill();
  world.run(50);
  store.objects.clear();
  world.runUntil("another leader", () => world.leader !== undefined);
  store.isDown = false;
  write(1);
  catchUp();
  write(1);
  catchUp();
  for (const [key, bytes] of late) store.objects.set(key, bytes);
  verifyAll(store);
  expect([history().catalog.chains.length, restoredCount()]).toEqual([2, acknowledgedMs.length]);
});
