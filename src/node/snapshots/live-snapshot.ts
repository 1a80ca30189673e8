// Writes the state of a running node to a file, in steps between its other work. Commands continue meanwhile, and the file has the state at
// its start. A million keys take 0.3 s of CPU time, plus memory for the keys and pages that change meanwhile.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { SnapshotFormatError } from "../../keyspace/snapshots/snapshot-chunk.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import type { SnapshotSize, SnapshotWriter } from "../../storage/snapshots/snapshot-file.ts";
import { pageGrowth } from "../../values/pages/page.ts";
import { CorruptValueError } from "../../base/corrupt-value.ts";

/** A snapshot, or an RDB file. */
export type ChunkFile = Pick<SnapshotWriter, "add" | "close" | "end" | "isSyncDue" | "syncInBackground">;

export type WriteFailure = CorruptValueError | DiskError | SnapshotFormatError | StorageError;

export interface LiveSnapshotOptions {
  readonly clock: Clock;
  /** Between two entries. */
  readonly keyspace: Keyspace;
  /** Of the keyspace as it is when the first is asked for. An empty one is left out. */
  readonly chunks: Generator<Uint8Array, void, undefined>;
  /** It is closed in the end. */
  readonly file: ChunkFile;
  /**
   * Called once and later, unless the writing is cancelled: the file is complete and durable, the disk has failed, or the chunks could not
   * be made.
   */
  readonly done: (result: SnapshotSize | WriteFailure) => void;
}

/** Between two steps. A piece takes about a third of a millisecond. */
const restMs = 1;
/** On a busy node a step comes late. It then writes one more piece for each millisecond of delay, and so keeps its share of the time. */
const piecesPerStepMax = 16;
const urgentPiecesMax = 64;
/** Keys that were kept take several times as long as others. */
const stepMsMax = 6;
/** While the old values that are kept for the snapshot take more than this, and than this share of the data, each step takes its full time. */
const keptBytesMin = 4 * 1024 * 1024;
const keptShare = 0.05;

/** One file that is being written. */
export class LiveSnapshot {
  readonly #options: LiveSnapshotOptions;
  readonly #chunks: Generator<Uint8Array, void, undefined>;
  readonly #writer: ChunkFile;
  readonly #pageGrowthBytes = pageGrowth.bytes;
  #first: Uint8Array | null;
  #timer: Timer | null = null;
  #dueMs = 0;
  #isOver = false;

  /** Starts writing. */
  constructor(options: LiveSnapshotOptions) {
    this.#options = options;
    this.#writer = options.file;
    this.#chunks = options.chunks;
    this.#first = this.#chunks.next().value ?? null;
    this.#rest();
  }

  /** Cancels the writing. The partial file is not deleted. */
  cancel(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#timer?.cancel();
    this.#chunks.return();
    this.#writer.close();
  }

  readonly #step = (): void => {
    const { clock, keyspace } = this.#options;
    const beganMs = clock.monotonicMs();
    const { residentBytes } = keyspace;
    const keptBytes = keyspace.keptBytes + Math.max(0, pageGrowth.bytes - this.#pageGrowthBytes);
    const isUrgent = keptBytes > Math.max(keptBytesMin, residentBytes * keptShare);
    const dueCount = Math.max(1, Math.min(Math.floor(beganMs - this.#dueMs), piecesPerStepMax));
    const pieces = isUrgent ? urgentPiecesMax : dueCount;
    try {
      if (this.#first !== null) this.#writer.add(this.#first);
      this.#first = null;
      for (let left = pieces; left > 0 && !this.#writer.isSyncDue; left--) {
        const step = this.#chunks.next();
        if (step.done === true) return this.#finish();
        if (step.value.length > 0) this.#writer.add(step.value);
        keyspace.tier?.makeRoom();
        if (clock.monotonicMs() - beganMs >= stepMsMax) break;
      }
    } catch (error) {
      if (error instanceof CorruptValueError)
        return this.#end(keyspace.tier?.corruptKeys.name(error) ?? error);
      if (!(
        error instanceof DiskError ||
        error instanceof SnapshotFormatError ||
        error instanceof StorageError
      ))
        throw error;
      return this.#end(error);
    }
    if (this.#writer.isSyncDue) this.#sync(this.#rest);
    else this.#rest();
  };

  readonly #rest = (): void => {
    const { clock } = this.#options;
    this.#dueMs = clock.monotonicMs() + restMs;
    this.#timer = clock.after(restMs, this.#step);
  };

  #finish(): void {
    const size = this.#writer.end();
    this.#sync(() => this.#end(size));
  }

  #sync(then: () => void): void {
    this.#writer.syncInBackground((error) => {
      if (this.#isOver) return;
      if (error === null) then();
      else this.#end(error);
    });
  }

  #end(result: SnapshotSize | WriteFailure): void {
    this.cancel();
    this.#options.done(result);
  }
}
