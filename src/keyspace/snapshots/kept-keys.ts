// Keys as they were before they changed, until a snapshot has come to them. Under load those are millions, so they lie in blocks as live
// ones do: as objects they had the node stand still for a quarter of a second at a time.

import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import { KeyEntry, type WrittenKey } from "../key-entry.ts";
import { KeyStore } from "../table/key-store.ts";
import type { NewValue, Value } from "../../values/value.ts";

/** Keys with different names, which come in any order and leave oldest first. */
export class KeptKeys {
  /**
   * To be discarded in the end. Its order of creation is empty: rows stand in the heap by their sequence in the place of a deadline, and
   * have that in the place of their last access.
   */
  readonly store = new KeyStore();
  /** The row of the key that was taken last, whose long text may still be read; 0 before the first. */
  #takenRow = 0;

  /** Of the oldest; Infinity when there is none. */
  get firstSequence(): number {
    return this.store.deadlines.firstMs;
  }

  has(key: string): boolean {
    return this.store.table.rowOf(key) !== 0;
  }

  /** Keeps `entry` as it is, with a `value` that nobody changes any more. */
  add(entry: KeyEntry, value: NewValue): void {
    const { deadlines, records, rows, table } = this.store;
    const row = rows.add(entry.version, entry.sequence, entry.expireAtMs);
    records.create(row, entry.key, value, true);
    records.setRaw(row, entry.rawEncoded);
    table.add(entry.key, row);
    deadlines.push(row, entry.sequence);
  }

  /** Takes out the oldest; there is one. The result is valid until the next call. */
  takeFirst(): WrittenKey {
    const { deadlines, records, rows, table } = this.store;
    if (this.#takenRow !== 0) {
      records.delete(this.#takenRow);
      rows.delete(this.#takenRow);
    }
    const row = deadlines.rowAt(0);
    const taken = new TakenKey(new KeyEntry(this.store, row, null, true));
    deadlines.delete(row);
    table.delete(taken.key, row);
    this.#takenRow = row;
    return taken;
  }
}

/** A kept key as it is to be written. */
class TakenKey implements WrittenKey {
  readonly key: string;
  readonly expireAtMs: number;
  readonly version: number;
  readonly sequence: number;
  readonly rawEncoded: boolean;
  readonly #entry: KeyEntry;
  #value: Value | null = null;

  constructor(entry: KeyEntry) {
    this.key = entry.key;
    this.#entry = entry;
    this.expireAtMs = entry.accessedMs;
    this.version = entry.version;
    this.sequence = entry.sequence;
    this.rawEncoded = entry.rawEncoded;
  }

  get value(): Value {
    return (this.#value ??= this.#entry.value);
  }

  get isText(): boolean {
    return this.#entry.isText;
  }

  writeName(output: TextOutput): void {
    output.bulk(this.key);
  }

  writeString(output: TextOutput): void {
    this.#entry.writeString(output);
  }
}
