// The files of a node's tiers, and what the tiers count together. A file has a number for its name, and is a segment or the manifest of a
// checkpoint (manifest.ts). It is removed when it has no user, and no checkpoint that a start may find names it.

import type { Clock } from "../../base/clock.ts";
import { type Disk, DiskError, type DiskFile, failureOf } from "../disk/disk.ts";
import type { DiskReserve } from "../disk/disk-reserve.ts";
import { RemovedFiles } from "../disk/removed-files.ts";

/** What has gone wrong with a file. */
export interface TierFailure {
  readonly error: DiskError;
  /** The process must end in the call. Otherwise one page is corrupt, and reading it throws. */
  readonly isFatal: boolean;
}

export interface TierDirectoryOptions {
  readonly clock: Pick<Clock, "after" | "monotonicMs">;
  readonly disk: Disk;
  readonly path: string;
  /** For a directory that has other files too: each file gets this prefix, and loses its name at once, so none outlives the process. */
  readonly temporaryPrefix?: string;
  /** The manifest of the checkpoint in force, if there is one. */
  readonly manifest?: number | undefined;
  /** Gets the space of deleted files first. */
  readonly reserve?: DiskReserve;
  /** The dead bytes that the disk has space for; null while it has none to move pages to. No limit without it. */
  readonly deadBytesMax?: () => number | null;
  /** The rest of the disk is needed for the log, so no new pages are added. */
  readonly lacksSpace?: () => boolean;
  readonly failed: (failure: TierFailure) => void;
}

interface KnownFile {
  /** Null while it is not open, or does not exist. */
  file: DiskFile | null;
  userCount: number;
  /** The file was deleted from outside. It can still be read if it is open. */
  isMissing?: true;
}

/** Faster than a busy tier writes. */
const freedBytesPerStep = 4 * 1024 * 1024;

/** Since the start, or since CONFIG RESETSTAT. */
export class TierCounters {
  /** Of values for commands, and their time from the request to the result. */
  reads = 0;
  readMs = 0;
  /** Those of them during which the node could do nothing else. */
  blockingReads = 0;
  /** Of values for snapshots, indexes, migrations and the like. */
  scanReads = 0;
  writtenBytes = 0;
  scrubbedBytes = 0;
}

/** Without a `manifest` or a `temporaryPrefix`, the directory is emptied at first. */
export class TierDirectory {
  readonly options: TierDirectoryOptions;
  counters = new TierCounters();
  /** By the number of a segment: how often any reader of its file has found a page corrupt. */
  readonly suspects = new Map<number, number>();
  readonly #known = new Map<number, KnownFile>();
  /** By the number of a manifest: its files, itself included. */
  readonly #named = new Map<number, ReadonlySet<number>>();
  readonly #removed: RemovedFiles;
  #lastNumber = 0;
  #isFreeing = false;

  /** Throws DiskError. */
  constructor(options: TierDirectoryOptions) {
    const { disk, manifest, path, temporaryPrefix } = options;
    this.options = options;
    this.#removed = new RemovedFiles(options.reserve);
    if (manifest !== undefined) this.#keepAllFor(manifest);
    else if (temporaryPrefix === undefined) failureOf(() => disk.list(path).length > 0 && disk.remove(path));
  }

  /** Until the manifest has been read, it may name any file. */
  #keepAllFor(manifest: number): void {
    const { disk, path } = this.options;
    const numbers = new Set([manifest, ...disk.list(path).map(Number).filter(Number.isSafeInteger)]);
    for (const number of numbers) this.#known.set(number, { file: null, userCount: 0 });
    this.#named.set(manifest, numbers);
    this.#lastNumber = numbers.values().reduce((highest, number) => Math.max(highest, number));
  }

  /** The size of the segments that only checkpoints still need. */
  get retainedBytes(): number {
    let bytes = 0;
    for (const [number, { file, userCount }] of this.#known)
      if (userCount === 0 && !this.#named.has(number)) bytes += file?.sizeBytes ?? 0;
    return bytes;
  }

  /** The space of deleted files that is not free yet. */
  get removedBytes(): number {
    return this.#removed.sizeBytes;
  }

  pathOf(number: number): string {
    return `${this.options.path}/${this.options.temporaryPrefix ?? ""}${number}`;
  }

  /** The number for a file that does not exist yet. It has one user. */
  newNumber(): number {
    this.#known.set(++this.#lastNumber, { file: null, userCount: 1 });
    return this.#lastNumber;
  }

  /** Creates the file, which stays open as long as it is kept. Throws DiskError. */
  create(number: number): DiskFile {
    const { disk, path, temporaryPrefix } = this.options;
    const name = this.pathOf(number);
    let file: DiskFile;
    try {
      file = disk.create(name, 0);
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== "ENOENT") throw error;
      disk.makeDirectory(path);
      file = disk.create(name, 0);
    }
    this.#known.get(number)!.file = file;
    if (temporaryPrefix !== undefined) disk.remove(name);
    return file;
  }

  /** As `create`, for a file that exists and is kept. */
  open(number: number): DiskFile {
    return (this.#known.get(number)!.file ??= this.options.disk.open(this.pathOf(number)));
  }

  retain(number: number): void {
    this.#known.getOrInsert(number, { file: null, userCount: 0 }).userCount++;
  }

  release(number: number): void {
    const known = this.#known.get(number);
    if (known !== undefined && --known.userCount === 0) this.#removeUnlessNeeded(number);
  }

  /** A start may find the checkpoint with this manifest from now on. `numbers` are all its files. */
  name(manifest: number, numbers: readonly number[]): void {
    this.#named.set(manifest, new Set(numbers));
    this.#removeUnneeded();
  }

  /** A start can find no other checkpoint any more; none at all without a `manifest`. */
  keepOnly(manifest: number | undefined): void {
    for (const other of this.#named.keys()) if (other !== manifest) this.#named.delete(other);
    this.#removeUnneeded();
  }

  /** What `name` was given for a checkpoint that is still kept; null for any other. */
  filesOf(manifest: number): ReadonlySet<number> | null {
    return this.#named.get(manifest) ?? null;
  }

  suspect(number: number): void {
    this.suspects.set(number, (this.suspects.get(number) ?? 0) + 1);
  }

  isNamed(number: number): boolean {
    return this.#named.values().some((numbers) => numbers.has(number));
  }

  /** Looks for open or named files that have been deleted from outside. Returns the paths of those that are new. */
  findMissing(): string[] {
    const { disk, path } = this.options;
    const found: string[] = [];
    failureOf(() => {
      const names = new Set(disk.list(path).map(Number));
      for (const [number, known] of this.#known) {
        if (known.isMissing || names.has(number) || (known.file === null && !this.isNamed(number))) continue;
        known.isMissing = true;
        found.push(this.pathOf(number));
      }
    });
    return found;
  }

  /** As of the last `findMissing`. */
  isMissing(number: number): boolean {
    return this.#known.get(number)?.isMissing === true;
  }

  /** A start would fail. */
  get lacksNamedFile(): boolean {
    return this.#known.entries().some(([number, { isMissing }]) => isMissing && this.isNamed(number));
  }

  /** Closes all files. None is removed from now on. */
  close(): void {
    for (const { file } of this.#known.values()) file?.close();
    this.#known.clear();
    this.#removed.close();
  }

  #removeUnneeded(): void {
    for (const number of this.#known.keys()) this.#removeUnlessNeeded(number);
  }

  /** Its space is freed in the background. */
  #removeUnlessNeeded(number: number): void {
    const { file, userCount } = this.#known.get(number)!;
    if (userCount > 0 || this.isNamed(number)) return;
    this.#known.delete(number);
    this.suspects.delete(number);
    if (this.options.temporaryPrefix !== undefined) return file?.close();
    if (file !== null) this.#removed.add(file);
    failureOf(() => this.options.disk.remove(this.pathOf(number)));
    if (!this.#isFreeing) this.#free();
  }

  readonly #free = (): void => {
    this.#isFreeing = this.#removed.step(freedBytesPerStep);
    if (this.#isFreeing) this.options.clock.after(1, this.#free);
  };
}
