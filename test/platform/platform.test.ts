// What Linux and the portable fallback must both do, and the parts of macOS that can be checked without a Mac.

import { afterAll, describe, expect, test } from "bun:test";
import { closeSync, fstatSync, mkdtempSync, openSync, renameSync, rmSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import type { FileCalls } from "../../src/platform/calls.ts";
import { darwin, fullSyncs } from "../../src/platform/darwin.ts";
import { linux } from "../../src/platform/linux/linux.ts";
import { wholePagesIn } from "../../src/platform/linux/release-pages.ts";
import { portable } from "../../src/platform/portable.ts";
import { volumeOf } from "../../src/platform/volume.ts";

const folder = mkdtempSync(join(tmpdir(), "vlot-platform-"));
const file = openSync(join(folder, "file"), "w");
const notOpen = 1_000_000;

afterAll(() => {
  closeSync(file);
  rmSync(folder, { recursive: true });
});

function inBackground(sync: FileCalls["syncAllInBackground"], fd: number): Promise<Error | null> {
  return new Promise((resolve) => {
    sync(fd, resolve);
  });
}

test("volumeOf() counts in units of frsize, and of bsize only where the system has no frsize", () => {
  const counts = { blocks: 1000, bfree: 300, bavail: 200 };
  const volume = { blockBytes: 4096, blockCount: 1000, freeCount: 300, availableCount: 200 };
  // As on virtiofs.
  expect(volumeOf({ ...counts, bsize: 1024 * 1024, frsize: 4096 })).toEqual(volume);
  expect(volumeOf({ ...counts, bsize: 4096, frsize: 0 })).toEqual(volume);
});

describe.each([
  ["linux", linux],
  ["portable", portable],
])("%s", (_, platform) => {
  test("volumeAt() has the size that df shows", () => {
    const { blockBytes, blockCount } = platform.volumeAt(folder);
    const [, line = ""] = Bun.spawnSync(["df", "-Pk", folder]).stdout.toString().split("\n");
    expect(Math.ceil((blockCount * blockBytes) / 1024)).toBe(Number(line.split(/ +/)[1]));
  });

  test("nameCheckOf() notices that the file or its folder is moved away, or replaced", () => {
    const inner = mkdtempSync(join(folder, "named-"));
    const path = join(inner, "é");
    const fd = openSync(path, "w");
    const isNamed = platform.nameCheckOf(fd, path);
    const steps = [
      () => undefined,
      () => renameSync(inner, `${inner}.moved`),
      () => renameSync(`${inner}.moved`, inner),
      () => rmSync(path),
      () => closeSync(openSync(path, "w")),
    ];
    const answers = steps.map((step) => {
      step();
      return isNamed();
    });
    closeSync(fd);
    expect(answers).toEqual([true, false, true, false, false]);
  });

  test("syncs, and reports a sync that fails", async () => {
    for (const sync of [platform.syncData, platform.syncAll]) {
      sync(file);
      expect(() => sync(notOpen)).toThrow("EBADF");
    }
    for (const sync of [platform.syncDataInBackground, platform.syncAllInBackground]) {
      expect(await inBackground(sync, file)).toBeNull();
      expect(await inBackground(sync, notOpen)).toMatchObject({ code: "EBADF" });
    }
  });

  test("an exclusive lock lasts until the last duplicate of its descriptor is closed", () => {
    const first = openSync(join(folder, "lock"), "w");
    const second = openSync(join(folder, "lock"), "r");
    expect(platform.tryLock(first, "exclusive")).toBe(0);
    const copy = platform.duplicate(first);
    expect(fstatSync(copy).ino).toBe(fstatSync(first).ino);
    closeSync(first);
    expect(platform.tryLock(second, "shared")).toBe(constants.errno.EWOULDBLOCK);
    closeSync(copy);
    expect(platform.tryLock(second, "shared")).toBe(0);
    closeSync(second);
  });

  test("knows the page size and the limit on open files", () => {
    expect(platform.pageBytes()).toBe(Number(Bun.spawnSync(["getconf", "PAGESIZE"]).stdout.toString()));
    expect(platform.openFilesMax()).toBe(linux.openFilesMax());
    expect(platform.openFilesMax()).toBeGreaterThan(64);
  });
});

test.each([4096, 16_384, 65_536])("wholePagesIn() stays inside its range with pages of %d bytes", (page) => {
  expect(wholePagesIn(page, 3 * page, page)).toEqual({ start: page, sizeBytes: 3 * page });
  expect(wholePagesIn(page + 2048, 3 * page, page)).toEqual({ start: 2 * page, sizeBytes: 2 * page });
  expect(wholePagesIn(page + 1, page - 2, page).sizeBytes).toBe(0);
});

/** Syncs whose fcntl fails with each of `errors` in turn, and then succeeds. */
function syncsFailingWith(...errors: number[]): ReturnType<typeof fullSyncs> & { calls: number[][] } {
  const calls: number[][] = [];
  const fcntl = (fd: number, command: number): number => (calls.push([fd, command]) > errors.length ? 0 : -1);
  return { calls, ...fullSyncs(() => ({ fcntl, errno: () => errors[calls.length - 1] ?? 0 })) };
}

describe("macOS", () => {
  const fullSyncCommand = 51;
  const [interrupted, inputOutput, notSupported] = [4, 5, 45];

  test("every kind of sync ends with F_FULLFSYNC", async () => {
    const syncs = syncsFailingWith();
    syncs.syncData(file);
    syncs.syncAll(file);
    expect(await inBackground(syncs.syncDataInBackground, file)).toBeNull();
    expect(await inBackground(syncs.syncAllInBackground, file)).toBeNull();
    expect(syncs.calls).toEqual(Array.from({ length: 4 }, () => [file, fullSyncCommand]));
    const inherited = Object.entries(darwin).filter(([, call]) => Object.values(portable).includes(call));
    expect(inherited.filter(([name]) => name.startsWith("sync"))).toEqual([]);
  });

  test("an interrupted sync is repeated, and an I/O error is reported", async () => {
    const syncs = syncsFailingWith(interrupted, inputOutput, inputOutput);
    expect(() => syncs.syncData(file)).toThrow("EIO");
    expect(await inBackground(syncs.syncDataInBackground, file)).toMatchObject({ code: "EIO" });
    expect(syncs.calls).toHaveLength(3);
  });

  test("a file system without F_FULLFSYNC gets fsync", () => {
    const syncs = syncsFailingWith(notSupported, notSupported);
    syncs.syncAll(file);
    expect(() => syncs.syncAll(notOpen)).toThrow("EBADF");
  });
});
