// The keys of one database by the labels of their values (`CollectionRecord.labelsOf`). It always covers exactly the stored keys, so logged
// commands may read it. It is not in snapshots, and the order in which it returns keys differs between nodes.

import type { Collection, Labels } from "../../values/collections/collection.ts";
import { collectionTypes } from "../../values/table.ts";
import type { CollectionRecord } from "../../values/value-type.ts";
import type { KeyRecords } from "../records/key-records.ts";
import type { KeyTable } from "./key-table.ts";

/** Adding or removing a key takes time by the count of its labels. */
export class LabelIndex {
  readonly #records: KeyRecords;
  readonly #table: KeyTable;
  readonly #labelsByKey = new Map<string, Labels>();
  /** By `name=value`. Many labels, such as ids, belong to one key only. */
  readonly #keysByLabel = new Map<string, string | Set<string>>();
  /** Keys that were cold when they were added. The next query reads their labels, so that loading a checkpoint reads no value. */
  readonly #unread = new Set<string>();

  constructor(records: KeyRecords, table: KeyTable) {
    this.#records = records;
    this.#table = table;
  }

  /** To be called when a key has got a value, or its value other labels. */
  add(row: number): void {
    const record = this.#labelledTypeOf(row);
    if (record === null) return;
    const key = this.#records.nameOf(row);
    const value = this.#records.seenObjectOf(row);
    this.#delete(key);
    if (value === null) this.#unread.add(key);
    else this.#insert(key, record.labelsOf!(value as Collection));
  }

  /** To be called before a key loses its value. */
  remove(row: number): void {
    if (this.#labelsByKey.size + this.#unread.size > 0 && this.#labelledTypeOf(row) !== null)
      this.#delete(this.#records.nameOf(row));
  }

  /** How many keys `keysWith` returns. */
  countWith(name: string, value: string): number {
    const keys = this.#find(name, value);
    return typeof keys === "object" ? keys.size : Number(keys !== undefined);
  }

  /** Includes keys that have expired or belong to other shards, and may include some without this label. */
  keysWith(name: string, value: string): Iterable<string> {
    const keys = this.#find(name, value) ?? [];
    return typeof keys === "string" ? [keys] : keys;
  }

  /** For a key that `keysWith` has returned. */
  labelsOf(key: string): Labels {
    return this.#labelsByKey.get(key)!;
  }

  #find(name: string, value: string): string | Set<string> | undefined {
    const records = this.#records;
    for (const key of this.#unread) {
      const row = this.#table.rowOf(key);
      // A copy of a value with pages would read all of them.
      const found = records.cold.of(row)?.hasPages === true ? records.valueOf(row) : records.seenValueOf(row);
      this.#insert(key, this.#labelledTypeOf(row)!.labelsOf!(found as Collection));
      this.#unread.delete(key);
    }
    return this.#keysByLabel.get(`${name}=${value}`);
  }

  #labelledTypeOf(row: number): CollectionRecord | null {
    const type = this.#records.typeOf(row);
    return type === "string" || collectionTypes[type].labelsOf === undefined ? null : collectionTypes[type];
  }

  #insert(key: string, labels: Labels): void {
    if (labels.length > 0) this.#labelsByKey.set(key, labels);
    for (const [name, value] of labels) {
      const label = `${name}=${value}`;
      const keys = this.#keysByLabel.get(label);
      if (typeof keys === "object") keys.add(key);
      else this.#keysByLabel.set(label, keys === undefined ? key : new Set([keys, key]));
    }
  }

  #delete(key: string): void {
    for (const [name, value] of this.#labelsByKey.get(key) ?? []) {
      const label = `${name}=${value}`;
      const keys = this.#keysByLabel.get(label);
      if (typeof keys === "object") keys.delete(key);
      if (typeof keys === "object" ? keys.size === 0 : keys === key) this.#keysByLabel.delete(label);
    }
    this.#labelsByKey.delete(key);
    this.#unread.delete(key);
  }
}
