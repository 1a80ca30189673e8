// Writes the state of a running node to a file, in steps between its other work. Commands continue meanwhile, and the file has the state at
// its start. A million keys take 0.3 s of CPU time, plus memory for the keys and pages that change meanwhile.
//
// A node that runs out of that memory gives up the file (keyspace/snapshots/fork-holders.ts).

import type { Clock, Timer } from "../../base/clock.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { holdForks } from "../../keyspace/snapshots/fork-holders.ts";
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
  readonly memoryBudget: MemoryBudget;
  /** Between two entries. */
  readonly keyspace: Keyspace;
  /** Of the keyspace as it is when the first is asked for. An empty one is left out. */
  readonly chunks: Generator<Uint8Array, void, undefined>;
  /** It is closed in the end. */
  readonly file: ChunkFile;
  /**
   * Called once and later, unless the writing is cancelled: the file is complete and durable, the disk has failed, the memory has run out,
   * or the chunks could not be made.
   */
  readonly done: (result: SnapshotSize | WriteFailure) => void;
}

/** Between two steps. A piece takes about a third of a millisecond. */
const restMs = 1;
/** On a busy node a step comes late. It then writes one more piece for each millisecond of delay, and so keeps its share of the time. */
const piecesPerStepMax = 16;
const urgentPiecesMax = 64;
/** About what a piece of small collections leaves. That is 200 MB a second, too much to wait for the next round of housekeeping. */
const garbageBytesPerPiece = 256 * 1024;
/** Keys that were kept take several times as long as others. */
const stepMsMax = 6;
/** While the old values that are kept for the snapshot take more than this, and than this share of the data, each step takes its full time. */
const keptBytesMin = 4 * 1024 * 1024;
const keptShare = 0.05;

/** Like the other shortages of the system, it may be over at the next attempt. */
class CopiesTooLargeError extends DiskError {
  override readonly message: string =
    "there is no memory for the old values of the data that changed while it was written";

  constructor() {
    super("write", "a snapshot", "ENOMEM");
  }
}

/** One file that is being written. */
export class LiveSnapshot {
  readonly #options: LiveSnapshotOptions;
  readonly #chunks: Generator<Uint8Array, void, undefined>;
  readonly #writer: ChunkFile;
  readonly #pageGrowthBytes = pageGrowth.bytes;
  readonly #endHold: () => void;
  #first: Uint8Array | null;
  #timer: Timer | null = null;
  #dueMs = 0;
  #isStepping = false;
  #isGivenUp = false;
  #isOver = false;

  /** Starts writing. */
  constructor(options: LiveSnapshotOptions) {
    this.#options = options;
    this.#writer = options.file;
    this.#chunks = options.chunks;
    this.#first = this.#chunks.next().value ?? null;
    this.#endHold = holdForks(options.keyspace, {
      giveWay: () => this.#giveUp(),
      isRunning: () => this.#isStepping,
    });
    this.#rest();
  }

  /** Cancels the writing. The partial file is not deleted. */
  cancel(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#endHold();
    this.#timer?.cancel();
    this.#chunks.return();
    this.#writer.close();
  }

  #giveUp(): void {
    this.#isGivenUp = true;
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(0, () => this.#end(new CopiesTooLargeError()));
    this.#chunks.return();
  }

  readonly #step = (): void => {
    this.#isStepping = true;
    this.#writePieces();
    this.#isStepping = false;
  };

  #writePieces(): void {
    const { clock, keyspace, memoryBudget } = this.#options;
    const beganMs = clock.monotonicMs();
    const { residentBytes } = keyspace;
    const keptBytes = keyspace.keptBytes + Math.max(0, pageGrowth.bytes - this.#pageGrowthBytes);
    const isUrgent = keptBytes > Math.max(keptBytesMin, residentBytes * keptShare);
    if (isUrgent) memoryBudget.check();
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
        recordGarbage(garbageBytesPerPiece);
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
  }

  readonly #rest = (): void => {
    const { clock } = this.#options;
    this.#dueMs = clock.monotonicMs() + restMs;
    this.#timer = clock.after(restMs, this.#step);
  };

  #finish(): void {
    this.#endHold();
    const size = this.#writer.end();
    this.#sync(() => this.#end(size));
  }

  #sync(then: () => void): void {
    this.#writer.syncInBackground((error) => {
      if (this.#isOver || this.#isGivenUp) return;
      if (error === null) then();
      else this.#end(error);
    });
  }

  #end(result: SnapshotSize | WriteFailure): void {
    this.cancel();
    this.#options.done(result);
  }
}
