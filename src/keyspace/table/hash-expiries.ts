// The hashes of one database that have fields with expiry times, ordered by the earliest.

import { Heap } from "../../base/heap.ts";
import { type FieldDeadlines, fieldsExpireBefore } from "../../values/hash/field-deadlines.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import type { KeyEntry } from "../key-entry.ts";
import type { KeyRecords } from "../records/key-records.ts";

/** A hash with expiry times is never packed, so its object can be kept here. */
export class HashExpiries {
  readonly #records: KeyRecords;
  readonly #heap = new Heap<FieldDeadlines>(fieldsExpireBefore);

  constructor(records: KeyRecords) {
    this.#records = records;
  }

  get size(): number {
    return this.#heap.size;
  }

  /** The earliest expiry time of a field; Infinity when there is none. */
  get firstMs(): number {
    return this.#heap.first?.rankMs ?? Infinity;
  }

  /** The key that has that field. */
  get first(): KeyEntry | null {
    return entryOf(this.#heap.first ?? null);
  }

  /** Null unless the key in `row` is a hash with expiry times. */
  fieldsOf(row: number): FieldDeadlines | null {
    const object = this.#records.heldObjectOf(row);
    return object instanceof HashValue ? object.deadlines : null;
  }

  /** To be called when the value of a key was stored or changed. */
  update(entry: KeyEntry): void {
    const fields = this.fieldsOf(entry.row);
    if (fields === null) return;
    if (fields.heapIndex >= 0) this.#heap.delete(fields);
    fields.entry = entry.copy();
    fields.rankMs = fields.earliestMs;
    if (fields.size > 0) this.#heap.push(fields);
  }

  /** To be called before a key loses its value. */
  remove(entry: KeyEntry): void {
    const fields = this.#heap.size === 0 ? null : this.fieldsOf(entry.row);
    // The value may have another key by now.
    if (fields === null || fields.heapIndex < 0 || entryOf(fields)?.is(entry) !== true) return;
    this.#heap.delete(fields);
    fields.entry = null;
  }

  /** The key has another row, which `entry` has. */
  renumber(entry: KeyEntry): void {
    const fields = this.fieldsOf(entry.row);
    if (fields !== null && fields.entry !== null) fields.entry = entry;
  }
}

/** Only this file sets `FieldDeadlines.entry`. */
function entryOf(fields: FieldDeadlines | null): KeyEntry | null {
  return (fields?.entry ?? null) as KeyEntry | null;
}
