// Writes the state of a running node as a snapshot, a piece at a time between its other work: commands go on meanwhile, and
// the snapshot holds what was there when it began. It takes 0.3 s of the node's time for a million keys, and the memory of what is
// changed meanwhile.

import type { Clock, Timer } from "../../base/clock.ts";
import { MomentLostError } from "../../keyspace/snapshots/frozen-keys.ts";
import { keyspaceChunks } from "../../keyspace/snapshots/snapshot.ts";
import { type Disk, DiskError } from "../../storage/disk/disk.ts";
import { type SnapshotSize, SnapshotWriter } from "../../storage/snapshots/snapshot-file.ts";
import type { ReplayedState, SnapshotTask } from "./snapshot-maker.ts";
import type { SnapshotJob } from "./snapshot-worker.ts";

export interface LiveSnapshotOptions {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly target: Pick<SnapshotTask, "path" | "owner">;
  /** Between two entries. */
  readonly state: ReplayedState;
  /**
   * Called once, later, unless it is cancelled before: the snapshot is whole and durable, or the disk refused, or too much changed
   * in large collections.
   */
  readonly done: (result: SnapshotSize | DiskError | MomentLostError) => void;
}

/** Between two steps. A piece takes about a third of a millisecond. */
const restMs = 1;
/** On a busy node a step comes late, and writes a piece more for each millisecond: so it has its share of the time there too. */
const piecesPerStepMax = 16;
const urgentPiecesMax = 64;
/** Keys that were kept take several times as long as others. */
const stepMsMax = 6;
/** While the old values that are kept for the snapshot take more than this, and than this share of the data, each step takes its full time. */
const keptBytesMin = 4 * 1024 * 1024;
const keptShare = 0.05;

export class LiveSnapshot implements SnapshotJob {
  readonly #options: LiveSnapshotOptions;
  readonly #chunks: Generator<Uint8Array, void, undefined>;
  readonly #writer: SnapshotWriter;
  #timer: Timer | null = null;
  #dueMs = 0;
  #isOver = false;

  /** Begins. Throws DiskError. */
  constructor(options: LiveSnapshotOptions) {
    const { disk, state, target } = options;
    const { point, membership, keyspace } = state;
    this.#options = options;
    this.#writer = new SnapshotWriter(disk, target.path, { point, membership, owner: target.owner });
    this.#chunks = keyspaceChunks(keyspace);
    // What is there when the first one is asked for counts.
    const first = this.#chunks.next();
    if (first.done !== true) this.#writer.add(first.value);
    this.#rest();
  }

  cancel(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#timer?.cancel();
    this.#chunks.return();
    this.#writer.close();
  }

  readonly #step = (): void => {
    const { clock, state } = this.#options;
    const beganMs = clock.monotonicMs();
    const { keptBytes, residentBytes } = state.keyspace;
    const isUrgent = keptBytes > Math.max(keptBytesMin, residentBytes * keptShare);
    const dueCount = Math.max(1, Math.min(Math.floor(beganMs - this.#dueMs), piecesPerStepMax));
    const pieces = isUrgent ? urgentPiecesMax : dueCount;
    try {
      for (let left = pieces; left > 0 && !this.#writer.isSyncDue; left--) {
        const step = this.#chunks.next();
        if (step.done === true) return this.#finish();
        this.#writer.add(step.value);
        if (clock.monotonicMs() - beganMs >= stepMsMax) break;
      }
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof MomentLostError)) throw error;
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

  #end(result: SnapshotSize | DiskError | MomentLostError): void {
    this.cancel();
    this.#options.done(result);
  }
}
