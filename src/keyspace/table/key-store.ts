// The keys of one database, whole: what is stored for each, and the three indexes. Only `Database` changes them.
//
//   name ──────────► table ─────┐
//   creation ──────► order ─────┼──► row ──► record: name and value
//   deadline ──────► deadlines ─┘
//
// Unused memory is freed by `defragment`, which is to be called repeatedly between commands: it moves records and rows.
// Only `HashExpiries` may keep the number of a row across that call.

import { recordGarbage } from "../../base/command-garbage.ts";
import type { Forkable } from "../../values/pages/forkable.ts";
import { announceCopy } from "../../values/pages/before-copy.ts";
import { ByteRange, type ByteString } from "../../base/byte-range.ts";
import { expiryBytes } from "../../values/collections/data-size.ts";
import { type ColdValue, isLost } from "../records/cold-records.ts";
import type { KeyRows } from "../records/key-rows.ts";
import { OpenCollections } from "../records/open-collections.ts";
import { DeadlineHeap } from "./deadline-heap.ts";
import { KeyEntry, type StoredKey } from "../key-entry.ts";
import { HashExpiries } from "./hash-expiries.ts";
import { KeyOrder } from "./key-order.ts";
import { KeyRecords } from "../records/key-records.ts";
import { KeyTable } from "./key-table.ts";
import type { NewValue } from "../../values/value.ts";
import type { KeysFork } from "../snapshots/keys-fork.ts";
import type { TieredKeys } from "../tier/tiered-keys.ts";
import { LabelIndex } from "./label-index.ts";

/** INFO's average time to live looks at fewer than twice this many keys of a database. */
const ttlSamplesMax = 1000;

/** In blocks, which take up to 0.1 ms each. */
const discardedAtOnce = 16;
const releasedRowsAtOnce = 4000;
const removedAtOnce = 64;
const garbageBytesPerRemoval = 256;

export class KeyStore {
  readonly records: KeyRecords;
  readonly rows: KeyRows;
  readonly table: KeyTable;
  readonly order: KeyOrder;
  readonly deadlines: DeadlineHeap;
  readonly hashExpiries: HashExpiries;
  readonly labels: LabelIndex;
  /** Null until a tier looks at these keys. */
  tiered: TieredKeys | null = null;
  /** The readers of an earlier state of these keys. Each is notified before a change. */
  forks: readonly KeysFork[] = [];
  /** While the keys are discarded: the rows that may still have a cold value. */
  #unreleased: Iterator<number, void> | null = null;
  /** The entry of the key that was looked up by a range last. */
  readonly #entryByRange = new KeyEntry(this, 0, null);

  constructor(open = new OpenCollections()) {
    this.records = new KeyRecords(open);
    this.rows = this.records.rows;
    this.table = new KeyTable(this.records);
    this.order = new KeyOrder(this.rows);
    this.deadlines = new DeadlineHeap(this.rows);
    this.hashExpiries = new HashExpiries(this.records);
    this.labels = new LabelIndex(this.records, this.table);
  }

  /** See `Keyspace.dataBytes`. */
  get dataBytes(): number {
    return this.records.dataBytes + this.deadlines.size * expiryBytes;
  }

  hasExpiry(row: number): boolean {
    return this.rows.placeOf(row) >= 0;
  }

  /** Whether the key's expiry time is at or before `dueMs`. */
  isExpired(row: number, dueMs: number): boolean {
    return this.hasExpiry(row) && this.deadlines.deadlineOf(row) <= dueMs;
  }

  /** For read-only use: a packed collection stays packed. */
  entryOf(row: number): KeyEntry {
    return new KeyEntry(this, row, null, true);
  }

  /** For a command that uses the key. Like the range itself, the entry for a range is reused: it is valid until the next such call. */
  entryFor(row: number, key: ByteString): KeyEntry {
    return typeof key === "string" ? new KeyEntry(this, row, key) : this.#entryByRange.moveTo(row, key);
  }

  /** See `Database.averageTtl`. */
  averageTtl(nowMs: number): number {
    const { deadlines } = this;
    // Spread evenly over the heap, whose front holds the nearest deadlines.
    const step = Math.max(1, Math.floor(deadlines.size / ttlSamplesMax));
    let total = 0;
    let samples = 0;
    for (let at = 0; at < deadlines.size; at += step) {
      total += Math.max(0, deadlines.deadlineAt(at) - nowMs);
      samples++;
    }
    return samples === 0 ? 0 : Math.floor(total / samples);
  }

  /** Gives a new row, whose sequence is above all others, its name and value. The name is not in use. `mayPack`: the caller does not use the value afterwards. */
  place(row: number, key: ByteString, value: NewValue, mayPack = false): void {
    this.records.create(row, key, value, mayPack);
    this.table.add(key, row);
    this.order.append(row);
    if (typeof value === "object" && !(value instanceof ByteRange)) this.labels.add(row);
  }

  /** As `place`, for a value that is lost, or that the tier of this store has. */
  placeCold(row: number, key: ByteString, cold: ColdValue): void {
    if (!isLost(cold)) this.tiered!.addUser(cold);
    this.records.createCold(row, key, cold);
    this.table.add(key, row);
    this.order.append(row);
    this.labels.add(row);
  }

  /** Takes out a key without a deadline. */
  delete(row: number, key: ByteString): void {
    this.labels.remove(row);
    this.table.delete(key, row);
    this.order.delete(row);
    this.records.delete(row);
    this.rows.delete(row);
  }

  /** Takes out a key with all that refers to it. */
  remove(row: number): void {
    const entry = this.entryOf(row);
    this.hashExpiries.remove(entry);
    if (this.hasExpiry(row)) this.deadlines.delete(row);
    this.delete(row, entry.key);
  }

  /** The same for all keys whose sequence is above `lastSequence`, newest first. */
  removeAfter(lastSequence: number): void {
    for (;;) {
      const newest = this.order.descendingFrom(Number.MAX_SAFE_INTEGER).take(removedAtOnce).toArray();
      const created = newest.filter((row) => this.rows.sequenceOf(row) > lastSequence);
      for (const row of created) this.remove(row);
      recordGarbage(created.length * garbageBytesPerRemoval);
      if (created.length < removedAtOnce) return;
    }
  }

  /** See `Database.restore`. The name is not stored yet. */
  restore(stored: StoredKey, accessedMs: number, cold: ColdValue | null): void {
    const { key, value, expireAtMs } = stored;
    const row = this.rows.add(stored.version, stored.sequence, accessedMs);
    if (cold === null) {
      this.place(row, key, value, true);
      this.records.packText(row);
    } else this.placeCold(row, key, cold);
    if (stored.rawEncoded) this.records.setRaw(row, true);
    if (expireAtMs !== 0) this.deadlines.push(row, expireAtMs);
    if (typeof value === "object") this.hashExpiries.update(new KeyEntry(this, row, key));
    this.records.measure();
  }

  /** To be called before anything about `entry` changes. */
  keepForForks(entry: KeyEntry): void {
    if (this.forks.length > 0) announceCopy();
    for (let at = 0, { forks } = this; at < forks.length; at++) forks[at]!.keep(entry);
  }

  /** To be called after its value was changed in place. */
  checkKeptForForks(entry: KeyEntry): void {
    for (let at = 0; at < this.forks.length; at++) this.forks[at]!.checkKept(entry);
  }

  /** See `Database.earliestKey`. */
  earliestKey(sparesKeys: boolean): string | null {
    const { deadlines, hashExpiries } = this;
    if (sparesKeys || hashExpiries.firstMs < deadlines.firstMs) return hashExpiries.first?.key ?? null;
    return deadlines.size === 0 ? null : this.entryOf(deadlines.rowAt(0)).key;
  }

  /** Whether the key or one of its fields has a deadline up to `nowMs`. */
  expiresBy(row: number, nowMs: number): boolean {
    if (this.hasExpiry(row) && this.deadlines.deadlineOf(row) <= nowMs) return true;
    const { hashExpiries } = this;
    return hashExpiries.size > 0 && (hashExpiries.fieldsOf(row)?.earliestMs ?? Infinity) <= nowMs;
  }

  /** See `Database.fieldExpiryAt`. */
  fieldExpiryAt(key: string, rank: number): { readonly name: string; readonly atMs: number } | null {
    const row = this.hashExpiries.size === 0 ? 0 : this.table.rowOf(key);
    return row === 0 ? null : (this.hashExpiries.fieldsOf(row)?.at(rank) ?? null);
  }

  /** See `KeyRecords.lastUsedRow`. */
  get lastUsedKey(): string | null {
    return this.records.lastUsedRow === 0 ? null : this.records.nameOf(this.records.lastUsedRow);
  }

  /** See `Database.tieredValueOf`. */
  tieredValueOf(key: ByteString): ColdValue | Forkable | null {
    const { records, table, tiered } = this;
    if (tiered === null || tiered.coldCount + tiered.tier.pages.coldCount === 0) return null;
    const row = table.rowOf(key);
    const object = records.seenObjectOf(row);
    if (object === null) return records.cold.lostRows.has(row) ? null : records.cold.of(row);
    return object.pagedBytes > 0 && tiered.tier.pages.coldCount > 0 ? object : null;
  }

  /** Loads the value of a key if it is cold. */
  loadValue(key: string): void {
    const row = this.table.rowOf(key);
    if (this.records.cold.of(row) !== null) this.records.cold.loaded(row);
  }

  /** The keys whose values are lost, oldest first. */
  get lostEntries(): KeyEntry[] {
    const entries = Array.from(this.records.cold.lostRows, (row) => this.entryOf(row));
    return entries.sort((a, b) => a.sequence - b.sequence);
  }

  /** No more keys can be added. */
  get isFull(): boolean {
    return this.records.isFull;
  }

  /** Looks at up to `countMax` records and rows each. No collection is open. False when nothing is left to do for now. */
  defragment(countMax: number): boolean {
    const { records, rows } = this;
    records.measure();
    const hasMovedRecords = records.defragment(countMax);
    const hasMovedRows = rows.defragment(countMax, (from, to) => this.#renumber(from, to));
    const hasMovedChunks = this.order.defragment(countMax);
    return hasMovedRecords || hasMovedRows || hasMovedChunks;
  }

  /** Frees the memory of discarded keys, some MB at a time. False when nothing is left. */
  discard(): boolean {
    this.tiered?.tier.forget(this.tiered);
    if (this.tiered !== null && this.tiered.coldCount > 0) return this.#releaseCold(this.tiered);
    const parts = [this.table, this.order, this.deadlines, this.records, this.rows];
    return parts.some((part) => part.discard(discardedAtOnce));
  }

  #releaseCold(tiered: TieredKeys): true {
    const { deadlines, order, records } = this;
    // Kept keys are in no order, but all are in the heap.
    this.#unreleased ??= order.size > 0 ? order.ascending() : rowsIn(deadlines);
    for (let left = releasedRowsAtOnce; left > 0 && tiered.coldCount > 0; left--) {
      const cold = records.cold.of(this.#unreleased.next().value!);
      if (cold !== null && !isLost(cold)) tiered.dropped(cold);
    }
    return true;
  }

  #renumber(from: number, to: number): void {
    const { records } = this;
    records.rowMoved(from, to);
    const key = records.nameOf(to);
    this.table.renumber(key, from, to);
    this.order.renumber(from, to);
    this.deadlines.renumber(to);
    this.hashExpiries.renumber(new KeyEntry(this, to, key));
  }
}

function* rowsIn(deadlines: DeadlineHeap): Generator<number, void, void> {
  for (let place = 0; place < deadlines.size; place++) yield deadlines.rowAt(place);
}
