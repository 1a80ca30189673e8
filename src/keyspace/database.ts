// One numbered database: keys by name, by order of creation and by deadline. Every change goes through here, so that the
// three indexes agree and each change takes a revision of its own. Knows nothing of commands; its clock is the keyspace's.
//
// A key whose deadline has come is gone: `find`, `scan`, `randomEntry` and `entries` do not show it. The keyspace frees
// such keys a bounded number an entry (`Keyspace.beginEntry`), so for a while they may still be stored, and counted by
// `size`, as in Redis.
//
// How the keys lie in memory is the affair of `key-store.ts`; test/bench/keyspace.ts measures it.

import { Heap } from "../base/heap.ts";
import type { Random } from "../base/random.ts";
import type { ValueBytes } from "../base/value-bytes.ts";
import { type FieldDeadlines, fieldsExpireBefore } from "../values/hash/field-deadlines.ts";
import { HashValue } from "../values/hash/hash-value.ts";
import { FrozenKeys, type Moment } from "./frozen-keys.ts";
import { KeyEntry, type ScanStep, type StoredKey } from "./key-entry.ts";
import { KeyStore } from "./key-store.ts";
import type { KeyChange } from "./keyspace-observer.ts";
import type { KeyspaceCounters } from "./keyspace-counters.ts";
import type { SlotRange } from "../shard-state/slots.ts";
import { SlotIndex } from "./slot-index.ts";
import type { Timeline } from "./timeline.ts";
import type { StoredString } from "./string-value.ts";
import { type NewValue, valueType } from "./value.ts";

/** RANDOMKEY tries this often to hit a live key before it walks to the next one, as Redis does. */
const randomTriesMax = 100;

/** Smaller databases are in the processor's cache anyway. */
const lookAheadSizeMin = 5000;

/** A key to come back to, also when it has another row by then. */
export interface KeySight {
  readonly sequence: number;
  readonly row: number;
}

export class Database {
  readonly index: number;
  readonly #timeline: Timeline;
  readonly #counters: KeyspaceCounters;
  #keys = new KeyStore();
  /** Of the hashes that have fields with deadlines. */
  #fieldDeadlines = new Heap<FieldDeadlines>(fieldsExpireBefore);
  #lastSequence = 0;
  /** What was removed at once, until all its memory is given back. */
  readonly #discarded: KeyStore[] = [];
  /** These keys as they were, while somebody reads that: told of each change before it happens. */
  #frozen: FrozenKeys | null = null;

  constructor(index: number, timeline: Timeline, counters: KeyspaceCounters) {
    this.index = index;
    this.#timeline = timeline;
    this.#counters = counters;
  }

  /** Count of stored keys, those whose deadline has come but that are not freed yet included. */
  get size(): number {
    return this.#keys.table.size;
  }

  /** Count of stored keys with a deadline. */
  get volatileSize(): number {
    return this.#keys.deadlines.size;
  }

  /** See `Keyspace.dataBytes`. */
  get dataBytes(): number {
    return this.#keys.dataBytes;
  }

  /** See `Collection.overheadBytes`. */
  get overheadBytes(): number {
    return this.#keys.records.overheadBytes;
  }

  /** What keys and values take of memory, but for objects. */
  get storedBytes(): number {
    const { order, records, rows } = this.#keys;
    return records.totalBytes + rows.totalBytes + order.totalBytes;
  }

  /** The earliest deadline of a stored key or of a field of one, milliseconds since 1970; Infinity when there is none. */
  get nextDeadlineMs(): number {
    const fieldMs = this.#fieldDeadlines.first?.rankMs ?? Infinity;
    return Math.min(this.#keys.deadlines.firstMs, fieldMs);
  }

  /** The highest sequence given to a key so far. */
  get lastSequence(): number {
    return this.#lastSequence;
  }

  /** Tells that the first `count` of `keys`, at most `lookAheadMax`, are about to be looked for: that takes less time then. */
  lookAhead(keys: readonly string[], count: number): void {
    if (this.size >= lookAheadSizeMin) this.#keys.table.lookAhead(keys, count);
  }

  /** For a command that changes keys: the key, unless its deadline has come. Notes the access. */
  find(key: string): KeyEntry | undefined {
    const entry = this.#current(key);
    if (entry === undefined) return undefined;
    if (this.#frozen !== null) this.#frozen.keep(entry);
    this.#noteAccess(entry, this.#timeline.accessMs);
    return entry;
  }

  /** For a command that answers what a key holds: as {@link find}, and counts as a hit or a miss. */
  read(key: string): KeyEntry | undefined {
    const entry = this.inspect(key);
    if (entry === undefined) return undefined;
    const { isRead, accessMs } = this.#timeline;
    // Some commands change what they have read.
    if (this.#frozen !== null && !isRead) this.#frozen.keep(entry);
    this.#noteAccess(entry, accessMs);
    return entry;
  }

  /** As {@link read}, and notes the access at `nowMs` even for a client that wants none noted. */
  touch(key: string, nowMs: number): KeyEntry | undefined {
    const entry = this.inspect(key);
    if (entry !== undefined) this.#noteAccess(entry, Math.floor(nowMs));
    return entry;
  }

  /** For a command that tells about keys (TTL, TYPE, EXISTS, OBJECT): as {@link read}, without noting the access. */
  inspect(key: string, tellsOfMiss = true): KeyEntry | undefined {
    const entry = this.#current(key);
    if (entry !== undefined) this.#counters.hits++;
    else {
      this.#counters.misses++;
      if (tellsOfMiss) this.#timeline.observer?.keyMissed(this.index, key);
    }
    return entry;
  }

  /** The key, unless its deadline has come; leaves no trace. `isSeenOnly`: see {@link KeyEntry}. */
  peek(key: string, isSeenOnly = false): KeyEntry | undefined {
    const row = this.#keys.table.rowOf(key);
    return row === 0 || this.#isExpired(row) ? undefined : new KeyEntry(this.#keys, row, key, isSeenOnly);
  }

  /** As {@link peek}, also if its deadline has come. */
  peekStored(key: string): KeyEntry | undefined {
    const row = this.#keys.table.rowOf(key);
    return row === 0 ? undefined : this.#entryOf(row);
  }

  /**
   * Creates `key`, or replaces its value and drops its deadline; its place in the order of creation stays. Here and below,
   * `event` is for {@link KeyspaceObserver}.
   */
  set(key: string, value: NewValue, event?: string): KeyEntry {
    const keys = this.#keys;
    const stored = keys.table.rowOf(key);
    if (stored !== 0) {
      const entry = new KeyEntry(keys, stored, key);
      if (!this.#isExpired(stored)) {
        this.#reset(entry, value, event);
        return entry;
      }
      this.#drop(entry);
    }
    const entry = new KeyEntry(keys, this.#create(key, value), key);
    if (typeof value === "object") this.#placeFields(entry);
    this.#timeline.note("created", this.index, key, event);
    this.#noteCreation(key, value);
    return entry;
  }

  /** As {@link set} for a string that nobody changes further: most of the time that takes no entry. */
  put(key: string, value: StoredString | ValueBytes): void {
    const { accessMs, frequency } = this.#timeline;
    const { records, rows, table } = this.#keys;
    const row = table.rowOf(key);
    const isPlain = this.#frozen === null && frequency === null;
    if (isPlain && row === 0) {
      records.packText(this.#create(key, value));
      this.#timeline.note("created", this.index, key);
      return;
    }
    if (!isPlain || this.#isVolatile(row) || this.#fieldDeadlines.size > 0)
      return this.set(key, value).packText();
    records.replacePacked(row, value);
    rows.setAccessedMs(row, accessMs);
    this.#renew(row);
    this.#timeline.note("changed", this.index, key);
  }

  /** Gives a row to a key that is not there. */
  #create(key: string, value: NewValue): number {
    const timeline = this.#timeline;
    timeline.revision += 1;
    this.#lastSequence += 1;
    this.#markUsed();
    const accessedMs = timeline.frequency?.ofNew(timeline.accessMs) ?? timeline.accessMs;
    const row = this.#keys.rows.add(timeline.revision, this.#lastSequence, accessedMs);
    this.#keys.place(row, key, value);
    return row;
  }

  /** Gives a key that is there another value, and takes its deadline. */
  #reset(entry: KeyEntry, value: NewValue, event?: string): void {
    if (this.#frozen !== null) this.#frozen.keep(entry, true);
    this.#dropDeadline(entry);
    if (this.#timeline.frequency !== null) this.#noteAccess(entry, this.#timeline.accessMs);
    this.replaceValue(entry, value, event);
  }

  /** As {@link set}; whoever listens hears of a new key also when there was one, which Redis deletes before. */
  setAnew(key: string, value: NewValue, event?: string): KeyEntry {
    if (this.#timeline.observer !== null && this.peek(key) !== undefined) this.notice(key, "new");
    const entry = this.set(key, value, event);
    this.#noteCreation(key, value);
    return entry;
  }

  #noteCreation(key: string, value: NewValue): void {
    const { waiters } = this.#timeline;
    if (waiters.count > 0) waiters.signal(this.index, key, valueType(value));
  }

  /** Gives `entry` another value and keeps its deadline. The new value is not `rawEncoded`, unless the caller says so after. */
  replaceValue(entry: KeyEntry, value: NewValue, event?: string): void {
    if (this.#frozen !== null) this.#frozen.keep(entry, true);
    if (this.#fieldDeadlines.size > 0) this.release(entry);
    const { accessMs, frequency } = this.#timeline;
    this.#keys.records.replace(entry.row, value);
    // A frequency was noted when the key was found.
    if (frequency === null) entry.accessedMs = accessMs;
    this.changed(entry, event);
  }

  /** To be called after a value was changed in place. A collection without elements takes its key along. */
  changed(entry: KeyEntry, event?: string): void {
    const object = this.#keys.records.heldObjectOf(entry.row);
    if (this.#frozen !== null) this.#frozen.noteChange(entry);
    if (object !== null) {
      if (object.isSpent) return this.#drop(entry, "emptied", event);
      if (object instanceof HashValue) this.#placeFields(entry);
    }
    this.#renew(entry.row);
    this.#timeline.note("changed", this.index, entry.key, event);
  }

  /** Tells observers and feeds of an event that goes with a change and is none of its own. Changes nothing. */
  notice(key: string, event: string): void {
    this.#timeline.notice(this.index, key, event);
  }

  /** Removes `key`; false when there was none, or only one whose deadline had come. */
  remove(key: string, event?: string): boolean {
    const row = this.#keys.table.rowOf(key);
    if (row === 0) return false;
    const live = !this.#isExpired(row);
    this.#drop(new KeyEntry(this.#keys, row, key), "removed", event);
    return live;
  }

  /** Removes `key` to make room, unless it has changed after `revision`. False when it stays, or there was none. */
  evict(key: string, revision: number): boolean {
    const entry = this.peek(key);
    if (entry === undefined || entry.version > revision) return false;
    this.#drop(entry, "evicted");
    this.#counters.evicted++;
    return true;
  }

  /** `deadlineMs` is an integer, milliseconds since 1970. With one that has come already the key is removed. */
  setExpiry(entry: KeyEntry, deadlineMs: number, event?: string): void {
    if (deadlineMs <= this.#timeline.dueMs) return this.#drop(entry, "removed");
    if (this.#frozen !== null) this.#frozen.keep(entry);
    this.#dropDeadline(entry);
    this.#keys.deadlines.push(entry.row, deadlineMs);
    this.#renew(entry.row);
    this.#timeline.note("deadlineSet", this.index, entry.key, event);
  }

  clearExpiry(entry: KeyEntry): void {
    if (!this.#isVolatile(entry.row)) return;
    if (this.#frozen !== null) this.#frozen.keep(entry);
    this.#dropDeadline(entry);
    this.#renew(entry.row);
    this.#timeline.note("deadlineCleared", this.index, entry.key);
  }

  /** A stored key drawn evenly, or one with a deadline; undefined without any, or when its deadline has come. */
  sample(random: Random, isVolatile: boolean): KeyEntry | undefined {
    const { deadlines, order } = this.#keys;
    if (isVolatile && deadlines.size === 0) return undefined;
    const row = isVolatile ? deadlines.rowAt(random.below(deadlines.size)) : order.random(random);
    return row === 0 || this.#isExpired(row) ? undefined : this.#entryOf(row);
  }

  /** A live key drawn evenly; undefined when there is none. */
  randomEntry(random: Random): KeyEntry | undefined {
    const { order, rows } = this.#keys;
    let row = 0;
    for (let tries = 0; tries < randomTriesMax; tries++) {
      row = order.random(random);
      if (row === 0) return undefined;
      if (this.#isListed(row)) return this.#entryOf(row);
    }
    // Staged keys are among the newest.
    if (this.#timeline.stagings.size > 0) row = order.ascending().next().value ?? row;
    // Nearly all stored keys wait to be freed: take the next live one.
    for (const older of order.descendingFrom(rows.sequenceOf(row)))
      if (this.#isListed(older)) return this.#entryOf(older);
    for (const any of order.descendingFrom(this.#lastSequence))
      if (this.#isListed(any)) return this.#entryOf(any);
    return undefined;
  }

  /**
   * One step of a walk over all keys, from the newest to the oldest: visits up to `count` stored keys from `cursor` on (0 =
   * from the start) and returns the live ones. A key that is there for the whole walk is returned once; keys created
   * meanwhile are not and cannot prolong it. The cursor is the sequence of the key to visit next, the same on every
   * replica, and good for ever. `count` is at least 1. With `showsAll`, expired and staged keys are returned too.
   */
  scan(cursor: number, count: number, showsAll: boolean = false): ScanStep {
    const entries: KeyEntry[] = [];
    let visited = 0;
    const { order, rows } = this.#keys;
    for (const row of order.descendingFrom(cursor === 0 ? this.#lastSequence : cursor)) {
      if (visited === count) return { cursor: rows.sequenceOf(row), entries };
      visited += 1;
      if (showsAll || this.#isListed(row)) entries.push(this.#entryOf(row));
    }
    return { cursor: 0, entries };
  }

  /** The live keys, oldest first. The database must not change meanwhile. */
  *entries(): Generator<KeyEntry, void, undefined> {
    for (const row of this.#keys.order.ascending()) if (this.#isListed(row)) yield this.#entryOf(row);
  }

  /** All stored keys, oldest first, those that wait to be freed included: what a digest or a snapshot must cover. */
  *storedEntries(): Generator<KeyEntry, void, undefined> {
    for (const row of this.#keys.order.ascending()) yield this.#entryOf(row);
  }

  /**
   * About the mean time to live of the keys with a deadline, milliseconds from `nowMs` on; 0 without such keys. With many,
   * the mean of a sample, as in Redis: the cost is bounded.
   */
  averageTtl(nowMs: number): number {
    return this.#keys.averageTtl(nowMs);
  }

  /**
   * The stored keys as they are at `moment`, which is now, to be read while they change; there are no others frozen. They go
   * with the keys when databases are swapped, until `thaw`.
   */
  freeze(moment: Moment): FrozenKeys {
    this.#frozen = new FrozenKeys(this.index, this.#lastSequence, this.#keys, moment);
    return this.#frozen;
  }

  /** Nobody reads on what was frozen here, wherever those keys are by now. */
  thaw(frozen: FrozenKeys): void {
    this.#discarded.push(...frozen.leftOver);
    this.#frozen = null;
  }

  /** Removes all keys; the order of creation counts on. */
  clear(): void {
    this.#timeline.removedKeys?.addFlushed(this.index, this.#keys);
    if (this.#frozen === null) this.#discarded.push(this.#keys);
    else this.#frozen.leaveAlone();
    this.#frozen = null;
    this.#keys = new KeyStore();
    this.#fieldDeadlines = new Heap(fieldsExpireBefore);
    this.#timeline.revision += 1;
    this.#timeline.noteAll(this.index);
  }

  /**
   * Adds `key` as it was when a snapshot was taken, deadline included, without a revision of its own. Its sequence is above
   * `lastSequence`. False when its name is stored already.
   */
  restore(stored: StoredKey, accessedMs: number): boolean {
    const keys = this.#keys;
    const { key, value, expireAtMs } = stored;
    if (keys.table.rowOf(key) !== 0) return false;
    this.#lastSequence = stored.sequence;
    this.#markUsed();
    const row = keys.rows.add(stored.version, stored.sequence, accessedMs);
    keys.place(row, key, value, true);
    keys.records.packText(row);
    if (stored.rawEncoded) keys.records.setRaw(row, true);
    if (expireAtMs !== 0) keys.deadlines.push(row, expireAtMs);
    if (typeof value === "object") this.#placeFields(new KeyEntry(keys, row, key));
    keys.records.measure();
    return true;
  }

  /** After the last {@link restore}: sequences go on behind `lastSequence`, which a key that is gone may have had. */
  resume(lastSequence: number): void {
    this.#lastSequence = lastSequence;
  }

  /** Frees the key with the earliest deadline, or the field if one has an earlier one; with `sparesKeys` only a due field. True for a field. */
  dropEarliest(sparesKeys = false): boolean {
    const { deadlines } = this.#keys;
    const fields = this.#fieldDeadlines.first;
    const isField =
      (fields?.rankMs ?? Infinity) < (sparesKeys ? this.#timeline.dueMs + 1 : deadlines.firstMs);
    if (isField) this.#dropField(fields!);
    else if (!sparesKeys && deadlines.size > 0) this.#drop(this.#entryOf(deadlines.rowAt(0)));
    return isField;
  }

  /** The name of the key that `dropEarliest` would free or change; null for none. */
  earliestKey(sparesKeys = false): string | null {
    const { deadlines } = this.#keys;
    const fields = this.#fieldDeadlines.first;
    if (sparesKeys || (fields?.rankMs ?? Infinity) < deadlines.firstMs) return fields?.entry?.key ?? null;
    return deadlines.size === 0 ? null : this.#entryOf(deadlines.rowAt(0)).key;
  }

  /** Whether the key or one of its fields has a deadline in (clock, nowMs], or one that has come but is not freed yet. */
  expiresBy(key: string, nowMs: number): boolean {
    const entry = this.peek(key);
    if (entry === undefined) return false;
    if (this.#isVolatile(entry.row) && entry.expireAtMs <= nowMs) return true;
    return this.#fieldDeadlines.size > 0 && (this.#fieldsOf(entry)?.earliestMs ?? Infinity) <= nowMs;
  }

  /** To be called before the value of `entry` becomes that of another key: what the database keeps about it ends here. */
  release(entry: KeyEntry): void {
    const fields = this.#fieldsOf(entry);
    // The value may have another key by now.
    if (fields === null || fields.heapIndex < 0 || fields.entry?.is(entry) !== true) return;
    this.#fieldDeadlines.delete(fields);
    fields.entry = null;
  }

  get pinnedSlot(): number | null {
    return this.#slots().pinnedSlot;
  }

  /** Count of stored keys in a slot of Redis Cluster. 10 us, however many there are. */
  countInSlot(slot: number): number {
    return this.#slots().countIn(slot);
  }

  /** Adds to `counts`, by slot, the stored keys of slots in a row. */
  countInSlots(range: SlotRange, counts: Float64Array, pins = this.#timeline.pins): void {
    this.#slots(pins).countEachIn(range, counts);
  }

  /** The live keys of slots in a row, in an order of this process. The database must not change meanwhile. */
  *entriesInSlots(range: SlotRange, pins = this.#timeline.pins): Generator<KeyEntry, void, undefined> {
    for (const row of this.#slots(pins).rowsIn(range)) if (!this.#isExpired(row)) yield this.#entryOf(row);
  }

  /** The first `countMax` of these keys, to be found again by {@link seen}. Half as long as with an entry for each. */
  sightsInSlots(range: SlotRange, countMax: number): KeySight[] {
    const sights: KeySight[] = [];
    for (const row of this.#slots().rowsIn(range)) {
      if (sights.length >= countMax) break;
      if (!this.#isExpired(row)) sights.push({ sequence: this.#keys.rows.sequenceOf(row), row });
    }
    return sights;
  }

  /** The key that was seen then, unless its deadline has come. */
  seen({ sequence, row }: KeySight): KeyEntry | undefined {
    const { order, rows } = this.#keys;
    const found = rows.isOf(row, sequence) ? row : order.rowOf(sequence);
    return found === 0 || this.#isExpired(found) ? undefined : this.#entryOf(found);
  }

  /** See `Keyspace.defragment`. */
  defragment(countMax: number, isIdle = false): boolean {
    const [discarded] = this.#discarded;
    if (discarded !== undefined && !discarded.discard()) this.#discarded.shift();
    return this.#keys.defragment(countMax, isIdle) || discarded !== undefined;
  }

  /** See `KeyStore.isCrowded`. */
  get isCrowded(): boolean {
    return this.#keys.isCrowded;
  }

  /** There is no room for more keys. */
  get isFull(): boolean {
    return this.#keys.isFull;
  }

  /** Swaps everything but the numbers of the two. */
  swapWith(other: Database): void {
    [this.#keys, other.#keys] = [other.#keys, this.#keys];
    [this.#fieldDeadlines, other.#fieldDeadlines] = [other.#fieldDeadlines, this.#fieldDeadlines];
    [this.#lastSequence, other.#lastSequence] = [other.#lastSequence, this.#lastSequence];
    [this.#frozen, other.#frozen] = [other.#frozen, this.#frozen];
    this.#markUsed();
    other.#markUsed();
    this.#timeline.noteSwap(this.index, other.index);
  }

  #slots(pins = this.#timeline.pins): SlotIndex {
    return new SlotIndex(this.#keys, pins, this.index);
  }

  #markUsed(): void {
    if (this.index >= this.#timeline.usedDatabases) this.#timeline.usedDatabases = this.index + 1;
  }

  /** `accessMs` is 0 for an access that shall leave no trace. */
  #noteAccess(entry: KeyEntry, accessMs: number): void {
    const { frequency } = this.#timeline;
    if (frequency === null) {
      if (accessMs > entry.accessedMs) entry.accessedMs = accessMs;
    } else if (accessMs !== 0) entry.accessedMs = frequency.afterAccess(entry.accessedMs, accessMs);
  }

  /** The key of a row, for who comes across it on a walk. */
  #entryOf(row: number): KeyEntry {
    return new KeyEntry(this.#keys, row, null, true);
  }

  /** A hash with deadlines is never packed. */
  #fieldsOf({ row }: KeyEntry): FieldDeadlines | null {
    const object = this.#keys.records.heldObjectOf(row);
    return object instanceof HashValue ? object.deadlines : null;
  }

  #isVolatile(row: number): boolean {
    return this.#keys.rows.placeOf(row) >= 0;
  }

  /** Neither expired nor staged by a slot migration. */
  #isListed(row: number): boolean {
    return !this.#isExpired(row) && !this.#timeline.isStaged(this.index, this.#keys, row);
  }

  #isExpired(row: number): boolean {
    return this.#isVolatile(row) && this.#keys.deadlines.deadlineOf(row) <= this.#timeline.dueMs;
  }

  /**
   * The key, unless its deadline has come. A command of the log finds no field either whose deadline has come, even if there
   * were too many to free them all; a read waits until they are freed (`expiresBy`).
   */
  #current(key: string): KeyEntry | undefined {
    const entry = this.peek(key);
    if (entry === undefined || this.#fieldDeadlines.size === 0 || this.#timeline.isRead) return entry;
    const fields = this.#fieldsOf(entry);
    if (fields === null || fields.earliestMs > this.#timeline.dueMs) return entry;
    while (fields.earliestMs <= this.#timeline.dueMs) this.#dropField(fields);
    return this.peek(key);
  }

  /** Removes the field with the earliest deadline, and the key with the last field. */
  #dropField(fields: FieldDeadlines): void {
    const { entry } = fields;
    const hash = entry?.object;
    if (entry === null || !(hash instanceof HashValue)) return;
    if (this.#frozen !== null) this.#frozen.keep(entry);
    const field = fields.earliestField;
    hash.delete(field);
    this.changed(entry, "hexpired");
    this.#timeline.noteExpiredField(this.index, entry.key, field);
  }

  /** Puts the deadlines of a changed hash where they belong now. */
  #placeFields(entry: KeyEntry): void {
    const fields = this.#fieldsOf(entry);
    if (fields === null) return;
    if (fields.heapIndex >= 0) this.#fieldDeadlines.delete(fields);
    fields.entry = entry;
    fields.rankMs = fields.earliestMs;
    if (fields.size > 0) this.#fieldDeadlines.push(fields);
  }

  #renew(row: number): void {
    this.#keys.rows.setVersion(row, this.#timeline.nextRevision(this.#keys.rows, row));
  }

  /** What happened to a key whose deadline has come is that, whoever comes upon it. */
  #drop(entry: KeyEntry, change: KeyChange = "removed", event?: string): void {
    const isExpired = this.#isExpired(entry.row);
    if (this.#frozen !== null) this.#frozen.keep(entry, true);
    if (this.#fieldDeadlines.size > 0) this.release(entry);
    this.#dropDeadline(entry);
    this.#timeline.removedKeys?.add(this.index, entry.key, entry.version);
    this.#timeline.nextRevision(this.#keys.rows, entry.row);
    this.#keys.delete(entry.row, entry.key);
    if (isExpired) this.#timeline.note("expired", this.index, entry.key);
    else this.#timeline.note(change, this.index, entry.key, event);
  }

  /** If it has one. */
  #dropDeadline({ row }: KeyEntry): void {
    if (this.#isVolatile(row)) this.#keys.deadlines.delete(row);
  }
}
