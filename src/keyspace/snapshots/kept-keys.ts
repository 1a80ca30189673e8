// The old values of keys that have changed before a fork of their database has read them. Under load there are millions, so they are
// stored in blocks like live keys: as objects they stalled the node for a quarter of a second at a time.

import { recordGarbage } from "../../base/command-garbage.ts";
import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import { type EncodedValue, KeyEntry, type WrittenKey } from "../key-entry.ts";
import { KeyStore } from "../table/key-store.ts";
import { type NewValue, pagedBytesOf, type Value } from "../../values/value.ts";
import { coldBytesMax } from "../tier/tiered-keys.ts";
import type { Tier } from "../tier/tier.ts";
import type { OpenCollections } from "../records/open-collections.ts";
import type { StringBuffer } from "../../values/string/string-buffer.ts";

/** Keys with different names, which are added in any order and taken oldest first. */
export class KeptKeys {
  /**
   * To be discarded at the end. Its creation order is unused: the expiry heap orders the rows by their sequence, and a row's
   * access time holds its expiry time.
   */
  readonly store: KeyStore;
  /** The row of the key that was taken last, whose long text may still be read; 0 before the first. */
  #takenRow = 0;
  readonly tier: Tier | null;

  /** Both are those of the live keys. */
  constructor(open: OpenCollections, tier: Tier | null = null) {
    this.store = new KeyStore(open);
    this.tier = tier;
  }

  /** The sequence of the oldest key; Infinity if there is none. */
  get firstSequence(): number {
    return this.store.deadlines.firstMs;
  }

  has(key: string): boolean {
    return this.store.table.rowOf(key) !== 0;
  }

  /** As `KeyRecords.seenValueOf`; undefined if the key is not kept. */
  get(key: string): Value | undefined {
    const row = this.store.table.rowOf(key);
    return row === 0 ? undefined : this.store.records.seenValueOf(row);
  }

  /** Keeps `entry` as it is, with a `value` of its own. That goes to the tier if live values do; pages move by themselves. */
  add(entry: KeyEntry, value: NewValue): void {
    const { totalBytes } = this.store.records;
    const row = this.#place(entry, value);
    // No command is charged for this copy, so nothing else would have the memory checked while one runs.
    recordGarbage(Math.max(0, this.store.records.totalBytes - totalBytes));
    if (this.tier === null) return;
    if (this.tier.hasRoomFor(this.store.records.hotBytes)) return;
    const tiered = this.tier.keysOf(this.store);
    const hasPages = pagedBytesOf(this.store.records.seenObjectOf(row) ?? 0) > 0;
    const bytes = hasPages ? 0 : tiered.movableBytesOf(row);
    if (bytes > 0 && bytes <= coldBytesMax && !tiered.mustStay(row)) tiered.spill(row, 0);
  }

  /** The same for a key whose value is cold. */
  addCold(entry: KeyEntry): void {
    new KeyEntry(this.store, this.#place(entry, 0), null).shareColdValue(entry);
  }

  #place(entry: KeyEntry, value: NewValue): number {
    const { deadlines, records, rows, table } = this.store;
    const row = rows.add(entry.version, entry.sequence, entry.expireAtMs);
    records.create(row, entry.key, value, true);
    records.setRaw(row, entry.rawEncoded);
    table.add(entry.key, row);
    deadlines.push(row, entry.sequence);
    return row;
  }

  /** Removes and returns the oldest key, which must exist. The result is valid until the next call. */
  takeFirst(): WrittenKey {
    const { deadlines, table } = this.store;
    this.deleteTaken();
    const row = deadlines.rowAt(0);
    const taken = new TakenKey(new KeyEntry(this.store, row, null, true));
    deadlines.delete(row);
    table.delete(taken.key, row);
    this.#takenRow = row;
    return taken;
  }

  /** The key that was taken last is no longer read. To be called before the store is discarded. */
  deleteTaken(): void {
    if (this.#takenRow === 0) return;
    this.store.records.delete(this.#takenRow);
    this.store.rows.delete(this.#takenRow);
    this.#takenRow = 0;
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

  get encoded(): EncodedValue | null {
    return this.#entry.encoded;
  }

  get textBuffer(): StringBuffer | null {
    return this.#entry.textBuffer;
  }

  get cold(): KeyEntry["cold"] {
    return this.#entry.cold;
  }

  get seenObject(): KeyEntry["seenObject"] {
    return this.#entry.seenObject;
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
