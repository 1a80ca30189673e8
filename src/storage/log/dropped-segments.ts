// Removes segments from the start of a log, one after the other, and frees their space in the background (disk/removed-files.ts).

import type { DiskReserve } from "../disk/disk-reserve.ts";
import { type Disk, type DiskError, type DiskFile, failureOf, type SyncEnded } from "../disk/disk.ts";
import { RemovedFiles } from "../disk/removed-files.ts";
import type { Segment } from "./segment.ts";

export interface DroppedSegmentsOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** Gets the space of deleted segments first. */
  readonly reserve?: DiskReserve;
}

/** One for each log. */
export class DroppedSegments {
  readonly #options: DroppedSegmentsOptions;
  readonly #failed: (error: DiskError) => void;
  readonly #removed: RemovedFiles;
  /** Of the segments whose removal is being synced. */
  #syncingBytes = 0;
  #isClosed = false;

  constructor(options: DroppedSegmentsOptions, failed: (error: DiskError) => void) {
    this.#options = options;
    this.#failed = failed;
    this.#removed = new RemovedFiles(options.reserve);
  }

  /** The space that is not free yet. */
  get sizeBytes(): number {
    return this.#syncingBytes + this.#removed.sizeBytes;
  }

  /** Removes the segments that `next` gives: the first at once, the others in the background. `done` is not called after `close`. */
  dropAll(next: () => Segment | null, done: (freedBytes: number) => void, freedBytes: number = 0): void {
    const { directory, disk } = this.#options;
    const segment = next();
    if (segment === null) return done(freedBytes);
    const removed: SyncEnded = (error) => {
      this.#syncingBytes -= segment.sizeBytes;
      if (error !== null) this.#failed(error);
      // Its name may come back with a power cut, and then it must be whole.
      if (this.#isClosed || error !== null) segment.file.close();
      else this.#removed.add(segment.file);
      if (!this.#isClosed) this.dropAll(next, done, freedBytes + segment.sizeBytes);
    };
    this.#syncingBytes += segment.sizeBytes;
    const refusal = failureOf(() => disk.remove(segment.path));
    if (refusal !== null) return removed(refusal);
    // After each: of several removals a power cut could undo any, and leave a gap.
    disk.syncDirectoryInBackground(directory, removed);
  }

  /** Takes over a file that has durably lost its name. */
  add(file: DiskFile): void {
    this.#removed.add(file);
  }

  /** As `RemovedFiles.step`. */
  step(): boolean {
    return this.#removed.step();
  }

  close(): void {
    this.#isClosed = true;
    this.#removed.close();
  }
}
