// The next segment, prepared in advance: writing 64 MiB of zeros takes about 0.1 s, too long for a waiting write. It is filled in slices while
// the node is idle. If it is needed earlier, the rest is written at once, or only allocated if it is large: for an entry of 512 MB the node
// would stall for seconds. Until it has the name of a segment (segment-naming.ts) it holds nothing durable, so a spare that is found at
// startup is deleted.

import { type Disk, DiskError, type DiskFile, failureOf, type SyncEnded, zeros } from "../disk/disk.ts";

export const spareName: string = "spare";

/** A slice and its sync take about 2 ms, in which no client waits for this file. */
const sliceBytes = 1024 * 1024;
/** Zeros that may be written at once, which with their sync takes about 50 ms. */
const writtenAtOnceMax = 8 * 1024 * 1024;
/**
 * For records of this size the space is only allocated. Zeros save each later sync about 0.15 ms, and take 0.1 ms for a record of 128 kB
 * and 0.8 ms for one of 640 kB.
 */
const largeRecordBytes = 256 * 1024;

/** The file of a spare. */
export class SpareFile {
  readonly file: DiskFile;
  /** The callbacks that wait for the running sync; null while none runs. */
  #waiting: SyncEnded[] | null = null;
  /** The kernel reports a failed sync only once. Here every later sync fails with the same error. */
  #failure: DiskError | null = null;
  #isClosed = false;

  constructor(file: DiskFile) {
    this.file = file;
  }

  get isSyncing(): boolean {
    return this.#waiting !== null;
  }

  /** Syncs the file after the running sync has ended. If the file is closed by then, `done` gets the result of that earlier sync. */
  syncInBackground(done: SyncEnded): void {
    if (this.#waiting !== null) {
      this.#waiting.push((error) =>
        error !== null || this.#isClosed ? done(error) : this.syncInBackground(done),
      );
      return;
    }
    const waiting = [done];
    this.#waiting = waiting;
    this.file.syncInBackground((error) => {
      this.#waiting = null;
      this.#failure ??= error;
      for (const ended of waiting) ended(this.#failure);
    });
  }

  close(): void {
    this.#isClosed = true;
    this.file.close();
  }
}

/** Makes one spare after the other; see the file's header. */
export class SpareSegment {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #failed: (error: DiskError) => void;
  #spare: SpareFile | null = null;
  #filledBytes = 0;

  /** `failed` is called if a background sync fails: then nothing on this disk can be trusted any more. */
  constructor(disk: Disk, directory: string, failed: (error: DiskError) => void) {
    this.#disk = disk;
    this.#path = `${directory}/${spareName}`;
    this.#failed = failed;
  }

  /** The space that it takes. */
  get sizeBytes(): number {
    return this.#filledBytes;
  }

  /**
   * Does one slice of the work for a spare of `sizeBytes`, for records of about `recordBytes`; true while some is left. Throws DiskError
   * (`ENOSPC`).
   */
  prepare(sizeBytes: number, recordBytes = 0): boolean {
    if (this.#spare?.isSyncing === true) return true;
    if (this.#filledBytes >= sizeBytes) return false;
    const from = this.#filledBytes;
    const isAllocated = recordBytes >= largeRecordBytes && sizeBytes - from > writtenAtOnceMax;
    const spare = this.#fill(isAllocated ? sizeBytes : Math.min(from + sliceBytes, sizeBytes));
    spare.syncInBackground((error) => {
      if (error !== null) this.#failed(error);
      // It may have been taken, and hold records.
      else if (this.#spare === spare) spare.file.uncache(from, sliceBytes);
    });
    return true;
  }

  /** Makes the spare at least `sizeBytes` large, here and now. Throws DiskError (`ENOSPC`), and there is no spare then. */
  complete(sizeBytes: number): void {
    this.#fill(sizeBytes);
  }

  /** Hands over a file of at least `sizeBytes` zeros, which still has to be synced. It must have another name before the next is begun. */
  take(sizeBytes: number): SpareFile {
    const spare = this.#fill(sizeBytes);
    this.#spare = null;
    this.#filledBytes = 0;
    return spare;
  }

  /** Frees its space. If the name cannot be removed, the next spare replaces the file. */
  discard(): void {
    if (this.#spare !== null) failureOf(() => this.#disk.remove(this.#path));
    this.close();
  }

  close(): void {
    this.#spare?.close();
    this.#spare = null;
    this.#filledBytes = 0;
  }

  #fill(sizeBytes: number): SpareFile {
    try {
      return this.#extend(sizeBytes);
    } catch (error) {
      // It would keep the last space of the volume from a smaller segment, and from a snapshot.
      if (error instanceof DiskError && error.isShortage) this.discard();
      throw error;
    }
  }

  #extend(sizeBytes: number): SpareFile {
    this.#spare ??= new SpareFile(this.#disk.create(this.#path, 0));
    const { file } = this.#spare;
    if (sizeBytes - this.#filledBytes > writtenAtOnceMax) {
      file.grow(sizeBytes);
      this.#filledBytes = sizeBytes;
    }
    while (this.#filledBytes < sizeBytes) {
      const bytes = zeros.subarray(0, Math.min(zeros.length, sizeBytes - this.#filledBytes));
      file.write(bytes, this.#filledBytes);
      this.#filledBytes += bytes.length;
    }
    return this.#spare;
  }
}
