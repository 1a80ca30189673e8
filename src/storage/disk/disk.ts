// The seam between storage and the machine: the little of a file system that the log needs. `system-disk.ts` is the
// real one; the simulator brings one that loses, tears and damages what was not synced.

/** The disk refused: what was attempted, on which path, and the system's own code (`ENOSPC`, `EIO`, …). */
export class DiskError extends Error {
  override readonly name = "DiskError";
  readonly attempt: string;
  readonly code: string;
  readonly path: string;

  constructor(attempt: string, path: string, code: string, cause?: unknown) {
    super(`cannot ${attempt} ${path}: ${code}`, { cause });
    this.attempt = attempt;
    this.code = code;
    this.path = path;
  }

  /** The system lacks something that it may have again, and nothing is damaged: space, quota, open files, memory. */
  get isShortage(): boolean {
    return shortages.has(this.code);
  }

  /** The volume is full, or this user's quota. */
  get lacksSpace(): boolean {
    return this.code === "ENOSPC" || this.code === "EDQUOT";
  }

  /** What could not be read may be in order: this user may not read it, or the system lacks something. */
  get leavesOpen(): boolean {
    return this.isShortage || this.code === "EACCES" || this.code === "EPERM";
  }
}

const shortages: ReadonlySet<string> = new Set(["ENOSPC", "EDQUOT", "EFBIG", "EMFILE", "ENFILE", "ENOMEM"]);

/** Runs `action`; what the system throws becomes a DiskError that says what was attempted. */
export function attempt<Result>(what: string, path: string, action: () => Result): Result {
  try {
    return action();
  } catch (error) {
    throw error instanceof DiskError ? error : new DiskError(what, path, codeOf(error), error);
  }
}

/** Runs `action`, for who has nobody to throw to; the DiskError that it throws, or null. */
export function failureOf(action: () => void): DiskError | null {
  try {
    action();
    return null;
  } catch (error) {
    if (error instanceof DiskError) return error;
    throw error;
  }
}

/** `missing` when the file or directory is not there. */
export function unlessMissing<Result>(missing: Result, action: () => Result): Result {
  try {
    return action();
  } catch (error) {
    if (codeOf(error) === "ENOENT") return missing;
    throw error;
  }
}

/** The system's code in what one of its calls threw. */
export function codeOf(error: unknown): string {
  if (error instanceof Error && "code" in error && typeof error.code === "string") return error.code;
  return "EUNKNOWN";
}

/** Hears, later, that a sync in the background has ended: with null, or with why it failed. */
export type SyncEnded = (error: DiskError | null) => void;

/** An open file. Once it is closed, it is used no more. */
export interface DiskFile {
  /** The name it was opened by or given with `rename`, by which `map` and background syncs must still find it. */
  readonly path: string;
  /** Grows when something is written past the end, which is allowed until `map` was called. */
  readonly sizeBytes: number;
  /** Fills `into` from `offset`; returns how many bytes there were. A bad sector is a DiskError here, not a signal. */
  read(into: Uint8Array, offset: number): number;
  /** Fills all of `into` if that needs no disk access. Otherwise false, and the system may have begun to read. */
  readCached(into: Uint8Array, offset: number): boolean;
  /** As `read`, without stopping the loop. `done` hears later of fewer bytes where something is wrong: `read` tells what. */
  readInBackground(into: Uint8Array, offset: number, done: (count: number) => void): void;
  /** Writes all of `bytes` at `offset`, to the page cache; the caller keeps the buffer. Throws DiskError. */
  write(bytes: Uint8Array, offset: number): void;
  /** The same without stopping the loop, for a file that is not mapped; `bytes` must not change until `done`. */
  writeInBackground(bytes: Uint8Array, offset: number, done: (error: DiskError | null) => void): void;
  /** As `write` within the file, where all behind the bytes is zeros: it need not be read from the disk first, if it is not in memory. */
  append(bytes: Uint8Array, offset: number): void;
  /** A part of the file is synced and will not be read soon: the system need not keep it in memory. */
  uncache(offset: number, sizeBytes: number): void;
  /**
   * Makes the file `sizeBytes` long, at least what it is; it reads as zeros where it is new, and has the space for what will
   * be written there. Takes no time, but a first sync of each part takes longer than where zeros were written. Throws DiskError.
   */
  grow(sizeBytes: number): void;
  /** Makes every write so far survive a power cut (fdatasync). A DiskError here is fatal: never retry. */
  sync(): void;
  /**
   * The same without stopping the loop. At most one may be under way. A failure reaches both this and a `sync` meanwhile: neither may take
   * the other's word that all is well. `isLast`: no other will follow soon, and nothing is kept open for one.
   */
  syncInBackground(done: SyncEnded, isLast?: boolean): void;
  /** As `Disk.rename`; the file goes by `to` from now on. */
  rename(to: string): void;
  /** False once `path` leads to no file or to another: somebody has deleted, moved or replaced it. One system call. */
  isNamed(): boolean;
  /** A view of the whole file that shows later writes too; read only. Valid until `close`. */
  map(): Uint8Array;
  /** What was read through views need not count as this process's memory any more; they show the same as before. */
  releaseViews(): void;
  /**
   * Gives the space under a part of the file back, which reads as zeros from then on, for everybody who has it open or
   * mapped. For a file that has lost its name for good. Where the system cannot do that, the space comes back with the last
   * close.
   */
  free(offset: number, sizeBytes: number): void;
  /**
   * Gives about so much of the space of a removed file back without stopping the loop, unless the last of it is still on its way; false when
   * nothing is left to do but `close`. Its views show zeros from the first call on, and nobody else may have it mapped. A file that has
   * another name, as in a copy by hard links, keeps its bytes there. With `isAtOnce`, the space is free on return.
   */
  dwindle(sizeBytes: number, isAtOnce?: boolean): boolean;
  /** Waits for a background sync under way by itself; its `done` is still called. */
  close(): void;
}

/** Held for the life of the process; the system frees it when the process dies. */
export interface DiskLock {
  release(): void;
}

export interface Disk {
  /** Makes `path` and its missing parents. It survives a power cut from then on, also if it was there already. */
  makeDirectory(path: string): void;
  /** Names in the directory `path`, sorted; empty when it does not exist. */
  list(path: string): string[];
  /** Whether `path` is a symbolic link. A disk without those leaves it out. */
  isLink?(path: string): boolean;
  /** The whole file, or null when there is none. */
  read(path: string): Uint8Array | null;
  /** Opens an existing file for reading and writing. */
  open(path: string): DiskFile;
  /**
   * Creates a file of `sizeBytes` written zeros (the blocks are allocated). One that had this name is unlinked, never
   * truncated: it may be mapped. Not synced.
   */
  create(path: string, sizeBytes: number): DiskFile;
  /** Renames a file or a directory within its directory, replacing a file of the new name. Not synced. */
  rename(from: string, to: string): void;
  /** Removes a file, or a directory with all that is in it; nothing when there is none. Not synced. */
  remove(path: string): void;
  /** Makes creations, renames and removals in the directory survive a power cut. */
  syncDirectory(path: string): void;
  /** The same for those so far, without stopping the loop. */
  syncDirectoryInBackground(path: string, done: SyncEnded): void;
  /** Takes an advisory lock and leaves the process id in the file; null when another process holds it. */
  lock(path: string): DiskLock | null;
  /** The free space of the volume for this process; Infinity when the system does not tell. */
  freeBytesAt(path: string): number;
  /** The space that the file takes on its volume; 0 when there is none, or the system does not tell. */
  allocatedBytes(path: string): number;
  /**
   * Makes a file, which need not exist, take `sizeBytes` without writing to it. It does not grow on a file system that cannot do that.
   * Not synced. Throws DiskError.
   */
  allocate(path: string, sizeBytes: number): void;
}

/** 256 kB of zeros, from which the free part of a segment is written. Not to be changed. */
export const zeros = Buffer.alloc(256 * 1024);
