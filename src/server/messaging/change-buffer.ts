// The recent changes of this shard's keys, as this node has applied them, for the nodes of other shards that poll for them (RAFT.CHANGES).
//
// Each change has the keyspace's revision, which is the same on all replicas. So a reader whose node has died continues at another one,
// and gets no change twice. A logged event that has not moved the revision, such as that of an LTRIM which removes nothing, also has its
// entry's index and its number in that entry. The cursor has these behind the buffer's id, which readers only pass back.

import type { Clock, Timer } from "../../base/clock.ts";
import { pollWaitMs } from "../../commands/raft/changes.ts";
import type { ChangeBatch, ChangeCursor } from "../../engine/ports/changes-port.ts";
import type { PassedFrom } from "../../engine/requests/request.ts";

export interface ChangeBufferOptions {
  readonly clock: Clock;
  /** Differs from that of any other process. */
  readonly runId: string;
  readonly revision: () => number;
  /** Of the last entry that was begun; 0 if all changes move the revision. */
  readonly index: () => number;
  /**
   * Given if changes are also added while there is no reader: the place after which that began. A reader that switches from
   * another process then misses only the changes up to that place, and those that were dropped.
   */
  readonly filledAfter?: () => Omit<Position, "ordinal">;
  /** `isRead` has changed. */
  readonly readersChanged: () => void;
}

/** Whether an event has moved the revision, and if not, whether all replicas have it. */
export type Occasion = "change" | "logged" | "local";

/** The same on all replicas. The index is 0 for a change, and Infinity for a local event. */
interface Position {
  readonly revision: number;
  readonly index: number;
  readonly ordinal: number;
}

export interface Change extends Position {
  readonly texts: readonly string[];
  /** Of the write that has made it, if that was forwarded. */
  readonly origin: PassedFrom | null;
}

/** A `ChangeBatch` before it is encoded. */
export interface BufferedBatch extends Omit<ChangeBatch, "texts"> {
  readonly changes: readonly Change[];
}

/** Beyond this, the older half is dropped. */
const sizeBytesMax = 16 * 1024 * 1024;
const changeOverheadBytes = 100;
const start: Position = { revision: 0, index: 0, ordinal: 0 };
/** Without a poll for so long, there is no reader. */
const leaseMs = 10 * pollWaitMs;

/** One for each kind of changes. */
export class ChangeBuffer {
  readonly #options: ChangeBufferOptions;
  #changes: Change[] = [];
  #sizeBytes = 0;
  /** How many changes came before the first that is kept. */
  #droppedCount = 0;
  /** Changes up to this position may have been dropped. */
  #dropped: Position = start;
  /** Of the last logged event that has not moved the revision. */
  #lastLogged: Position = start;
  /** Each answers one poll. */
  readonly #waiting = new Set<() => void>();
  #lease: Timer | null = null;
  #isWaking = false;

  constructor(options: ChangeBufferOptions) {
    this.#options = options;
  }

  get isRead(): boolean {
    return this.#lease !== null;
  }

  add(texts: readonly string[], occasion: Occasion = "change", origin: PassedFrom | null = null): void {
    const revision = this.#options.revision();
    if (occasion === "logged") {
      const position = this.#position;
      this.#lastLogged = { ...position, ordinal: position.ordinal + 1 };
      this.#changes.push({ ...this.#lastLogged, texts, origin });
    } else
      this.#changes.push({
        revision,
        index: occasion === "change" ? 0 : Infinity,
        ordinal: 0,
        texts,
        origin,
      });
    this.#sizeBytes += bytesOf(texts);
    if (this.#sizeBytes > sizeBytesMax) {
      const dropped = this.#changes.splice(0, Math.ceil(this.#changes.length / 2));
      this.#droppedCount += dropped.length;
      const { index, ordinal, revision: last } = dropped.at(-1)!;
      this.#dropped = { revision: last, index, ordinal };
      for (const change of dropped) this.#sizeBytes -= bytesOf(change.texts);
    }
    this.#wakeSoon();
  }

  /** Changes are missing here: all readers are told so. */
  interrupt(): void {
    this.#droppedCount += this.#changes.length + 1;
    this.#dropped = this.#position;
    this.#changes = [];
    this.#sizeBytes = 0;
    this.#wakeSoon();
  }

  /** As `ChangesPort.read`. */
  read(cursor: ChangeCursor, done: (batch: BufferedBatch) => void): void {
    const { clock, runId } = this.#options;
    this.#renewLease();
    const answer = (): void => {
      timer.cancel();
      this.#waiting.delete(answer);
      done(this.#batchAfter(cursor));
    };
    const timer = clock.after(pollWaitMs, answer);
    this.#waiting.add(answer);
    if (cursor.bufferId.split(" ")[0] !== runId || cursor.count !== this.#count)
      clock.endOfTurn(() => this.#waiting.has(answer) && answer());
  }

  /** Answers the readers now if changes wait for them; to be called between commands. Cheap. */
  wake(): void {
    if (!this.#isWaking) return;
    this.#isWaking = false;
    for (const answer of [...this.#waiting]) answer();
  }

  get #count(): number {
    return this.#droppedCount + this.#changes.length;
  }

  /** Of all that this node has applied. */
  get #position(): Position {
    const index = this.#options.index();
    const ordinal = index === this.#lastLogged.index ? this.#lastLogged.ordinal : 0;
    return { revision: this.#options.revision(), index, ordinal };
  }

  #batchAfter({ bufferId, count, revision }: ChangeCursor): BufferedBatch {
    const { filledAfter, runId } = this.#options;
    const [id, index, ordinal] = bufferId.split(" ");
    const read = { revision, index: Number(index ?? 0), ordinal: Number(ordinal ?? 0) };
    const reached = isAfter(this.#position, read) ? this.#position : read;
    // A node of version 0.19 tells no index, and has no events within a revision.
    const known = index === undefined ? { ...read, index: Infinity } : read;
    const lacksNone =
      filledAfter !== undefined &&
      ![this.#dropped, { ...filledAfter(), ordinal: 0 }].some((lost) => isAfter(lost, known));
    const isComplete = id === runId && count >= this.#droppedCount;
    const unread = id === "" ? [] : this.#changes.slice(isComplete ? count - this.#droppedCount : 0);
    const nextId = reached.index === 0 ? runId : `${runId} ${reached.index} ${reached.ordinal}`;
    return {
      cursor: { bufferId: nextId, count: this.#count, revision: reached.revision },
      isComplete: isComplete || lacksNone,
      changes: unread.filter((change) => isAfter(change, read)),
    };
  }

  #renewLease(): void {
    const { clock, readersChanged } = this.#options;
    const wasRead = this.isRead;
    this.#lease?.cancel();
    this.#lease = clock.after(leaseMs, () => {
      this.#lease = null;
      if (this.#options.filledAfter === undefined) this.interrupt();
      readersChanged();
    });
    if (!wasRead) readersChanged();
  }

  /** Between commands, so that a batch has all changes of its revision. */
  #wakeSoon(): void {
    if (this.#isWaking || this.#waiting.size === 0) return;
    this.#isWaking = true;
    this.#options.clock.endOfTurn(() => this.wake());
  }
}

/** Whether a reader at `cursor` has certainly got all changes before `due`. */
export function hasReached(cursor: ChangeCursor, due: ChangeCursor): boolean {
  const isOfSameBuffer = cursor.bufferId.split(" ")[0] === due.bufferId.split(" ")[0];
  return isOfSameBuffer ? cursor.count >= due.count : cursor.revision > due.revision;
}

function isAfter(one: Position, other: Position): boolean {
  if (one.revision !== other.revision) return one.revision > other.revision;
  return one.index === other.index ? one.ordinal > other.ordinal : one.index > other.index;
}

function bytesOf(texts: readonly string[]): number {
  return texts.reduce((sum, { length }) => sum + length, changeOverheadBytes);
}
