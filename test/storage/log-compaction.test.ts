import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { Log } from "../../src/storage/log/log.ts";
import type { ChainPoint } from "../../src/storage/log/record.ts";
import {
  codeOf,
  commandEntry,
  dropAllBefore,
  logDirectory,
  logOptions,
  newLog,
  plainEntry,
  smallSegmentBytes,
  textOf,
} from "./log-fixture.ts";
import { MemoryDisk } from "./memory-disk.ts";

/** Entries 1 to 100 in terms 1 to 10, a dozen a segment; a configuration each at 5 and 60. */
function filledLog(disk: MemoryDisk): Log {
  const log = newLog(disk);
  for (let index = 1; index <= 100; index++) {
    const term = Math.ceil(index / 10);
    const isMembership = index === 5 || index === 60;
    log.append([
      isMembership
        ? plainEntry(index, term, "membership")
        : commandEntry(index, term, `${index}`.padEnd(250, "v")),
    ]);
  }
  log.sync();
  return log;
}

function segmentCount(disk: MemoryDisk): number {
  return disk.list(logDirectory).filter((name) => name.endsWith(".segment")).length;
}

function reopened(disk: MemoryDisk, coveredIndex: number): Log {
  return Log.open(logOptions(disk, { coveredIndex })).log;
}

describe("Log.dropBefore()", () => {
  test("removes whole segments, and the rest reads as before, also after a power cut", () => {
    const disk = new MemoryDisk();
    const log = filledLog(disk);
    const before = textOf(log);
    const count = segmentCount(disk);
    const freedBytes = dropAllBefore(log, disk, 50);
    expect(freedBytes).toBe((count - segmentCount(disk)) * smallSegmentBytes);
    expect(freedBytes).toBeGreaterThan(0);
    disk.crash(new SeededRandom(1));
    for (const seen of [reopened(disk, 49), reopened(disk, 49)]) {
      expect(seen.firstIndex).toBeGreaterThan(30);
      expect(seen.firstIndex).toBeLessThanOrEqual(50);
      expect(textOf(seen)).toEqual(before.slice(seen.firstIndex - 1));
      expect(seen.termAt(seen.firstIndex - 1)).toBe(Math.ceil((seen.firstIndex - 1) / 10));
      expect(seen.memberships().map(({ index }) => index)).toEqual([60]);
    }
  });

  test("shows the same at once as after it is opened anew", () => {
    const disk = new MemoryDisk();
    const log = filledLog(disk);
    dropAllBefore(log, disk, 50);
    const terms = (seen: Log) =>
      Array.from({ length: 102 - seen.firstIndex }, (_, at) => seen.termAt(seen.firstIndex - 1 + at));
    const found = [log.firstIndex, log.sizeBytes, textOf(log), terms(log), log.memberships()];
    const again = reopened(disk, 49);
    expect([again.firstIndex, again.sizeBytes, textOf(again), terms(again), again.memberships()]).toEqual(
      found,
    );
  });

  test("never takes the segment that is written to, and gives space back bit by bit, also under views", () => {
    const disk = new MemoryDisk();
    const log = filledLog(disk);
    const [view] = log.records(1, 3);
    const { openFiles } = disk;
    const removedCount = segmentCount(disk) - 1;
    dropAllBefore(log, disk, 101);
    expect(segmentCount(disk)).toBe(1);
    expect(disk.openFiles).toBe(openFiles);
    while (log.freeRemoved());
    expect(disk.openFiles).toBe(openFiles - removedCount);
    expect(view?.every((byte) => byte === 0)).toBe(true);
    log.append([commandEntry(101, 10, "more")]);
    expect(textOf(reopened(disk, 100)).at(-1)).toBe("101@10 command more");
  });

  test("removes the next segment only when the last removal is on disk, and touches none before that", () => {
    const disk = new MemoryDisk();
    const log = filledLog(disk);
    const before = segmentCount(disk);
    const heard: unknown[] = [];
    log.dropBefore(101, (...result) => heard.push(result));
    for (let removed = 1; removed < before; removed++) {
      while (log.freeRemoved());
      expect([segmentCount(disk), heard]).toEqual([before - removed, []]);
      for (let seed = 1; seed <= 8; seed++) {
        const copy = disk.copy();
        copy.crash(new SeededRandom(seed));
        expect(reopened(copy, 100).lastIndex).toBe(100);
      }
      disk.completeSyncs();
    }
    expect(heard).toEqual([[null, (before - 1) * smallSegmentBytes]]);
  });

  test("keeps the full segment while the next one has no name", () => {
    const disk = new MemoryDisk();
    const log = filledLog(disk);
    log.append([commandEntry(101, 10, "x".repeat(3800))]);
    dropAllBefore(log, disk, 101);
    disk.crash(new SeededRandom(1));
    expect(reopened(disk, 100).lastIndex).toBe(100);
  });

  test("leaves a log that does not open without the snapshot", () => {
    const disk = new MemoryDisk();
    dropAllBefore(filledLog(disk), disk, 50);
    expect(codeOf(() => reopened(disk, 0))).toBe("LOG_GAP");
  });
});

describe("Log.restartAfter()", () => {
  const point: ChainPoint = { index: 500, term: 20, stampMs: 5000, crc: 1234 };

  test("begins anew behind the point, for the core and for peers", () => {
    const disk = new MemoryDisk();
    const log = filledLog(disk);
    while (log.prepareAhead()) disk.completeSyncs();
    log.restartAfter(point);
    expect([log.firstIndex, log.lastIndex, log.durableIndex, log.lastStampMs]).toEqual([501, 500, 500, 5000]);
    expect([log.termAt(500), log.crcAt(500), log.sizeBytes]).toEqual([20, 1234, 0]);
    expect(log.memberships()).toEqual([]);
    const entries = Array.from({ length: 40 }, (_, at) => {
      const entry = commandEntry(501 + at, 21, `${at}`.padEnd(250, "v"));
      return Object.assign(entry, { stampMs: 6000 });
    });
    log.append(entries);
    log.sync();
    disk.crash(new SeededRandom(2));
    expect(textOf(reopened(disk, 500))).toEqual(textOf(log));
  });

  test("needs no space once it is prepared, and a full disk fails only the preparation", () => {
    const disk = new MemoryDisk();
    const log = filledLog(disk);
    disk.capacityBytes = 0;
    expect(() => log.prepareRestart()).toThrow("ENOSPC");
    disk.capacityBytes = Infinity;
    log.prepareRestart();
    disk.capacityBytes = 0;
    log.restartAfter(point);
    disk.capacityBytes = Infinity;
    disk.crash(new SeededRandom(2));
    expect(reopened(disk, 500).firstIndex).toBe(501);
  });

  test("cannot follow a preparation whose write has failed for another reason", () => {
    const disk = new MemoryDisk();
    const log = filledLog(disk);
    disk.failNextWrite("EIO", 0);
    expect(() => log.prepareRestart()).toThrow("EIO");
    expect(() => log.restartAfter(point)).toThrow("EIO");
  });

  test("is not confused by a background sync of the old log", () => {
    const disk = new MemoryDisk();
    const log = filledLog(disk);
    log.append([commandEntry(101, 10, "unsynced")]);
    const heard: unknown[] = [];
    log.syncInBackground((error, index, term) => heard.push([error, index, term]));
    log.restartAfter(point);
    disk.completeSyncs();
    expect(heard).toEqual([[null, 500, 20]]);
    expect(log.durableIndex).toBe(500);
  });
});

test("Log tells sizes behind an entry and before it as they are", () => {
  const disk = new MemoryDisk();
  const log = filledLog(disk);
  dropAllBefore(log, disk, 30);
  const sizeOf = (from: number, to: number): number =>
    from > to ? 0 : log.records(from, to).reduce((sum, { length }) => sum + length, 0);
  for (let index = log.firstIndex - 1; index <= 100; index++)
    expect(log.sizeBytesAfter(index)).toBe(sizeOf(index + 1, 100));
  for (const to of [log.firstIndex - 1, log.firstIndex, 50, 99, 100]) {
    for (const sizeBytes of [0, 1, 1000, 5000, 1e9]) {
      const first = log.firstIndexWithin(to, sizeBytes);
      expect(sizeOf(first, to)).toBeLessThanOrEqual(sizeBytes);
      if (first > log.firstIndex) expect(sizeOf(first - 1, to)).toBeGreaterThan(sizeBytes);
    }
  }
});
