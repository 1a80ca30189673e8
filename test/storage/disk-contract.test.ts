// What every disk promises to those who keep files on it: the real one, and the one in memory on which the storage is tested and the
// simulator runs. What one of them has alone is in system-disk.test.ts and memory-disk.test.ts.

import { afterAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Disk, DiskFile } from "../../src/storage/disk/disk.ts";
import { SystemDisk } from "../../src/storage/disk/system-disk.ts";
import { codeOf } from "./log-fixture.ts";
import { MemoryDisk } from "./memory-disk.ts";

const systemRoot = mkdtempSync(join(tmpdir(), "vlot-disk-"));

afterAll(() => rmSync(systemRoot, { recursive: true, force: true }));

describe("SystemDisk keeps the contract:", () => contractOf(new SystemDisk(), systemRoot));
describe("MemoryDisk keeps the contract:", () => contractOf(new MemoryDisk(queueMicrotask), "/disk"));

function synced(file: DiskFile): Promise<unknown> {
  return new Promise((done) => file.syncInBackground(done));
}

function contractOf(disk: Disk, root: string): void {
  let names = 0;

  /** A directory of its own for each test. */
  function freshDirectory(): string {
    const path = `${root}/d${++names}`;
    disk.makeDirectory(path);
    return path;
  }

  /** A file that holds `bytes`, which is open. */
  function fileWith(path: string, bytes: readonly number[]): DiskFile {
    const file = disk.create(path, 0);
    file.write(new Uint8Array(bytes), 0);
    return file;
  }

  test("directories are made with their parents, listed, renamed and removed with all that is in them", () => {
    const path = freshDirectory();
    disk.makeDirectory(`${path}/a/b`);
    disk.makeDirectory(`${path}/a/b`);
    disk.create(`${path}/a/b/z`, 1).close();
    disk.create(`${path}/a/b/y`, 0).close();
    disk.syncDirectory(`${path}/a/b`);
    expect(disk.list(`${path}/a/b`)).toEqual(["y", "z"]);
    disk.rename(`${path}/a`, `${path}/c`);
    expect(disk.list(path)).toEqual(["c"]);
    disk.remove(`${path}/c`);
    expect(disk.list(path)).toEqual([]);
  });

  test("an allocated file takes the space that was last asked for", () => {
    const path = `${freshDirectory()}/reserve`;
    expect(disk.allocatedBytes(path)).toBe(0);
    for (const sizeBytes of [65_536, 1_048_576, 8192, 0]) {
      disk.allocate(path, sizeBytes);
      // Not every system can allocate.
      expect(process.platform === "linux" ? [sizeBytes] : [sizeBytes, 0]).toContain(
        disk.allocatedBytes(path),
      );
    }
    expect(disk.freeBytesAt(root)).toBeGreaterThan(0);
  });

  test("an open file knows when it has been deleted, moved or replaced", () => {
    const path = freshDirectory();
    const [kept, deleted, moved, replaced] = ["a", "b", "c", "d"].map((name) =>
      fileWith(`${path}/${name}`, [1]),
    );
    expect([kept!, deleted!, moved!].every((file) => file.isNamed())).toBe(true);
    kept!.rename(`${path}/e`);
    disk.remove(deleted!.path);
    disk.rename(moved!.path, replaced!.path);
    const files = [kept!, deleted!, moved!, replaced!];
    expect(files.map((file) => file.isNamed())).toEqual([true, false, false, false]);
    for (const file of files) file.close();
  });

  test("what is not there is empty, null, or removed already", () => {
    const path = freshDirectory();
    expect([disk.list(`${path}/none`), disk.list(`${path}/none/none`)]).toEqual([[], []]);
    expect([disk.read(`${path}/none`), disk.read(`${path}/none/none`)]).toEqual([null, null]);
    disk.remove(`${path}/none`);
    disk.remove(`${path}/none/none`);
  });

  test("what needs a file or directory that is not there throws ENOENT", () => {
    const path = freshDirectory();
    const attempts: readonly (() => unknown)[] = [
      () => disk.open(`${path}/none`),
      () => disk.create(`${path}/none/file`, 1),
      () => disk.rename(`${path}/none`, `${path}/other`),
      () => disk.syncDirectory(`${path}/none`),
      () => disk.lock(`${path}/none/LOCK`),
    ];
    expect(attempts.map(codeOf)).toEqual(attempts.map(() => "ENOENT"));
  });

  test("a file where a directory is needed, and the other way round, is an error of the disk", () => {
    const path = freshDirectory();
    const file = `${path}/file`;
    disk.create(file, 1).close();
    expect({
      list: codeOf(() => disk.list(file)),
      readBelow: codeOf(() => disk.read(`${file}/sub`)),
      makeDirectory: codeOf(() => disk.makeDirectory(file)),
      makeBelow: codeOf(() => disk.makeDirectory(`${file}/sub`)),
      createBelow: codeOf(() => disk.create(`${file}/sub`, 1)),
      read: codeOf(() => disk.read(path)),
      open: codeOf(() => disk.open(path)),
    }).toEqual({
      list: "ENOTDIR",
      readBelow: "ENOTDIR",
      makeDirectory: "EEXIST",
      makeBelow: "ENOTDIR",
      createBelow: "ENOTDIR",
      read: "EISDIR",
      open: "EISDIR",
    });
  });

  test("a file is created with zeros, grows where it is written past its end, and is read in parts", () => {
    const path = `${freshDirectory()}/file`;
    const file = disk.create(path, 100);
    expect([file.path, file.sizeBytes]).toEqual([path, 100]);
    const bytes = new Uint8Array([1, 2, 3]);
    file.write(bytes, 98);
    bytes.fill(9);
    expect(file.sizeBytes).toBe(101);
    const into = new Uint8Array(5);
    expect([file.read(into, 97), ...into]).toEqual([4, 0, 1, 2, 3, 0]);
    expect(file.read(into, 101)).toBe(0);
    file.write(new Uint8Array([5]), 103);
    expect([...(disk.read(path) ?? [])].slice(97)).toEqual([0, 1, 2, 3, 0, 0, 5]);
    file.close();
  });

  test("append() shows as a write does, wherever it begins and ends, also in a part that was dropped from memory", () => {
    const path = `${freshDirectory()}/file`;
    const sizes = [100, 3996, 1, 4095, 8192, 20_000, 7, 3600];
    const expected = new Uint8Array(40_000);
    const file = disk.create(path, expected.length);
    const bytes = file.map();
    file.sync();
    let offset = 0;
    for (const [at, size] of sizes.entries()) {
      file.uncache(0, expected.length);
      file.append(new Uint8Array(size).fill(at + 1), offset);
      expected.fill(at + 1, offset, (offset += size));
      expect(bytes).toEqual(expected);
    }
    file.close();
    expect(new Uint8Array(disk.read(path) ?? [])).toEqual(expected);
  });

  test("readInBackground() tells later how many bytes there were, also after close()", async () => {
    const file = fileWith(`${freshDirectory()}/file`, [1, 2, 3]);
    const into = new Uint8Array(4);
    expect(await new Promise((done) => file.readInBackground(into.subarray(1), 1, done))).toBe(2);
    expect([...into]).toEqual([0, 2, 3, 0]);
    const ended = new Promise((done) => file.readInBackground(into, 5000, done));
    expect(Bun.peek.status(ended)).toBe("pending");
    file.close();
    expect(await ended).toBe(0);
  });

  test("grow() adds zeros, and nothing to a file that is as long already", () => {
    const file = fileWith(`${freshDirectory()}/file`, [7, 7]);
    file.grow(5000);
    file.grow(5000);
    const into = new Uint8Array(5000);
    expect([file.sizeBytes, file.read(into, 0), into[1], into[2], into[4999]]).toEqual([5000, 5000, 7, 0, 0]);
    expect(() => file.grow(4999)).toThrow("expected: ");
    file.close();
  });

  test("a mapping shows what is written later, through any handle; the file does not grow any more", () => {
    const path = `${freshDirectory()}/file`;
    const file = disk.create(path, 10_000);
    const bytes = file.map();
    expect(bytes).toHaveLength(10_000);
    file.write(new Uint8Array([1, 2, 3]), 9_997);
    const other = disk.open(path);
    other.write(new Uint8Array([7]), 0);
    expect([bytes[0], ...bytes.subarray(9_996), other.map()[9_999]]).toEqual([7, 0, 1, 2, 3, 3]);
    expect(() => file.write(new Uint8Array(2), 9_999)).toThrow("does not grow");
    expect(() => file.grow(10_001)).toThrow("expected: ");
    file.close();
    other.close();
    const again = disk.open(path);
    again.write(new Uint8Array([8]), 10_000);
    expect(again.sizeBytes).toBe(10_001);
    again.close();
  });

  test("who has a file open keeps it when its name is given to another, or to none", () => {
    const path = `${freshDirectory()}/file`;
    const file = disk.create(path, 5000);
    const bytes = file.map();
    disk.create(path, 10).close();
    file.write(new Uint8Array([9]), 4999);
    expect([bytes[4999], disk.read(path)?.length]).toEqual([9, 10]);
    disk.remove(path);
    const into = new Uint8Array(1);
    expect([file.read(into, 4999), into[0], disk.read(path)]).toEqual([1, 9, null]);
    file.sync();
    file.close();
  });

  test("rename() replaces a file", () => {
    const path = freshDirectory();
    fileWith(`${path}/old`, [1]).close();
    fileWith(`${path}/new`, [2]).close();
    disk.rename(`${path}/new`, `${path}/old`);
    expect([disk.list(path), ...(disk.read(`${path}/old`) ?? [])]).toEqual([["old"], 2]);
  });

  test("a file that renames itself is mapped and synced under its new name", async () => {
    const path = freshDirectory();
    const file = fileWith(`${path}/old`, [1]);
    file.rename(`${path}/new`);
    expect([disk.list(path), file.path, file.map()[0]]).toEqual([["new"], `${path}/new`, 1]);
    expect(await synced(file)).toBeNull();
    file.close();
  });

  test("a sync of a directory in the background tells its end later, also when there is no such directory", async () => {
    const path = freshDirectory();
    const heard: unknown[] = [];
    const ends = [path, `${path}/none`].map(
      (each) =>
        new Promise((done) =>
          disk.syncDirectoryInBackground(each, (error) => (heard.push(error), done(error))),
        ),
    );
    expect(heard).toEqual([]);
    expect(await Promise.all(ends)).toMatchObject([null, { code: "ENOENT" }]);
  });

  test("a file is mapped, and synced in the background, under the name that it was opened by", async () => {
    const path = freshDirectory();
    const [moved, replaced] = [fileWith(`${path}/moved`, [1]), fileWith(`${path}/replaced`, [1])];
    // As long as the other, and another all the same.
    disk.rename(`${path}/moved`, `${path}/away`);
    disk.create(`${path}/replaced`, 1).close();
    expect([codeOf(() => moved.map()), codeOf(() => replaced.map())]).toEqual(["ENOENT", "ESTALE"]);
    expect(await synced(moved)).toMatchObject({ code: "ENOENT" });
    expect(await synced(replaced)).toMatchObject({ code: "ESTALE" });
    for (const file of [moved, replaced]) {
      file.sync();
      file.close();
    }
  });

  test("one background sync runs at a time, tells its end later, and outlives close()", async () => {
    const file = disk.create(`${freshDirectory()}/file`, 10_000);
    expect(await synced(file)).toBeNull();
    const results: unknown[] = [];
    const ended = new Promise<void>((done) => {
      file.syncInBackground((error) => {
        results.push(error);
        done();
      });
    });
    expect(results).toEqual([]);
    expect(() => file.syncInBackground(() => undefined)).toThrow("one background sync");
    file.close();
    file.close();
    await ended;
    expect(results).toEqual([null]);
  });

  test("a file that is closed is used no more: its number may be another's", () => {
    const file = disk.create(`${freshDirectory()}/file`, 10);
    file.close();
    const uses: readonly (() => unknown)[] = [
      () => file.read(new Uint8Array(1), 0),
      () => file.write(new Uint8Array(1), 0),
      () => file.append(new Uint8Array(1), 0),
      () => file.uncache(0, 1),
      () => file.grow(20),
      () => file.map(),
      () => file.free(0, 1),
      () => file.dwindle(1),
    ];
    for (const use of uses) expect(use).toThrow("expected: an open file");
    expect(codeOf(() => file.sync())).toBe("EBADF");
    expect(() => file.syncInBackground(() => undefined)).toThrow("on an open file");
  });

  test("free() turns a part of a removed file to zeros for all who have it mapped", () => {
    const path = `${freshDirectory()}/file`;
    const file = disk.create(path, 0);
    file.write(new Uint8Array(64 * 1024).fill(7), 0);
    const bytes = file.map();
    disk.remove(path);
    file.free(0, 32 * 1024);
    expect([bytes[100], bytes[40_000], bytes.length]).toEqual([0, 7, 64 * 1024]);
    file.close();
  });

  test("dwindle() takes a removed file away in steps, and its views show zeros to their end", async () => {
    const path = `${freshDirectory()}/file`;
    const file = disk.create(path, 0);
    file.write(new Uint8Array(50_008).fill(7), 0);
    const bytes = file.map();
    disk.remove(path);
    let steps = 1;
    for (; file.dwindle(16 * 1024); steps++) await Bun.sleep(1);
    expect(steps).toBeGreaterThanOrEqual(4);
    expect(bytes).toEqual(new Uint8Array(50_008));
    file.close();
  });

  test("a lock keeps others out until it is released, and names the process", () => {
    const path = `${freshDirectory()}/LOCK`;
    const lock = disk.lock(path);
    expect(lock).not.toBeNull();
    expect(Buffer.from(disk.read(path) ?? []).toString()).toMatch(/^\d+\n$/);
    expect(disk.lock(path)).toBeNull();
    lock?.release();
    const again = disk.lock(path);
    expect(again).not.toBeNull();
    again?.release();
  });
}
