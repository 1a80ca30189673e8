// A segment takes records before it has its name: what holds after each step on the way there, and when something else comes between.

import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { Log } from "../../src/storage/log/log.ts";
import { commandEntry, logDirectory, logOptions, newLog, textOf } from "./log-fixture.ts";
import { MemoryDisk } from "./memory-disk.ts";

const stepCount = 3;
const large = "x".repeat(1700);

/** Entry 1 is durable, 2 is not, and 3 has begun a new segment. A sync of all is `steps` on its way. */
function changing(steps, { isSpareSyncing = false } = {}) {
  const disk = new MemoryDisk();
  const log = newLog(disk);
  log.append([commandEntry(1, 1, large)]);
  log.sync();
  const syncedOnLoop = [];
  disk.watch = (operation, path) => operation === "sync" && syncedOnLoop.push(path);
  log.append([commandEntry(2, 1, "y".repeat(1000))]);
  if (isSpareSyncing) log.prepareAhead();
  log.append([commandEntry(3, 1, large)]);
  const heard = [];
  log.syncInBackground((error, index) => heard.push(error?.code ?? index));
  for (let step = 0; step < steps; step++) disk.completeSyncs();
  return { disk, log, heard, syncedOnLoop };
}

/** The logs that power cuts may leave. */
function survivors(disk) {
  return Array.from({ length: 30 }, (_, seed) => {
    const copy = disk.copy();
    copy.crash(new SeededRandom(seed));
    return textOf(Log.open(logOptions(copy)).log);
  });
}

function expectDurable(disk, log) {
  expect(log.durableIndex).toBe(log.lastIndex);
  for (const text of survivors(disk)) expect(text).toEqual(textOf(log));
}

test.each([false, true])(
  "a change of segment has the loop wait for no sync (the spare's under way: %p)",
  (isSpareSyncing) => {
    const { disk, log, heard, syncedOnLoop } = changing(stepCount, { isSpareSyncing });
    expect([heard, syncedOnLoop]).toEqual([[3], []]);
    expect(disk.list(logDirectory)).toEqual([
      "0000000000000001.segment",
      "0000000000000003.segment",
      "truncation",
    ]);
    expectDurable(disk, log);
    log.close();
    expect(disk.openFiles).toBe(0);
  },
);

describe.each([0, 1, 2])("after %d of its steps", (steps) => {
  test("all entries are readable, none more is durable, and a power cut leaves a beginning of the log", () => {
    const { disk, log, heard } = changing(steps);
    expect([textOf(log).length, log.durableIndex, heard]).toEqual([3, 1, []]);
    for (const text of survivors(disk)) expect(text).toEqual(textOf(log).slice(0, Math.max(1, text.length)));
  });

  test("a sync on the loop does the rest", () => {
    const { disk, log, heard } = changing(steps);
    log.sync();
    expectDurable(disk, log);
    disk.completeAllSyncs();
    expect(heard).toEqual([3]);
  });

  test("the spare after it does not take its place", () => {
    const { disk, log } = changing(steps);
    log.append([commandEntry(4, 1, large)]);
    log.prepareAhead();
    log.reserve(3000);
    log.append([commandEntry(5, 1, large)]);
    disk.completeAllSyncs();
    expect(log.durableIndex).toBe(3);
    log.sync();
    expectDurable(disk, log);
  });

  test("a truncation takes it away for good", () => {
    const { disk, log, heard } = changing(steps);
    log.append([commandEntry(2, 2, "other")]);
    disk.completeAllSyncs();
    expect(heard).toEqual([1]);
    log.sync();
    expectDurable(disk, log);
  });

  test("a log that is closed changes nothing more", () => {
    const { disk, log, heard } = changing(steps);
    log.close();
    const names = disk.list(logDirectory);
    disk.completeAllSyncs();
    expect([disk.list(logDirectory), heard, disk.openFiles]).toEqual([names, [], 0]);
  });
});

test.each([0, 1, 2])(
  "a segment gets no name when sync %d of the spare, the full one and itself fails",
  (after) => {
    const { disk, log, heard } = changing(0, { isSpareSyncing: true });
    disk.failNextSync("EIO", after);
    disk.completeAllSyncs();
    expect([heard, log.durableIndex, log.failure?.code]).toEqual([["EIO"], 1, "EIO"]);
    expect(disk.list(logDirectory)).toContain("spare");
  },
);
