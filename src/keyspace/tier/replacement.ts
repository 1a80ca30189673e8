// Chooses the values that leave memory, by recency and frequency of use, as S3-FIFO does (Yang et al., SOSP 2023):
//
//   new or loaded ──► probation, a tenth of the budget ──used again──► main ──unused for some rounds──► tier
//                          └──────────────not used again───────────────────────────────────────────────► tier
//
// So a scan passes through probation only. A value that is loaded soon after it has left goes to main at once. Accesses cost nothing here:
// a value counts as used if its key's access time has changed. Values that have to stay in memory wait in a third queue.

import type { TieredKeys } from "./tiered-keys.ts";
import type { ColdValue } from "../records/cold-records.ts";
import { QueuedValue, queuedValueBytes, ValueQueue } from "./value-queue.ts";

const probationShare = 0.1;
const creditsMax = 3;

/** One for each tier. A key is in at most one queue, and then its row is marked. */
export class Replacement {
  readonly #keysById: ReadonlyMap<number, TieredKeys>;
  readonly #probation = new ValueQueue();
  readonly #main = new ValueQueue();
  readonly #staying = new ValueQueue();
  readonly #added = new QueuedValue();
  readonly #value = new QueuedValue();

  constructor(keysById: ReadonlyMap<number, TieredKeys>) {
    this.#keysById = keysById;
  }

  get count(): number {
    return this.#probation.count + this.#main.count + this.#staying.count;
  }

  /** The memory of the queues. */
  get bytes(): number {
    return this.count * queuedValueBytes;
  }

  /** Whether `spillNext` has something to look at. */
  get hasCandidates(): boolean {
    return this.#probation.count + this.#main.count > 0;
  }

  /** Adds a value that is in memory, unless it is queued already or cannot leave. */
  add(tiered: TieredKeys, row: number, checkedMs: number, loadedFrom: ColdValue | null): void {
    const { rows } = tiered.keys;
    const value = this.#added;
    value.bytes = rows.isQueued(row) ? 0 : tiered.movableBytesOf(row);
    if (value.bytes === 0) return;
    rows.setQueued(row, true);
    value.keysId = tiered.id;
    value.sequence = rows.sequenceOf(row);
    value.row = row;
    value.checkedMs = checkedMs;
    value.credits = 0;
    value.version = loadedFrom === null ? 0 : rows.versionOf(row);
    value.address = loadedFrom?.address ?? 0;
    value.length = loadedFrom?.length ?? 0;
    value.checksum = loadedFrom?.checksum ?? 0;
    (loadedFrom !== null && tiered.tier.isRecent(loadedFrom.stamp) ? this.#main : this.#probation).push(
      value,
    );
  }

  /** Looks at one value, and returns the bytes that this has freed. Only if `hasCandidates`. */
  spillNext(budgetBytes: number): number {
    const isProbation = this.#main.count === 0 || this.#probation.bytes > budgetBytes * probationShare;
    const tiered = this.#take(isProbation ? this.#probation : this.#main);
    if (tiered === null) return queuedValueBytes;
    const value = this.#value;
    const { bytes, row } = value;
    const { records, rows } = tiered.keys;
    if (tiered.mustStay(row, bytes)) return this.#keepIn(this.#staying);
    const accessedMs = Math.floor(rows.accessedMsOf(row));
    const isUsed = accessedMs > value.checkedMs;
    const stays = isUsed || value.credits > 0;
    if (isUsed) value.checkedMs = accessedMs;
    if (stays && !isProbation) value.credits = Math.min(creditsMax, value.credits + (isUsed ? 1 : -1));
    if (stays || records.isOpen(row)) return this.#keepIn(this.#main);
    if (!tiered.spill(row, value.version === rows.versionOf(row) ? value : null))
      return this.#keepIn(this.#probation);
    rows.setQueued(row, false);
    return bytes + queuedValueBytes;
  }

  /** Drops up to `countMax` items of each queue whose keys are gone, and keeps the others. */
  dropStale(countMax: number): void {
    for (const queue of [this.#probation, this.#main, this.#staying])
      for (let left = Math.min(countMax, queue.count); left > 0; left--)
        if (this.#take(queue) !== null) queue.push(this.#value);
  }

  /** Checks up to `countMax` of the values that had to stay. */
  recheckStaying(countMax: number): void {
    for (let left = Math.min(countMax, this.#staying.count); left > 0; left--) {
      const tiered = this.#take(this.#staying);
      const { bytes, row } = this.#value;
      if (tiered !== null) this.#keepIn(tiered.mustStay(row, bytes) ? this.#staying : this.#probation);
    }
  }

  /** Takes the first item into `#value`, and updates its row and size. Null if its key is gone, or its value is no longer movable. */
  #take(queue: ValueQueue): TieredKeys | null {
    const value = this.#value;
    queue.shift(value);
    const tiered = this.#keysById.get(value.keysId);
    if (tiered === undefined) return null;
    const { order, rows } = tiered.keys;
    if (!rows.isOf(value.row, value.sequence)) value.row = order.rowOf(value.sequence);
    if (value.row === 0) return null;
    value.bytes = tiered.movableBytesOf(value.row);
    if (value.bytes > 0) return tiered;
    rows.setQueued(value.row, false);
    return null;
  }

  #keepIn(queue: ValueQueue): 0 {
    queue.push(this.#value);
    return 0;
  }
}
