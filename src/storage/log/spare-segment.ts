// The next segment, made ahead of need: writing 64 MiB of zeros takes about 0.1 s, too long for a write that waits. It is
// filled in slices while the node has nothing better to do; if it is needed earlier, the rest is written at once, or only
// taken when that is much: for an entry of 512 MB a node would stand still for seconds. Until it has the name of a segment
// (segment-naming.ts) it holds nothing that counts as durable, so one found at a start is thrown away.

import type { Disk, DiskError, DiskFile, SyncEnded } from "../disk/disk.ts";
import { zeros } from "../disk/zeros.ts";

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
  /** Who waits for the sync under way to end; null while there is none. */
  #waiting: SyncEnded[] | null = null;
  /** The system tells of a failure once; every later sync fails with it here. */
  #failure: DiskError | null = null;
  #isClosed = false;

  constructor(file: DiskFile) {
    this.file = file;
  }

  get isSyncing(): boolean {
    return this.#waiting !== null;
  }

  /** As the file's own, but after the one that is under way. Should the file be closed by then, `done` hears only of that one. */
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

  /** `failed` hears of a background sync that failed: then nothing on this disk can be trusted any more. */
  constructor(disk: Disk, directory: string, failed: (error: DiskError) => void) {
    this.#disk = disk;
    this.#path = `${directory}/${spareName}`;
    this.#failed = failed;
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

  /** Makes the spare at least `sizeBytes` large, here and now. Throws DiskError (`ENOSPC`) and keeps what there is. */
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

  close(): void {
    this.#spare?.close();
    this.#spare = null;
  }

  #fill(sizeBytes: number): SpareFile {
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
