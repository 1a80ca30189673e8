// Where the tiers of one process create their files, and what they count together.

import type { Clock } from "../../base/clock.ts";
import { type Disk, DiskError, type DiskFile, failureOf } from "../disk/disk.ts";
import { RemovedFiles } from "../disk/removed-files.ts";

export interface TierDirectoryOptions {
  readonly clock: Pick<Clock, "after" | "monotonicMs">;
  readonly disk: Disk;
  readonly path: string;
  /** For a directory that has other files too: each file gets this prefix, and loses its name at once, so none outlives the process. */
  readonly temporaryPrefix?: string;
  /** A value cannot be read back. The process must end in this call: a command may be half applied. */
  readonly failed: (error: DiskError) => void;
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
}

/** A directory without a `temporaryPrefix` is emptied at first. */
export class TierDirectory {
  readonly options: TierDirectoryOptions;
  counters = new TierCounters();
  readonly #removed = new RemovedFiles();
  #fileCount = 0;
  #isFreeing = false;

  constructor(options: TierDirectoryOptions) {
    const { disk, path, temporaryPrefix } = options;
    this.options = options;
    if (temporaryPrefix === undefined) failureOf(() => disk.list(path).length > 0 && disk.remove(path));
  }

  /** Throws DiskError. */
  create(): DiskFile {
    const { disk, path, temporaryPrefix } = this.options;
    const name = `${path}/${temporaryPrefix ?? ""}${++this.#fileCount}`;
    let file: DiskFile;
    try {
      file = disk.create(name, 0);
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== "ENOENT") throw error;
      disk.makeDirectory(path);
      file = disk.create(name, 0);
    }
    if (temporaryPrefix !== undefined) disk.remove(name);
    return file;
  }

  /** Its space is freed in the background. */
  remove(file: DiskFile): void {
    if (this.options.temporaryPrefix !== undefined) return file.close();
    this.#removed.add(file);
    failureOf(() => this.options.disk.remove(file.path));
    if (!this.#isFreeing) this.#free();
  }

  close(): void {
    this.#removed.close();
  }

  readonly #free = (): void => {
    this.#isFreeing = this.#removed.step(freedBytesPerStep);
    if (this.#isFreeing) this.options.clock.after(1, this.#free);
  };
}
