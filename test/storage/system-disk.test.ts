// The real disk where it does more than disk-contract.test.ts asks of every disk, and what stands on it.

import { afterAll, describe, expect, test } from "bun:test";
import {
  linkSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { codeOf as codeOfError, type Disk } from "../../src/storage/disk/disk.ts";
import { DataDirectory } from "../../src/storage/data-directory.ts";
import { Log } from "../../src/storage/log/log.ts";
import { ReadOnlyDisk } from "../../src/storage/disk/read-only-disk.ts";
import { SystemDisk } from "../../src/storage/disk/system-disk.ts";
import { deleteFolder } from "../../src/storage/set-aside-files.ts";
import { until } from "../support/until.ts";
import { bodyText, codeOf, commandEntry, logOptions, textOf } from "./log-fixture.ts";

const root = mkdtempSync(join(tmpdir(), "vlot-disk-"));
const disk = new SystemDisk();
let names = 0;

afterAll(() => rmSync(root, { recursive: true, force: true }));

function freshPath(): string {
  return join(root, `f${++names}`);
}

/** How many descriptors of this process are open on files whose names suit. */
function openingsOf(suits: (path: string) => boolean): number {
  return readdirSync("/proc/self/fd").filter((fd) => {
    try {
      return suits(readlinkSync(`/proc/self/fd/${fd}`));
    } catch (error) {
      // The one that listed the others.
      if (codeOfError(error) !== "ENOENT") throw error;
      return false;
    }
  }).length;
}

describe("SystemDisk", () => {
  test("creates files whose blocks are allocated", () => {
    const path = freshPath();
    const file = disk.create(path, 3_000_000);
    file.sync();
    expect(file.sizeBytes).toBe(3_000_000);
    expect(statSync(path).blocks * 512).toBeGreaterThanOrEqual(3_000_000);
    file.close();
  });

  test("syncs in the background through an open file description of its own, until the file is synced once more", async () => {
    const path = freshPath();
    const openings = () => openingsOf((name) => name === path);
    const file = disk.create(path, 10_000);
    expect(openings()).toBe(1);
    for (let round = 0; round < 2; round++) {
      const synced = new Promise((done) => file.syncInBackground(done));
      expect(openings()).toBe(2);
      file.sync();
      expect(await synced).toBeNull();
      expect(openings()).toBe(1);
    }
    expect(await new Promise((done) => file.syncInBackground(done))).toBeNull();
    expect(openings()).toBe(2);
    file.sync();
    expect(openings()).toBe(1);
    file.close();
    await until("it is closed", async () => openings() === 0 || null);
  });

  test("has one descriptor open for each full segment of a log", async () => {
    const directory = freshPath();
    const options = logOptions(disk, { directory });
    Log.create(options);
    const { log } = Log.open(options);
    for (let index = 1; index <= 100; index++) {
      log.append([commandEntry(index, 1, "v".repeat(200))]);
      if (index % 5 === 0) await new Promise<void>((done) => log.syncInBackground(() => done()));
    }
    const segments = disk.list(directory).filter((name) => name.endsWith(".segment"));
    expect(segments.length).toBeGreaterThan(5);
    // The last one is synced in the background.
    const isSegment = (name: string): boolean => name.startsWith(directory) && name.endsWith(".segment");
    await until("the others are closed", async () => openingsOf(isSegment) === segments.length + 1 || null);
    log.close();
    await until("all are closed", async () => openingsOf((name) => name.startsWith(directory)) === 0 || null);
  });

  test("has the space for what will be written where a file has grown", () => {
    const path = freshPath();
    const file = disk.create(path, 0);
    file.write(new Uint8Array(1000).fill(7), 0);
    file.grow(10_000_000);
    expect(statSync(path).size).toBe(10_000_000);
    expect(statSync(path).blocks * 512).toBeGreaterThanOrEqual(10_000_000);
    file.close();
  });

  test("lets a removed file dwindle to nothing, unless somebody has given it another name", async () => {
    for (const isLinked of [false, true]) {
      const path = freshPath();
      const file = disk.create(path, 0);
      const content = Buffer.alloc(64 * 1024, 7);
      file.write(content, 0);
      file.map();
      const watcher = new ReadOnlyDisk().open(path);
      if (isLinked) linkSync(path, freshPath());
      disk.remove(path);
      while (file.dwindle(20_000)) await Bun.sleep(1);
      const left = Buffer.alloc(content.length);
      expect(left.subarray(0, watcher.read(left, 0))).toEqual(isLinked ? content : Buffer.alloc(0));
      file.close();
      watcher.close();
    }
  });

  test("gives the space of a removed file back while it is open", async () => {
    const path = freshPath();
    const file = disk.create(path, 0);
    file.write(new Uint8Array(64 * 1024).fill(7), 0);
    file.sync();
    // Shows what the file takes after its name is gone.
    const otherName = freshPath();
    linkSync(path, otherName);
    const { blocks } = statSync(otherName);
    disk.remove(path);
    file.free(0, 32 * 1024);
    expect(statSync(otherName).blocks).toBeLessThan(blocks);
    file.close();
  });
});

test("ReadOnlyDisk shows what SystemDisk shows, and refuses every change as a read-only file system does", () => {
  const path = freshPath();
  disk.makeDirectory(path);
  writeFileSync(`${path}/f`, "abc");
  const readOnly: Disk = new ReadOnlyDisk();
  expect(readOnly.list(path)).toEqual(["f"]);
  expect(readOnly.list(`${path}/none`)).toEqual([]);
  expect(readOnly.read(`${path}/none`)).toBeNull();
  expect(Buffer.from(readOnly.read(`${path}/f`) ?? []).toString()).toBe("abc");
  const file = readOnly.open(`${path}/f`);
  expect([file.sizeBytes, Buffer.from(file.map()).toString()]).toEqual([3, "abc"]);
  const into = new Uint8Array(5);
  expect([file.read(into, 1), ...into]).toEqual([2, 98, 99, 0, 0, 0]);
  const changes: readonly (() => unknown)[] = [
    () => readOnly.makeDirectory(`${path}/d`),
    () => readOnly.create(`${path}/g`, 1),
    () => readOnly.rename(`${path}/f`, `${path}/g`),
    () => readOnly.remove(`${path}/f`),
    () => readOnly.syncDirectory(path),
    () => file.write(new Uint8Array(1), 0),
    () => file.sync(),
    () => file.syncInBackground(() => undefined),
  ];
  for (const change of changes) expect(codeOf(change)).toBe("EROFS");
  file.close();
  expect(codeOf(() => readOnly.open(path))).toBe("ENOTFILE");
  expect(codeOf(() => readOnly.open(`${path}/none`))).toBe("ENOENT");
  expect([disk.list(path), readFileSync(`${path}/f`, "latin1")]).toEqual([["f"], "abc"]);
});

describe("the lock", () => {
  test("says who has it", () => {
    const path = freshPath();
    const lock = disk.lock(path);
    expect(readFileSync(path, "latin1")).toBe(`${process.pid}\n`);
    lock?.release();
  });

  test("of a process is gone when it is killed", async () => {
    const path = freshPath();
    const program = `
      const { SystemDisk } = await import(${JSON.stringify(join(import.meta.dir, "../../src/storage/disk/system-disk.ts"))});
      console.log(new SystemDisk().lock(${JSON.stringify(path)}) === null ? "refused" : "locked");
      setInterval(() => {}, 1000);
    `;
    const child = Bun.spawn([process.execPath, "-e", program], { stdout: "pipe" });
    const { value } = await child.stdout.getReader().read();
    expect(new TextDecoder().decode(value)).toBe("locked\n");
    expect(disk.lock(path)).toBeNull();
    child.kill("SIGKILL");
    await child.exited;
    const lock = disk.lock(path);
    expect(lock).not.toBeNull();
    lock?.release();
  });
});

describe("Log on the real disk", () => {
  test("keeps its entries through segments, truncation and reopening", async () => {
    const options = logOptions(disk, { directory: freshPath() });
    Log.create(options);
    const { log } = Log.open(options);
    for (let index = 1; index <= 200; index++) {
      log.append([commandEntry(index, 1, `${index}`.padEnd(100))]);
      if (index % 20 === 0) log.sync();
      log.prepareAhead();
    }
    log.append([commandEntry(90, 2, "new")]);
    const heard = await new Promise((done) => log.syncInBackground((...result) => done(result)));
    expect(heard).toEqual([null, 90, 2]);
    log.append([commandEntry(91, 2, "x".repeat(100_000))]);
    expect(await new Promise((done) => log.syncInBackground(done))).toBeNull();
    const text = textOf(log);
    log.close();
    const reopened = Log.open(options);
    expect(textOf(reopened.log)).toEqual(text);
    expect(reopened.recovery.cuts).toEqual([]);
    expect(bodyText(reopened.log, 90)).toBe("new");
    reopened.log.close();
  });

  test("lets go of the pages of full segments, which read as before", () => {
    const options = logOptions(disk, { directory: freshPath(), segmentSizeBytes: 1024 * 1024 });
    Log.create(options);
    const { log } = Log.open(options);
    const residentKb = () =>
      [...readFileSync("/proc/self/smaps", "latin1").matchAll(/ (\/.*)\n(?:.*\n)*?Rss: +(\d+)/g)]
        .filter(([, path]) => path.startsWith(options.directory))
        .reduce((sum, [, , kb]) => sum + Number(kb), 0);
    for (let index = 1; index <= 45; index++)
      log.append([commandEntry(index, 1, `${index}`.padEnd(100_000))]);
    const text = textOf(log);
    for (let round = 0; round < 2; round++) {
      expect(residentKb()).toBeGreaterThan(4000);
      for (let segment = 0; segment < 5; segment++) log.releaseMemory();
      expect(residentKb()).toBeLessThanOrEqual(1024);
      expect(textOf(log)).toEqual(text);
    }
    log.close();
  });

  test("reads nothing from the disk to append, though the zeros of its segment are not in memory", () => {
    const options = logOptions(disk, { directory: freshPath(), segmentSizeBytes: 1024 * 1024 });
    Log.create(options);
    const { log } = Log.open(options);
    const append = (count) => {
      for (let left = count; left > 0; left--)
        log.append([commandEntry(log.lastIndex + 1, 1, "x".repeat(left % 7 === 0 ? 9000 : 900))]);
    };
    const readBytes = () =>
      Number(/^read_bytes: (\d+)/m.exec(readFileSync("/proc/thread-self/io", "latin1"))[1]);
    // The program's own code may have to be read.
    append(100);
    const before = readBytes();
    append(300);
    // A page for each of them otherwise.
    expect(readBytes() - before).toBeLessThan(30 * 4096);
    log.close();
  });
});

test("DataDirectory works on the real disk", () => {
  const options = { disk, path: join(freshPath(), "deep/er"), segmentSizeBytes: 8192 };
  const address = { host: "127.0.0.1", port: 1 };
  const directory = DataDirectory.open(options);
  const { hardState, log } = directory.create({ clusterId: "c", nodeId: 5, founder: null, address });
  hardState.save({ currentTerm: 1, votedFor: 5 });
  log.append([commandEntry(1, 1, "a")]);
  expect(() => DataDirectory.open(options)).toThrow(`in use by process ${process.pid}`);
  directory.close();
  const again = DataDirectory.open(options);
  expect(again.files?.log.lastIndex).toBe(1);
  again.archive();
  expect(disk.list(options.path)).toEqual(["LOCK", "former-member", "removed-5"]);
  again.close();
});

test("deleteFolder() leaves the targets of symbolic links alone", async () => {
  const path = mkdtempSync(join(root, "links-"));
  for (const folder of ["removed-5/log", "tier"]) {
    disk.makeDirectory(join(path, folder));
    writeFileSync(join(path, folder, "file"), "bytes");
  }
  symlinkSync(join(path, "tier"), join(path, "removed-5/tier"));
  symlinkSync(join(path, "tier/file"), join(path, "removed-5/users"));
  const deletion = deleteFolder(disk, path, "removed-5");
  await until("the deletion", () => deletion.next().done === true);
  expect([disk.list(path), readFileSync(join(path, "tier/file"), "utf8")]).toEqual([["tier"], "bytes"]);
});
