// The real disk: Node's file calls, Bun's mmap, and flock (system-calls.ts). What must not be known here: what the files
// mean. Four facts of Linux this leans on: a shared mapping and pwrite see the same page cache, so a write shows in the
// mapping at once; a name can be unlinked while mapped, but shortening a mapped file kills the process on the next
// access; after a failed fdatasync the dirty pages count as clean, so trying again proves nothing; and that failure is
// told once to each open file description, so two syncs at once need one each (errseq_t in the kernel's documentation).

import {
  close,
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  ftruncate,
  ftruncateSync,
  mkdirSync,
  openSync,
  read,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  write,
  writeSync,
  writevSync,
} from "node:fs";
import { dirname, resolve } from "node:path";
import { assert } from "../../base/assert.ts";
import { orNull } from "../../base/or-null.ts";
import { platform } from "../../platform/platform.ts";
import { DescriptorReserve } from "./descriptor-reserve.ts";
import {
  attempt,
  codeOf,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskLock,
  type SyncEnded,
  unlessMissing,
  zeros,
} from "./disk.ts";
import { lockFile, readFully } from "./system-calls.ts";
import { allocate, allocatedBytes, freeBytesAt } from "./system-space.ts";

/** Files are private to the user who runs the server. */
const fileMode = 0o600;
const directoryMode = 0o700;

/** There is one limit for the whole process. */
const descriptors = new DescriptorReserve();

export class SystemDisk implements Disk {
  makeDirectory(path: string): void {
    const target = resolve(path);
    const first = attempt("make the directory", target, () =>
      mkdirSync(target, { recursive: true, mode: directoryMode }),
    );
    // From the target up each is a name in its parent. Those that were there may be as new: a process made them and was
    // killed before it synced. Where this one may not read the parent, or no directory can be synced, they are left alone.
    for (let each = target; each !== dirname(each); each = dirname(each)) {
      const isNew = first !== undefined && each.length >= first.length;
      if (isNew) this.syncDirectory(dirname(each));
      else unlessImpossible(() => this.syncDirectory(dirname(each)));
    }
  }

  list(path: string): string[] {
    return attempt("list", path, () =>
      unlessMissing([], () => descriptors.use(() => readdirSync(path).sort())),
    );
  }

  isLink(path: string): boolean {
    return orNull(() => lstatSync(path), Error)?.isSymbolicLink() === true;
  }

  read(path: string): Uint8Array | null {
    return attempt("read", path, () => unlessMissing(null, () => descriptors.use(() => readFileSync(path))));
  }

  open(path: string): DiskFile {
    return attempt("open", path, () => {
      const fd = descriptors.use(() => openSync(path, "r+"));
      return new SystemFile(path, fd, fstatSync(fd).size);
    });
  }

  create(path: string, sizeBytes: number): DiskFile {
    this.remove(path);
    const fd = attempt("create", path, () => descriptors.leaveAlone(() => openSync(path, "wx+", fileMode)));
    const file = new SystemFile(path, fd, 0);
    try {
      file.writeZeros(sizeBytes);
    } catch (error) {
      file.close();
      this.remove(path);
      throw error;
    }
    return file;
  }

  rename(from: string, to: string): void {
    attempt("rename", from, () => renameSync(from, to));
  }

  remove(path: string): void {
    // Held open, a file gives its space back with the close, which need not be waited for: 39 ms for 64 MB.
    const fd = openedIfPossible(path);
    attempt("remove", path, () => rmSync(path, { recursive: true, force: true }));
    if (fd !== null) close(fd, () => undefined);
  }

  syncDirectory(path: string): void {
    attempt("sync the directory", path, () => {
      const fd = descriptors.use(() => openSync(path, "r"));
      try {
        platform.syncAll(fd);
      } finally {
        closeSync(fd);
      }
    });
  }

  syncDirectoryInBackground(path: string, done: SyncEnded): void {
    const ended = (error: unknown): void =>
      done(error === null ? null : new DiskError("sync the directory", path, codeOf(error), error));
    try {
      const fd = descriptors.use(() => openSync(path, "r"));
      platform.syncAllInBackground(fd, (error) => close(fd, () => ended(error)));
    } catch (error) {
      queueMicrotask(() => ended(error));
    }
  }

  lock(path: string): DiskLock | null {
    return lockFile(path);
  }

  freeBytesAt(path: string): number {
    return freeBytesAt(path);
  }

  allocatedBytes(path: string): number {
    return allocatedBytes(path);
  }

  allocate(path: string, sizeBytes: number): void {
    attempt("allocate", path, () => {
      const fd = descriptors.use(() => openSync(path, constants.O_WRONLY | constants.O_CREAT, fileMode));
      try {
        allocate(fd, path, sizeBytes);
      } finally {
        closeSync(fd);
      }
    });
  }
}

class SystemFile implements DiskFile {
  path: string;
  readonly #fd: number;
  /**
   * For background syncs, opened with the first of them: an open file description that `sync` does not share. Closed by the
   * next `sync` or after the last of them, for a segment that is full is synced once more and then only read: there may be hundreds.
   */
  #backgroundFd: number | null = null;
  #keepsBackgroundFd = false;
  #sizeBytes: number;
  /** For the current path, once it was needed. */
  #nameCheck: (() => boolean) | null = null;
  /** What `map` has given, as long as it shows the file. */
  #views: Uint8Array[] = [];
  /** Reads, writes and truncations in the background. */
  #busyCount = 0;
  #syncing = false;
  #closing = false;

  constructor(path: string, fd: number, sizeBytes: number) {
    this.path = path;
    this.#fd = fd;
    this.#sizeBytes = sizeBytes;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The descriptor. Once it is closed, another file may be open by its number. */
  get #open(): number {
    assert(!this.#closing, "an open file");
    return this.#fd;
  }

  read(into: Uint8Array, offset: number): number {
    return readFully(this.#open, this.path, into, offset);
  }

  readCached(into: Uint8Array, offset: number): boolean {
    return platform.readCached(this.#open, into, offset);
  }

  readInBackground(into: Uint8Array, offset: number, done: (count: number) => void): void {
    const fd = this.#open;
    this.#busyCount++;
    read(fd, into, 0, into.length, offset, (error, count) => {
      this.#endBusy();
      done(error === null ? count : 0);
    });
  }

  write(bytes: Uint8Array, offset: number): void {
    const fd = this.#open;
    assert(
      this.#views.length === 0 || offset + bytes.length <= this.#sizeBytes,
      "a mapped file does not grow",
    );
    let written = 0;
    while (written < bytes.length) {
      let count: number;
      try {
        count = writeSync(fd, bytes, written, bytes.length - written, offset + written);
      } catch (error) {
        throw new DiskError("write", this.path, codeOf(error), error);
      }
      if (count === 0) throw new DiskError("write", this.path, "EIO");
      written += count;
    }
    if (offset + bytes.length > this.#sizeBytes) this.#sizeBytes = offset + bytes.length;
  }

  writeInBackground(bytes: Uint8Array, offset: number, done: (error: DiskError | null) => void): void {
    const fd = this.#open;
    this.#busyCount++;
    write(fd, bytes, 0, bytes.length, offset, (error, count) => {
      if (error === null) this.#sizeBytes = Math.max(this.#sizeBytes, offset + count);
      this.#endBusy();
      // Only a full disk takes a part.
      const code = error === null ? "ENOSPC" : codeOf(error);
      done(error === null && count === bytes.length ? null : new DiskError("write", this.path, code, error));
    });
  }

  append(bytes: Uint8Array, offset: number): void {
    const end = offset + bytes.length;
    const paddedEnd = Math.min(this.#sizeBytes, pageEndOf(end));
    // Who has written the beginning of a page has brought it into memory.
    if (paddedEnd <= end || paddedEnd === pageEndOf(offset)) return this.write(bytes, offset);
    const fd = this.#open;
    const padding = zeros.subarray(0, paddedEnd - end);
    const count = attempt("write", this.path, () => writevSync(fd, [bytes, padding], offset));
    if (count < bytes.length) this.write(bytes.subarray(count), offset + count);
  }

  uncache(offset: number, sizeBytes: number): void {
    // The system keeps what is mapped.
    this.releaseViews();
    platform.dropFromCache(this.#open, offset, sizeBytes);
  }

  grow(sizeBytes: number): void {
    const fd = this.#open;
    assert(this.#views.length === 0 && sizeBytes >= this.#sizeBytes, "a file that is not mapped grows");
    const from = this.#sizeBytes;
    if (sizeBytes === from) return;
    if (platform.takeBlocks(fd, from, sizeBytes - from)) this.#sizeBytes = sizeBytes;
    else this.writeZeros(sizeBytes);
  }

  /** Makes the file `sizeBytes` long with zeros that are written. Throws DiskError. */
  writeZeros(sizeBytes: number): void {
    for (let offset = this.#sizeBytes; offset < sizeBytes; offset += zeros.length)
      this.write(zeros.subarray(0, Math.min(zeros.length, sizeBytes - offset)), offset);
  }

  sync(): void {
    if (this.#closing) throw new DiskError("sync", this.path, "EBADF");
    try {
      platform.syncData(this.#fd);
    } catch (error) {
      throw new DiskError("sync", this.path, codeOf(error), error);
    }
    this.#letGoOfBackground();
  }

  syncInBackground(done: SyncEnded, isLast = false): void {
    assert(!this.#syncing && !this.#closing, "one background sync at a time, on an open file");
    this.#syncing = true;
    this.#keepsBackgroundFd = !isLast;
    const ended = (error: DiskError | null): void => {
      this.#syncing = false;
      if (!this.#keepsBackgroundFd) this.#letGoOfBackground();
      done(error);
    };
    try {
      this.#backgroundFd ??= openAgain(this.path, this.#fd);
      platform.syncDataInBackground(this.#backgroundFd, (error) =>
        ended(error === null ? null : new DiskError("sync", this.path, codeOf(error), error)),
      );
    } catch (error) {
      // No descriptor left: what is not synced is as good as a sync that failed.
      if (!(error instanceof DiskError)) throw error;
      queueMicrotask(() => ended(error));
    }
  }

  rename(to: string): void {
    attempt("rename", this.path, () => renameSync(this.path, to));
    this.path = to;
    this.#nameCheck = null;
  }

  isNamed(): boolean {
    return this.#closing || (this.#nameCheck ??= platform.nameCheckOf(this.#fd, this.path))();
  }

  map(): Uint8Array {
    const fd = this.#open;
    const bytes = attempt("map", this.path, () =>
      descriptors.use(() => Bun.mmap(this.path, { shared: true })),
    );
    // It is mapped by its name, which may be another's by now.
    const isThis = attempt("map", this.path, () => isSameFile(fstatSync(fd), statSync(this.path)));
    if (!isThis || bytes.length !== this.#sizeBytes) throw new DiskError("map", this.path, "ESTALE");
    this.#views.push(bytes);
    return bytes;
  }

  releaseViews(): void {
    for (const view of this.#views) platform.releaseBytes(view);
  }

  free(offset: number, sizeBytes: number): void {
    platform.freeBlocks(this.#open, offset, sizeBytes);
  }

  dwindle(sizeBytes: number, isAtOnce = false): boolean {
    const fd = this.#open;
    if (this.#busyCount > 0) return true;
    this.#views = this.#views.filter((view) => !platform.detachFromFile(view));
    if (this.#views.length > 0 || this.#sizeBytes === 0 || !isNameless(fd)) return false;
    this.#sizeBytes = Math.max(0, this.#sizeBytes - sizeBytes);
    // Should it fail, the space comes back with the close.
    if (isAtOnce) return orNull(() => ftruncateSync(fd, this.#sizeBytes), Error) !== null;
    this.#busyCount++;
    ftruncate(fd, this.#sizeBytes, () => this.#endBusy());
    return true;
  }

  #endBusy(): void {
    if (--this.#busyCount === 0 && this.#closing) close(this.#fd, () => undefined);
  }

  close(): void {
    if (this.#closing) return;
    this.#closing = true;
    // In the background: the last close of a file without a name gives its space back, which takes its time. And not while the file
    // is busy by its number, which the next one to be opened would get.
    if (this.#busyCount === 0) close(this.#fd, () => undefined);
    this.#letGoOfBackground();
  }

  #letGoOfBackground(): void {
    this.#keepsBackgroundFd = false;
    // The number may not be given to another file before the sync has ended.
    if (this.#syncing) return;
    const fd = this.#backgroundFd;
    this.#backgroundFd = null;
    if (fd !== null) attempt("close", this.path, () => closeSync(fd));
  }
}

/** The first page boundary at or after `offset`. */
function pageEndOf(offset: number): number {
  const pageBytes = platform.pageBytes();
  return Math.ceil(offset / pageBytes) * pageBytes;
}

/** Another open file description of the file that `fd` has open under `path`. Throws DiskError. */
function openAgain(path: string, fd: number): number {
  const again = attempt("open", path, () => descriptors.use(() => openSync(path, "r+")));
  if (isSameFile(fstatSync(fd), fstatSync(again))) return again;
  closeSync(again);
  throw new DiskError("open", path, "ESTALE");
}

function isSameFile(one: Stats, other: Stats): boolean {
  return one.ino === other.ino && one.dev === other.dev;
}

/** False too when the system does not tell. */
function isNameless(fd: number): boolean {
  try {
    return fstatSync(fd).nlink === 0;
  } catch {
    return false;
  }
}

function openedIfPossible(path: string): number | null {
  try {
    return openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  } catch (error) {
    if (error instanceof Error) return null;
    throw error;
  }
}

function unlessImpossible(action: () => void): void {
  try {
    action();
  } catch (error) {
    if (!["EACCES", "EPERM", "EINVAL", "ENOTSUP"].includes(codeOf(error))) throw error;
  }
}
