// The keys of one database by the labels of their values (`CollectionRecord.labelsOf`). It always covers exactly the stored keys, so logged
// commands may read it. It is not in snapshots, and the order in which it returns keys differs between nodes.
//
// It cannot move to the tier, so it keeps each different label once, and of a long name or value only the SHA-256 digest.

import { flatCopyOf } from "../../base/byte-strings.ts";
import type { Collection, Labels } from "../../values/collections/collection.ts";
import { collectionTypes } from "../../values/table.ts";
import type { CollectionRecord } from "../../values/value-type.ts";
import type { KeyRecords } from "../records/key-records.ts";
import type { KeyTable } from "./key-table.ts";

/** A name with a value, and the keys that have it. Many labels, such as ids, belong to one key only. */
interface IndexedLabel {
  /** From `idOf`. */
  readonly id: string;
  keys: string | Set<string>;
}

/** Of a digest in base64. A shorter text stands for itself, so no text can equal a digest. */
const digestLength = 43;

/** The memory of a key and of a label beside their texts, of a key's place in a label and the reverse, and of a set of keys. Measured. */
const keyBytes = 150;
const labelBytes = 130;
const referenceBytes = 8;
const setBytes = 110;
const setMemberBytes = 72;

/** Adding or removing a key takes time by the size of its labels. */
export class LabelIndex {
  /** An estimate. */
  memoryBytes = 0;
  readonly #records: KeyRecords;
  readonly #table: KeyTable;
  readonly #labelsByKey = new Map<string, readonly IndexedLabel[]>();
  readonly #labelsById = new Map<string, IndexedLabel>();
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

  /** Includes keys that have expired or belong to other shards. */
  keysWith(name: string, value: string): Iterable<string> {
    const keys = this.#find(name, value) ?? [];
    return typeof keys === "string" ? [keys] : keys;
  }

  /** For a key that `keysWith` has returned. */
  labelCountOf(key: string): number {
    return this.#labelsByKey.get(key)!.length;
  }

  /** Returns a test of such a key: whether it has a label of that name with one of `values`, or with any if that is null. */
  testFor(name: string, values: ReadonlySet<string> | null): (key: string) => boolean {
    const prefix = prefixOf(name);
    const ids = values && new Set(values.values().map((value) => prefix + shortened(value)));
    return (key) => this.#labelsByKey.get(key)!.some(({ id }) => ids?.has(id) ?? id.startsWith(prefix));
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
    return this.#labelsById.get(idOf(name, value))?.keys;
  }

  #labelledTypeOf(row: number): CollectionRecord | null {
    const type = this.#records.typeOf(row);
    return type === "string" || collectionTypes[type].labelsOf === undefined ? null : collectionTypes[type];
  }

  #insert(key: string, labels: Labels): void {
    if (labels.length === 0) return;
    this.#labelsByKey.set(
      key,
      labels.map(([name, value]) => this.#link(key, idOf(name, value))),
    );
    this.memoryBytes += keyBytes + key.length + labels.length * referenceBytes;
  }

  #link(key: string, id: string): IndexedLabel {
    const label = this.#labelsById.get(id);
    if (label === undefined) {
      const added = { id: flatCopyOf(id), keys: key };
      this.#labelsById.set(added.id, added);
      this.memoryBytes += bytesOf(added);
      return added;
    }
    this.memoryBytes -= bytesOf(label);
    label.keys = typeof label.keys === "object" ? label.keys.add(key) : new Set([label.keys, key]);
    this.memoryBytes += bytesOf(label);
    return label;
  }

  #delete(key: string): void {
    const labels = this.#labelsByKey.get(key);
    this.#unread.delete(key);
    if (labels === undefined) return;
    this.#labelsByKey.delete(key);
    this.memoryBytes -= keyBytes + key.length + labels.length * referenceBytes;
    // A key may have a label twice.
    for (const label of new Set(labels)) {
      const { id, keys } = label;
      this.memoryBytes -= bytesOf(label);
      if (typeof keys === "object" && keys.delete(key) && keys.size > 0) this.memoryBytes += bytesOf(label);
      else this.#labelsById.delete(id);
    }
  }
}

function bytesOf({ id, keys }: IndexedLabel): number {
  return labelBytes + id.length + (typeof keys === "object" ? setBytes + keys.size * setMemberBytes : 0);
}

function idOf(name: string, value: string): string {
  return prefixOf(name) + shortened(value);
}

/** What the ids of all labels with this name begin with, and no others. */
function prefixOf(name: string): string {
  const short = shortened(name);
  return String.fromCharCode(short.length) + short;
}

function shortened(text: string): string {
  if (text.length < digestLength) return text;
  return new Bun.CryptoHasher("sha256").update(text, "latin1").digest("base64url");
}
