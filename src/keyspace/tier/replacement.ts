// Chooses the values that leave memory, by recency and frequency of use, as S3-FIFO does (Yang et al., SOSP 2023):
//
//   new or loaded ──► probation, a tenth of the budget ──used again──► main ──unused for some rounds──► tier
//                          └──────────────not used again───────────────────────────────────────────────► tier
//
// So a scan passes through probation only. A value that is loaded soon after it has left goes to main at once. Accesses cost nothing here:
// a value counts as used if its key's access time has changed. Values that have to stay in memory wait in a third queue.

import type { ColdValue } from "../records/cold-records.ts";
import type { TierStore } from "./tier-store.ts";
import type { TieredKeys } from "./tiered-keys.ts";
import { QueuedValue, queuedValueBytes, ValueQueue } from "./value-queue.ts";

/** A key whose value cannot leave memory, and what it takes there. */
export interface StayingKey {
  readonly key: string;
  readonly bytes: number;
}

interface StayingItem {
  readonly keysId: number;
  readonly sequence: number;
  readonly bytes: number;
}

const creditsMax = 3;
const largestCount = 5;

/** One for each tier. A key is in at most one queue, and then its row is marked. */
export class Replacement {
  readonly #keysById: ReadonlyMap<number, TieredKeys>;
  readonly #store: TierStore;
  readonly #probation = new ValueQueue();
  readonly #main = new ValueQueue();
  readonly #staying = new ValueQueue();
  readonly #added = new QueuedValue();
  readonly #value = new QueuedValue();
  /** Of `#staying`, largest first. */
  #largest: StayingItem[] = [];

  constructor(keysById: ReadonlyMap<number, TieredKeys>, store: TierStore) {
    this.#keysById = keysById;
    this.#store = store;
  }

  get count(): number {
    return this.candidateCount + this.#staying.count;
  }

  /** Of the items that `spillNext` can look at. */
  get candidateCount(): number {
    return this.#probation.count + this.#main.count;
  }

  /** The memory of the queues. */
  get bytes(): number {
    return this.count * queuedValueBytes;
  }

  /** Of the candidates, as they were when they were last looked at. */
  get movableBytes(): number {
    return this.#probation.bytes + this.#main.bytes;
  }

  get probationBytes(): number {
    return this.#probation.bytes;
  }

  get largestStaying(): StayingKey[] {
    const found = this.#largest.flatMap(({ keysId, sequence }) => {
      const tiered = this.#keysById.get(keysId);
      const row = tiered?.keys.order.rowOf(sequence) ?? 0;
      if (tiered === undefined || row === 0 || !tiered.mustStay(row)) return [];
      return { key: tiered.keys.records.nameOf(row), bytes: tiered.movableBytesOf(row) };
    });
    return found.sort((a, b) => b.bytes - a.bytes);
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
    value.version = rows.versionOf(row);
    value.stored = loadedFrom === null || loadedFrom.hasPages ? 0 : loadedFrom.stored;
    if (value.stored !== 0) this.#store.retain(value.stored);
    if (tiered.mustStay(row)) return void this.#keepStaying(value);
    const isRecent = loadedFrom !== null && tiered.tier.isRecent(loadedFrom.stamp);
    (isRecent ? this.#main : this.#probation).push(value);
  }

  /** Looks at one value, and returns the bytes that this has freed. Only if there are candidates. */
  spillNext(probationBytesMax: number): number {
    const isProbation = this.#main.count === 0 || this.#probation.bytes > probationBytesMax;
    const tiered = this.#take(isProbation ? this.#probation : this.#main);
    if (tiered === null) return queuedValueBytes;
    const value = this.#value;
    const { bytes, row } = value;
    const { records, rows } = tiered.keys;
    if (tiered.mustStay(row)) return this.#keepStaying();
    const accessedMs = Math.floor(rows.accessedMsOf(row));
    const isUsed = accessedMs > value.checkedMs;
    const stays = isUsed || value.credits > 0;
    if (isUsed) value.checkedMs = accessedMs;
    if (stays && !isProbation) value.credits = Math.min(creditsMax, value.credits + (isUsed ? 1 : -1));
    if (stays || records.isOpen(row)) return this.#keepIn(this.#main);
    if (tiered.splitText(row)) {
      value.bytes = tiered.movableBytesOf(row);
      return this.#keepIn(this.#probation);
    }
    if (!tiered.spill(row, value.stored)) return this.#keepIn(this.#probation);
    this.#releaseStored();
    rows.setQueued(row, false);
    return bytes + queuedValueBytes;
  }

  /** Updates up to `countMax` items of each queue, and drops those whose keys are gone. `releasesStored`: also where their values were stored. */
  refresh(countMax: number, releasesStored: boolean): void {
    for (const queue of [this.#probation, this.#main, this.#staying])
      for (let left = Math.min(countMax, queue.count); left > 0; left--) {
        const tiered = this.#take(queue);
        if (tiered === null) continue;
        if (releasesStored) this.#releaseStored();
        if (queue === this.#staying || tiered.mustStay(this.#value.row)) this.#keepStaying();
        else queue.push(this.#value);
      }
  }

  /** Checks up to `countMax` of the values that had to stay. */
  recheckStaying(countMax: number): void {
    for (let left = Math.min(countMax, this.#staying.count); left > 0; left--) {
      const tiered = this.#take(this.#staying);
      if (tiered === null) continue;
      if (tiered.mustStay(this.#value.row)) this.#keepStaying();
      else this.#keepIn(this.#probation);
    }
  }

  /** Takes the first item into `#value`, and updates it. Null if its key is gone, or its value is no longer movable. */
  #take(queue: ValueQueue): TieredKeys | null {
    const value = this.#value;
    queue.shift(value);
    if (queue === this.#staying)
      this.#largest = this.#largest.filter(
        (each) => each.sequence !== value.sequence || each.keysId !== value.keysId,
      );
    const tiered = this.#keysById.get(value.keysId);
    if (tiered !== undefined && !tiered.keys.rows.isOf(value.row, value.sequence))
      value.row = tiered.keys.order.rowOf(value.sequence);
    if (tiered === undefined || value.row === 0) return this.#releaseStored();
    const { rows } = tiered.keys;
    if (value.version !== rows.versionOf(value.row)) this.#releaseStored();
    value.bytes = tiered.movableBytesOf(value.row);
    if (value.bytes > 0) return tiered;
    rows.setQueued(value.row, false);
    return this.#releaseStored();
  }

  #releaseStored(): null {
    if (this.#value.stored !== 0) this.#store.release(this.#value.stored);
    this.#value.stored = 0;
    return null;
  }

  #keepStaying(value: QueuedValue = this.#value): 0 {
    const { bytes, keysId, sequence } = value;
    if (bytes > (this.#largest[largestCount - 1]?.bytes ?? 0))
      this.#largest = [...this.#largest, { keysId, sequence, bytes }]
        .sort((a, b) => b.bytes - a.bytes)
        .slice(0, largestCount);
    this.#staying.push(value);
    return 0;
  }

  #keepIn(queue: ValueQueue): 0 {
    queue.push(this.#value);
    return 0;
  }
}
