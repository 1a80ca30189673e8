// The keys of a database by slot. The key table goes by the slots of the names, which do not count in a pinned database.

import { isPinned, pinnedSlot, type Pins } from "../shard-state/pins.ts";
import { hasSlot, type SlotRange } from "../shard-state/slots.ts";
import type { KeyStore } from "./key-store.ts";

/** A view for one use: it does not follow later changes of the pins. */
export class SlotIndex {
  readonly #keys: KeyStore;
  /** Of all keys; null unless the database is pinned. */
  readonly pinnedSlot: number | null;

  constructor(keys: KeyStore, pins: Pins, dbIndex: number) {
    this.#keys = keys;
    this.pinnedSlot = isPinned(pins, dbIndex) ? pinnedSlot(dbIndex) : null;
  }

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

  rowsIn(range: SlotRange): Iterable<number> {
    if (this.pinnedSlot === null) return this.#keys.table.rowsIn(range.first, range.last);
    return hasSlot([range], this.pinnedSlot) ? this.#keys.order.ascending() : [];
  }
}
