// A disk with two images of everything: *live*, what the process sees, and *durable*, what a power cut leaves for sure.
// Fault model: of the writes that were not synced, a cut keeps any subset, in pieces of one sector, in any order; of the
// directory operations that were not synced, any subset. A sector is written whole or not at all, unless the test says otherwise. A failed sync marks
// the pages clean: they stay visible, never reach the disk, and the next sync succeeds (what ext4, XFS and Btrfs do). The
// failure is told once to each open file description, whichever of them it was that wrote the pages back: as in the real
// disk, background syncs have one of their own.

import { dirname } from "node:path";
import { assert } from "../../src/base/assert.ts";
import type { Random } from "../../src/base/random.ts";
import {
  type Disk,
  DiskError,
  type DiskFile,
  type DiskLock,
  failureOf,
  type SyncEnded,
} from "../../src/storage/disk/disk.ts";
import {
  DirectoryNode,
  eachFile,
  extended,
  FileNode,
  find,
  findDurable,
  onlyExtends,
  partsOf,
  type PendingWrite,
  sectorBytes,
  settleTree,
  store,
  type TreeNode,
  zeros,
} from "./memory-tree.ts";

/** Thrown by the operation during which the power goes, and by every one after it until `crash`. */
export class PowerCut extends Error {
  override readonly name = "PowerCut";
}

/** Runs `action`; false when the power went in the middle of it. */
export function powerLasts(action: () => void): boolean {
  try {
    action();
    return true;
  } catch (error) {
    if (!(error instanceof PowerCut)) throw error;
    return false;
  }
}

/** An open file description: how many of the file's failures it has been told of. */
interface Description {
  told: number;
}

export class MemoryDisk implements Disk {
  /** Bytes that files may still grow by before `ENOSPC`. What is deleted does not add to them: another process takes that at once. */
  freeBytes = Number.MAX_SAFE_INTEGER;
  /** The size of the volume: files get `ENOSPC` beyond it too, and space that they free can be used again. */
  capacityBytes = Infinity;
  /** Operations that change something, so far. */
  operations = 0;
  /** Files opened and not closed since the last crash. */
  openFiles = 0;
  /** Hears of every write, and of every sync for which the process waits. */
  watch: ((operation: "write" | "sync", path: string, bytes: Uint8Array | null) => void) | null = null;
  /** Hears of every read of an open file for which the process waits. */
  watchReads: ((path: string) => void) | null = null;
  /** Whether a power cut may leave of a sector only what comes first in it, as some flash does. */
  tearsSectors = false;
  /** Whether the next `readCached` finds its bytes. */
  isCached = (): boolean => false;
  #powerCutAt = Number.MAX_SAFE_INTEGER;
  #epoch = 0;
  #nextSyncError: { readonly code: string; readonly after: number } | null = null;
  #nextWriteError: { readonly code: string; readonly keptBytes: number; readonly after: number } | null =
    null;
  #unreadable: { readonly file: TreeNode | null; readonly offset: number; readonly code: string } | null =
    null;
  #root = new DirectoryNode();
  /** The files of the open handles, which take space also without a name. */
  readonly #opened = new Map<Description, FileNode>();
  readonly #schedule: (complete: () => void, syncedPath?: string) => void;
  #waiting: (() => void)[] = [];
  readonly #writingBack = new Set<() => void>();

  /** `schedule` decides when a background sync completes; without it, `completeSyncs` does. */
  constructor(schedule?: (complete: () => void, syncedPath?: string) => void) {
    this.#schedule = schedule ?? ((complete) => void this.#waiting.push(complete));
  }

  // ── What a test may do to it ──────────────────────────────────────────────────────────────────────────────────────

  /** Another disk with all that is on this one, synced or not; nobody has a file of it open. */
  copy(copy = new MemoryDisk()): MemoryDisk {
    copy.#root = this.#root.copy(new Map());
    copy.freeBytes = this.freeBytes;
    copy.capacityBytes = this.capacityBytes;
    return copy;
  }

  /** Lets the power go during the operation that is `count` from now (1: the next one). */
  cutPowerAfter(count: number): void {
    this.#powerCutAt = this.operations + count;
  }

  /** The power is back: keeps what was durable and a random part of the rest. All handles are dead. */
  crash(random: Random): void {
    const chance = [0, 50, 90, 100][random.below(4)] as number;
    const kept = (length: number): number => {
      if (random.below(100) >= chance) return 0;
      return this.tearsSectors && random.below(4) === 0 ? random.below(length) : length;
    };
    settleTree(this.#root, kept);
    this.killProcess();
    this.#powerCutAt = Number.MAX_SAFE_INTEGER;
  }

  /** The process died and the machine did not: everything written stays visible. All handles are dead. */
  killProcess(): void {
    this.#epoch++;
    this.openFiles = 0;
    this.#opened.clear();
    this.#waiting = [];
    this.#writingBack.clear();
    eachFile(this.#root, (file) => {
      file.mappings = 0;
      file.locked = false;
    });
  }

  /** Lets the kernel end the background syncs under way; the process has yet to hear of it. */
  writeBackSyncs(): void {
    for (const writeBack of this.#writingBack) writeBack();
  }

  /** Lets the kernel write a file's dirty pages to the disk, as it does by itself after a while. */
  writeBack(path: string): void {
    const file = this.#file(path);
    for (const { bytes, offset } of file.pending) store(file, bytes, offset);
    file.pending = [];
  }

  /** Also those that begin when one has ended. */
  completeAllSyncs(): void {
    while (this.#waiting.length > 0) this.completeSyncs();
  }

  completeSyncs(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const complete of waiting) complete();
  }

  /** The next sync of a file fails, or the one `after` so many others. */
  failNextSync(code = "EIO", after = 0): void {
    this.#nextSyncError = { code, after };
  }

  /** The next write, or the one `after` so many others, stores only its first `keptBytes`. */
  failNextWrite(code: string, keptBytes: number, after = 0): void {
    this.#nextWriteError = { code, keptBytes, after };
  }

  /** Ends what was to fail or to run out; what is damaged stays so, and so does the capacity. */
  mend(): void {
    this.#nextSyncError = null;
    this.#nextWriteError = null;
    this.freeBytes = Number.MAX_SAFE_INTEGER;
    this.#powerCutAt = Number.MAX_SAFE_INTEGER;
  }

  /** Reading over this place fails, wherever the file is moved. */
  makeUnreadable(path: string, offset: number, code = "EIO"): void {
    this.#unreadable = { file: find(this.#root, path), offset, code };
  }

  /** What a process sees in a file; not to be changed. Empty when there is none. */
  contents(path: string): Uint8Array {
    const file = find(this.#root, path);
    return file instanceof FileNode ? file.live : new Uint8Array(0);
  }

  /** All files below `directory`, by their paths from there on; not to be changed. */
  files(directory: string): Map<string, Uint8Array> {
    const found = new Map<string, Uint8Array>();
    for (const [name, node] of this.#directory(directory).live) {
      if (node instanceof FileNode) found.set(name, node.live);
      else
        for (const [inner, bytes] of this.files(`${directory}/${name}`)) found.set(`${name}/${inner}`, bytes);
    }
    return found;
  }

  sizeOf(path: string): number {
    return this.contents(path).length;
  }

  /** Changes a byte behind everybody's back, in both images. */
  damage(path: string, offset: number, xor: number): void {
    const file = this.#file(path);
    file.live[offset] = (file.live[offset] as number) ^ xor;
    if (offset < file.durable.length) file.durable[offset] = (file.durable[offset] as number) ^ xor;
  }

  /** Replaces a file's content, durably. */
  replace(path: string, bytes: Uint8Array): void {
    const file = this.#file(path);
    file.live = new Uint8Array(bytes);
    file.durable = new Uint8Array(bytes);
    file.pending = [];
  }

  // ── What a test may look at ───────────────────────────────────────────────────────────────────────────────────────

  /** The space that all files take. O(files). */
  get usedBytes(): number {
    const files = new Set(this.#opened.values());
    eachFile(this.#root, (file) => files.add(file));
    return files.values().reduce((sum, file) => sum + file.usedBytes, 0);
  }

  /** What a power cut now would leave of the file at `path` for sure, as a view; null when not even its name. */
  durable(path: string): Uint8Array | null {
    const node = findDurable(this.#root, path);
    return node instanceof FileNode ? node.durable : null;
  }

  /** The names in the directory at `path` that a power cut now would leave for sure. */
  durableNames(path: string): string[] {
    const node = findDurable(this.#root, path);
    return node instanceof DirectoryNode ? [...node.durable.keys()] : [];
  }

  // ── Disk ──────────────────────────────────────────────────────────────────────────────────────────────────────────

  makeDirectory(path: string): void {
    this.#begin();
    if (find(this.#root, path) instanceof FileNode) throw new DiskError("make the directory", path, "EEXIST");
    const parents: DirectoryNode[] = [];
    let directory = this.#root;
    for (const name of partsOf(path)) {
      let next = directory.live.get(name);
      if (next === undefined) {
        next = new DirectoryNode();
        directory.change([name, next]);
        this.#step();
      }
      assert(next instanceof DirectoryNode, `${path} to be a directory`);
      parents.push(directory);
      directory = next;
    }
    for (const parent of parents.reverse()) {
      if (parent.pending.length === 0) continue;
      this.#step();
      parent.settle();
    }
  }

  list(path: string): string[] {
    return find(this.#root, path) === null ? [] : [...this.#directory(path).live.keys()].sort();
  }

  read(path: string): Uint8Array | null {
    const file = find(this.#root, path);
    if (file === null) return null;
    if (this.#unreadable?.file === file) throw new DiskError("read", path, this.#unreadable.code);
    return this.#file(path).live.slice();
  }

  open(path: string): DiskFile {
    return this.#handle(path, this.#file(path));
  }

  create(path: string, sizeBytes: number): DiskFile {
    this.#begin();
    const { directory, name } = this.#parent(path);
    const file = new FileNode();
    directory.change([name, file]);
    this.#step();
    const handle = this.#handle(path, file);
    if (sizeBytes === 0) return handle;
    try {
      handle.write(zeros(sizeBytes), 0);
    } catch (error) {
      if (error instanceof DiskError) {
        handle.close();
        this.remove(path);
      }
      throw error;
    }
    return handle;
  }

  rename(from: string, to: string): void {
    this.#begin();
    const source = this.#parent(from);
    const target = this.#parent(to);
    assert(source.directory === target.directory, "a rename within one directory");
    const node = source.directory.live.get(source.name);
    if (node === undefined) throw new DiskError("rename", from, "ENOENT");
    source.directory.change([source.name, null], [target.name, node]);
    this.#step();
  }

  remove(path: string): void {
    this.#begin();
    if (find(this.#root, dirname(path)) === null) return;
    const { directory, name } = this.#parent(path);
    directory.change([name, null]);
    this.#step();
  }

  syncDirectory(path: string): void {
    this.#step();
    this.watch?.("sync", path, null);
    this.#directory(path).settle();
  }

  syncDirectoryInBackground(path: string, done: SyncEnded): void {
    const epoch = this.#epoch;
    const directory = find(this.#root, path) === null ? null : this.#directory(path);
    const started = directory?.pending.slice() ?? [];
    this.#schedule(() => {
      if (epoch !== this.#epoch) return;
      this.#step();
      directory?.settle(started);
      done(directory === null ? new DiskError("sync the directory", path, "ENOENT") : null);
    });
  }

  lock(path: string): DiskLock | null {
    if (find(this.#root, path) === null) this.create(path, 0).close();
    const file = find(this.#root, path);
    assert(file instanceof FileNode, `${path} to be a file`);
    if (file.locked) return null;
    file.locked = true;
    file.live = new TextEncoder().encode("1\n");
    return { release: () => void (file.locked = false) };
  }

  freeBytesAt(): number {
    const { capacityBytes, freeBytes } = this;
    if (capacityBytes === Infinity) return freeBytes;
    return Math.max(0, Math.min(freeBytes, capacityBytes - this.usedBytes));
  }

  allocatedBytes(path: string): number {
    const file = find(this.#root, path);
    return file instanceof FileNode ? file.usedBytes : 0;
  }

  allocate(path: string, sizeBytes: number): void {
    this.#begin();
    const { directory, name } = this.#parent(path);
    if (!directory.live.has(name)) directory.change([name, new FileNode()]);
    const file = this.#file(path);
    this.#take(path, sizeBytes - file.allocatedBytes);
    file.allocatedBytes = sizeBytes;
  }

  // ── Inside ────────────────────────────────────────────────────────────────────────────────────────────────────────

  #handle(openedPath: string, file: FileNode): DiskFile {
    let path = openedPath;
    const epoch = this.#epoch;
    const disk = this;
    const foreground: Description = { told: file.failures.length };
    const background: Description = { told: file.failures.length };
    let syncing = false;
    /** Background syncs have opened the file once more. */
    let isOpenTwice = false;
    let isMapped = false;
    let closed = false;
    this.openFiles++;
    this.#opened.set(foreground, file);
    const check = () => {
      assert(epoch === disk.#epoch, `${path} not to be used after a crash`);
    };
    const checkOpen = () => {
      check();
      assert(!closed, "an open file");
    };
    return {
      get path() {
        return path;
      },
      get sizeBytes() {
        return Math.max(0, file.live.length - file.dwindledBytes);
      },
      read: (into, offset) => {
        checkOpen();
        disk.watchReads?.(path);
        return disk.#read(path, file, into, offset);
      },
      readCached: (into, at) => disk.isCached() && !failureOf(() => disk.#read(path, file, into, at)),
      readInBackground: (into, offset, done) => {
        checkOpen();
        let count = 0;
        failureOf(() => (count = disk.#read(path, file, into, offset)));
        disk.#schedule(() => epoch === disk.#epoch && done(count));
      },
      write: (bytes, offset) => {
        checkOpen();
        disk.#write(path, file, bytes, offset);
      },
      writeInBackground: (bytes, offset, done) => {
        checkOpen();
        disk.#schedule(() => {
          if (epoch === disk.#epoch) done(failureOf(() => disk.#write(path, file, bytes, offset)));
        });
      },
      append: (bytes, offset) => {
        checkOpen();
        const behind = file.live.subarray(offset + bytes.length, offset + bytes.length + sectorBytes);
        assert(!behind.some((byte) => byte !== 0), "zeros behind what is appended");
        disk.#write(path, file, bytes, offset);
      },
      uncache: checkOpen,
      releaseViews: checkOpen,
      grow: (sizeBytes) => {
        checkOpen();
        const from = file.live.length;
        assert(!isMapped && sizeBytes >= from, "a file that is not mapped grows");
        if (sizeBytes > from) disk.#write(path, file, zeros(sizeBytes - from), from);
      },
      sync: () => {
        check();
        if (closed) throw new DiskError("sync", path, "EBADF");
        disk.#step();
        disk.watch?.("sync", path, null);
        disk.#sync(path, file, file.pending, foreground);
        isOpenTwice = false;
      },
      syncInBackground: (done, isLast = false) => {
        check();
        assert(!syncing && !closed, "one background sync at a time, on an open file");
        syncing = true;
        const failure = isOpenTwice ? null : disk.#problemOfName(path, file);
        isOpenTwice = failure === null && !isLast;
        const started = file.pending.slice();
        let outcome: { readonly error: DiskError | null } | null = null;
        const writeBack = (): void => {
          if (!disk.#writingBack.delete(writeBack)) return;
          try {
            disk.#sync(path, file, started, background);
            outcome = { error: null };
          } catch (failure) {
            assert(failure instanceof DiskError, "a sync to fail with DiskError only");
            outcome = { error: failure };
          }
        };
        if (failure === null) disk.#writingBack.add(writeBack);
        disk.#schedule(() => {
          if (epoch !== disk.#epoch) return;
          syncing = false;
          writeBack();
          done(failure ?? outcome?.error ?? null);
        }, path);
      },
      rename: (to) => {
        disk.rename(path, to);
        path = to;
      },
      isNamed: () => disk.#problemOfName(path, file) === null,
      map: () => {
        checkOpen();
        const problem = disk.#problemOfName(path, file);
        if (problem !== null) throw problem;
        if (!isMapped) file.mappings++;
        isMapped = true;
        return file.live;
      },
      free: (offset, sizeBytes) => {
        checkOpen();
        for (const image of [file.live, file.durable]) image.fill(0, offset, offset + sizeBytes);
        file.pending = [];
      },
      dwindle: (sizeBytes) => {
        checkOpen();
        if (file.dwindledBytes === 0) for (const image of [file.live, file.durable]) image.fill(0);
        file.pending = [];
        file.dwindledBytes += sizeBytes;
        return file.dwindledBytes < file.live.length;
      },
      close: () => {
        if (closed || epoch !== disk.#epoch) return;
        closed = true;
        disk.openFiles--;
        disk.#opened.delete(foreground);
        if (isMapped) file.mappings--;
      },
    };
  }

  #read(path: string, file: FileNode, into: Uint8Array, offset: number): number {
    const bad = this.#unreadable;
    if (bad?.file === file && bad.offset >= offset && bad.offset < offset + into.length) {
      throw new DiskError("read", path, bad.code);
    }
    const part = file.live.subarray(offset, offset + into.length);
    into.set(part);
    return part.length;
  }

  #write(path: string, file: FileNode, bytes: Uint8Array, offset: number): void {
    this.#begin();
    const isImplied = onlyExtends(file.live, bytes, offset);
    const growth = offset + bytes.length - file.live.length;
    if (growth > 0) {
      assert(file.mappings === 0, "a mapped file does not grow");
      this.#take(path, growth);
      file.live = extended(file.live, offset + bytes.length);
    }
    const failure = this.#takeWriteError();
    const kept = failure === null ? bytes : bytes.subarray(0, failure.keptBytes);
    // A copy even if `bytes` is a Buffer, whose `slice` is none.
    const stored = isImplied ? kept : new Uint8Array(kept);
    if (!isImplied) file.live.set(stored, offset);
    file.pending.push({ offset, bytes: stored });
    this.watch?.("write", path, stored);
    this.#step();
    if (failure !== null) throw new DiskError("write", path, failure.code);
  }

  #take(path: string, bytes: number): void {
    if (bytes <= 0) return;
    if (bytes > this.freeBytesAt()) throw new DiskError("write", path, "ENOSPC");
    this.freeBytes -= bytes;
  }

  #sync(path: string, file: FileNode, writes: readonly PendingWrite[], description: Description): void {
    const failure = this.#takeSyncError();
    for (const write of writes) {
      // Another sync may have been faster.
      if (failure === null && file.pending.includes(write)) store(file, write.bytes, write.offset);
    }
    file.pending = file.pending.filter((write) => !writes.includes(write));
    if (failure !== null) file.failures.push(failure);
    const untold = file.failures[description.told];
    description.told = file.failures.length;
    if (untold !== undefined) throw new DiskError("sync", path, untold);
  }

  #takeWriteError(): { readonly code: string; readonly keptBytes: number } | null {
    const next = this.#nextWriteError;
    if (next === null) return null;
    this.#nextWriteError = next.after > 0 ? { ...next, after: next.after - 1 } : null;
    return next.after > 0 ? null : next;
  }

  #takeSyncError(): string | null {
    const next = this.#nextSyncError;
    if (next === null) return null;
    this.#nextSyncError = next.after > 0 ? { ...next, after: next.after - 1 } : null;
    return next.after > 0 ? null : next.code;
  }

  /** What the process still tries on its way out, once the power has gone, changes nothing. */
  #begin(): void {
    if (this.operations >= this.#powerCutAt) throw new PowerCut("the power has gone");
  }

  #step(): void {
    this.operations++;
    if (this.operations >= this.#powerCutAt) throw new PowerCut("the power went");
  }

  #file(path: string): FileNode {
    const file = find(this.#root, path);
    if (file instanceof FileNode) return file;
    throw new DiskError("open", path, file === null ? "ENOENT" : "EISDIR");
  }

  #directory(path: string): DirectoryNode {
    const directory = find(this.#root, path);
    if (directory instanceof DirectoryNode) return directory;
    throw new DiskError("find", path, directory === null ? "ENOENT" : "ENOTDIR");
  }

  /** Why `file`, opened as `path`, cannot be opened or mapped by that name any more; null when it can. */
  #problemOfName(path: string, file: FileNode): DiskError | null {
    const found = find(this.#root, path);
    return found === file ? null : new DiskError("open", path, found === null ? "ENOENT" : "ESTALE");
  }

  #parent(path: string): { directory: DirectoryNode; name: string } {
    const parts = partsOf(path);
    const name = parts.at(-1);
    assert(name !== undefined, "a path below the root");
    return { directory: this.#directory(parts.slice(0, -1).join("/")), name };
  }
}
