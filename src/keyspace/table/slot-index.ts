// The keys of a database by slot. The key table uses the slots of the names and their pinned prefixes, which do not count in a pinned database.

import { isPinned, pinnedSlot, type Pins } from "../../shard-state/pins.ts";
import { hasSlot, type SlotRange } from "../../shard-state/slots.ts";
import type { KeyEntry } from "../key-entry.ts";
import type { KeyStore } from "./key-store.ts";

/** A key to come back to, also when it has another row by then. */
export interface KeyHandle {
  readonly sequence: number;
  readonly row: number;
}

/** A view for one use: it does not follow later changes of the pins or the clock. */
export class SlotIndex {
  readonly #keys: KeyStore;
  readonly #dueMs: number;
  /** Of all keys; null unless the database is pinned. */
  readonly pinnedSlot: number | null;

  constructor(keys: KeyStore, pins: Pins, dbIndex: number, dueMs: number) {
    this.#dueMs = dueMs;
    this.#keys = keys;
    this.pinnedSlot = isPinned(pins, dbIndex) ? pinnedSlot(dbIndex) : null;
  }

  /** Count of stored keys. 10 us, however many there are. */
  countIn(slot: number): number {
    const { table } = this.#keys;
    if (this.pinnedSlot === null) return table.countIn(slot);
    return slot === this.pinnedSlot ? table.size : 0;
  }

  /** Adds to `counts`, by slot. */
  countEachIn(range: SlotRange, counts: Float64Array): void {
    const { table } = this.#keys;
    if (this.pinnedSlot === null) table.countEachIn(range.first, range.last, counts);
    else if (hasSlot([range], this.pinnedSlot)) counts[this.pinnedSlot]! += table.size;
  }

  /** The live keys, in an order of this process. The database must not change meanwhile. */
  *entriesIn(range: SlotRange): Generator<KeyEntry, void, undefined> {
    const keys = this.#keys;
    for (const row of this.#rowsIn(range)) if (!keys.isExpired(row, this.#dueMs)) yield keys.entryOf(row);
  }

  /** The first `countMax` of these keys. That takes half as long as an entry for each. */
  keyHandlesIn(range: SlotRange, countMax: number): KeyHandle[] {
    const keys = this.#keys;
    const handles: KeyHandle[] = [];
    for (const row of this.#rowsIn(range)) {
      if (handles.length >= countMax) break;
      if (!keys.isExpired(row, this.#dueMs)) handles.push({ sequence: keys.rows.sequenceOf(row), row });
    }
    return handles;
  }

  /** Undefined if the key has been removed or has expired since. */
  entryOf({ sequence, row }: KeyHandle): KeyEntry | undefined {
    const keys = this.#keys;
    const found = keys.rows.isOf(row, sequence) ? row : keys.order.rowOf(sequence);
    return found === 0 || keys.isExpired(found, this.#dueMs) ? undefined : keys.entryOf(found);
  }

  #rowsIn(range: SlotRange): Iterable<number> {
    if (this.pinnedSlot === null) return this.#keys.table.rowsIn(range.first, range.last);
    return hasSlot([range], this.pinnedSlot) ? this.#keys.order.ascending() : [];
  }
}
