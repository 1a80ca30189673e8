// One numbered database: keys by name, by order of creation and by deadline. Every change goes through here, so that the
// three indexes agree and each change takes a revision of its own. Knows nothing of commands; its clock is the keyspace's.
//
// A key whose deadline has come is gone: `find` and the `listing` do not show it. The keyspace frees
// such keys a bounded number an entry (`Keyspace.beginEntry`), so for a while they may still be stored, and counted by
// `size`, as in Redis.
//
// How the keys lie in memory is the affair of `key-store.ts`; test/bench/keyspace.ts measures it.

import { asString, type ByteRange, type ByteString } from "../base/byte-range.ts";
import type { Pins } from "../shard-state/pins.ts";
import { HashValue } from "../values/hash/hash-value.ts";
import type { KeyChange } from "./change-events.ts";
import { KeysFork } from "./snapshots/keys-fork.ts";
import { KeyEntry, type StoredKey } from "./key-entry.ts";
import { expiredFieldBytes } from "./savepoint/kept-sizes.ts";
import { KeyListing } from "./table/key-listing.ts";
import { KeyStore } from "./table/key-store.ts";
import type { KeyspaceCounters } from "./keyspace-counters.ts";
import { SlotIndex } from "./table/slot-index.ts";
import type { ObservedDetails } from "./observed-details.ts";
import type { ChangeDetails, Timeline } from "./timeline.ts";
import type { StoredString } from "../values/string/string-value.ts";
import { type NewValue, valueType } from "../values/value.ts";
import type { Forkable } from "../values/pages/forkable.ts";
import { type ColdValue, isLost, lostValue } from "./records/cold-records.ts";
import type { Tier } from "./tier/tier.ts";
import type { TieredKeys } from "./tier/tiered-keys.ts";
import type { LabelIndex } from "./table/label-index.ts";
import { formOfType } from "../values/table.ts";

/** Smaller databases are in the processor's cache anyway. */
const lookAheadSizeMin = 5000;

export class Database {
  readonly index: number;
  /** How often `clear` was called in this process. */
  flushCount = 0;
  readonly #timeline: Timeline;
  readonly #counters: KeyspaceCounters;
  #keys: KeyStore;
  #lastSequence = 0;

  constructor(index: number, timeline: Timeline, counters: KeyspaceCounters) {
    this.index = index;
    this.#timeline = timeline;
    this.#counters = counters;
    this.#keys = new KeyStore(timeline.openCollections);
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

  /** The size of the old values that forks of these keys keep, without their pages. */
  get keptBytes(): number {
    return this.#keys.forks.reduce((sum, { keptBytes }) => sum + keptBytes, 0);
  }

  /** What keys and values take of memory, but for objects. */
  get storedBytes(): number {
    const { order, records, rows } = this.#keys;
    return records.totalBytes + rows.totalBytes + order.totalBytes;
  }

  /** The earliest deadline of a stored key or of a field of one, milliseconds since 1970; Infinity when there is none. */
  get nextDeadlineMs(): number {
    return Math.min(this.#keys.deadlines.firstMs, this.#keys.hashExpiries.firstMs);
  }

  /** The highest sequence given to a key so far. */
  get lastSequence(): number {
    return this.#lastSequence;
  }

  /** Tells that the first `count` of `keys`, at most `lookAheadMax`, are about to be looked for: that takes less time then. */
  lookAhead(keys: readonly ByteString[], count: number): void {
    if (this.size >= lookAheadSizeMin) this.#keys.table.lookAhead(keys, count);
  }

  /** For a command that changes keys: the key, unless its deadline has come. Notes the access. Throws as `willChange`. */
  find(key: ByteString): KeyEntry | undefined {
    const entry = this.#current(key);
    if (entry === undefined) return undefined;
    if (this.#isReadLater) this.#keepFound(entry);
    this.#noteAccess(entry, this.#timeline.accessMs);
    return entry;
  }

  /** For a command that answers what a key holds: as {@link find}, and counts as a hit or a miss. */
  read(key: ByteString): KeyEntry | undefined {
    const entry = this.inspect(key);
    if (entry === undefined) return undefined;
    const { isRead, accessMs, savepoint } = this.#timeline;
    // Some commands change what they have read.
    if (this.#isReadLater && !isRead && savepoint?.changer?.onlyReads !== true) this.#keepFound(entry);
    this.#noteAccess(entry, accessMs);
    return entry;
  }

  /**
   * To be called before a change that may copy so many bytes of a value's pages, if `Work.copiedPages` does not cover them. Throws BudgetError
   * if a savepoint has no memory for that. `tables` is as for `KeptSizes.copies`.
   */
  willChange(entry: KeyEntry, bytes: number, tables?: { bytes: number; bytesMax: number }): void {
    const { savepoint } = this.#timeline;
    savepoint?.sizes.copies(this.#keys, entry, bytes, tables);
    savepoint?.changer?.checkKept();
  }

  /** The value of `entry` has become that of `to` in `target`. To be called before `entry` is removed. */
  moved(entry: KeyEntry, target: Database, to: KeyEntry): void {
    this.#timeline.savepoint?.sizes.moved(this.#keys, entry, target.#keys, to);
  }

  /** As {@link read}, and notes the access at `nowMs` even for a client that wants none noted. */
  touch(key: string, nowMs: number): KeyEntry | undefined {
    const entry = this.inspect(key);
    if (entry !== undefined) this.#noteAccess(entry, Math.floor(nowMs));
    return entry;
  }

  /** For a command that tells about keys (TTL, TYPE, EXISTS, OBJECT): as {@link read}, without noting the access. */
  inspect(key: ByteString, tellsOfMiss = true): KeyEntry | undefined {
    const entry = this.#current(key);
    if (entry !== undefined) this.#counters.hits++;
    else {
      this.#counters.misses++;
      const { announcesMisses, origin } = this.#timeline.changes;
      if (tellsOfMiss && announcesMisses && origin === "command")
        this.#timeline.observer?.keyMissed(this.index, asString(key));
    }
    return entry;
  }

  /** The key, unless its deadline has come; leaves no trace. `isSeenOnly`: see {@link KeyEntry}. */
  peek(key: ByteString, isSeenOnly = false): KeyEntry | undefined {
    const row = this.#keys.table.rowOf(key);
    if (row === 0 || this.#isExpired(row)) return undefined;
    return isSeenOnly ? new KeyEntry(this.#keys, row, asString(key), true) : this.#keys.entryFor(row, key);
  }

  /** Also if its deadline has come; leaves no trace. */
  isStored(key: ByteString): boolean {
    return this.#keys.table.rowOf(key) !== 0;
  }

  /** As {@link peek}, also if its deadline has come. */
  peekStored(key: string, isSeenOnly = false): KeyEntry | undefined {
    const row = this.#keys.table.rowOf(key);
    if (row === 0) return undefined;
    return isSeenOnly ? new KeyEntry(this.#keys, row, key, true) : this.#keys.entryOf(row);
  }

  /**
   * Creates `key`, or replaces its value and drops its deadline; its place in the order of creation stays. Here and below,
   * `event` is that of the `ChangeEvent`.
   */
  set(key: ByteString, value: NewValue, event?: string): KeyEntry {
    return this.#store(key, value, event, false);
  }

  /** As {@link set}; subscribers hear of a new key also when there was one, which Redis deletes before. */
  setAnew(key: string, value: NewValue, event?: string): KeyEntry {
    if (this.#timeline.observer !== null && this.peek(key) !== undefined) this.notice(key, "new");
    return this.#store(key, value, event, true);
  }

  #store(key: ByteString, value: NewValue, event: string | undefined, isAnew: boolean): KeyEntry {
    const keys = this.#keys;
    const stored = keys.table.rowOf(key);
    if (stored !== 0) {
      const entry = keys.entryFor(stored, key);
      if (!this.#isExpired(stored)) {
        if (!isAnew) this.details.overwrites(this, key, valueType(value));
        this.#reset(entry, value, isAnew ? this.#creation(value, event) : event);
        return entry;
      }
      this.#drop(entry);
    }
    const entry = keys.entryFor(this.#create(key, value), key);
    if (typeof value === "object") keys.hashExpiries.update(entry);
    this.#timeline.announce("created", this.index, key, this.#creation(value, event));
    return entry;
  }

  #creation(value: NewValue, event: string | undefined): ChangeDetails {
    if (!this.#timeline.changes.hasSubscribers) return undefined;
    return { event, createdAs: valueType(value), expiredField: null };
  }

  /** As {@link set} for a string that nobody changes further: most of the time that takes no entry. */
  put(key: ByteString, value: StoredString | ByteRange): void {
    const { accessMs, frequency } = this.#timeline;
    const { records, rows, table } = this.#keys;
    const row = table.rowOf(key);
    const isPlain = !this.#isReadLater && frequency === null;
    if (isPlain && row === 0) {
      records.packText(this.#create(key, value));
      this.#timeline.announce("created", this.index, key);
      return;
    }
    if (!isPlain || this.#keys.hasExpiry(row) || this.#keys.hashExpiries.size > 0)
      return this.set(key, value).packText();
    if (this.#timeline.observer !== null) this.details.overwrites(this, key, "string");
    this.#keys.labels.remove(row);
    records.replacePacked(row, value);
    rows.setAccessedMs(row, accessMs);
    this.#renew(row);
    this.#timeline.announce("changed", this.index, key);
  }

  /** Gives a row to a key that is not there. */
  #create(key: ByteString, value: NewValue): number {
    const timeline = this.#timeline;
    timeline.savepoint?.creates(this.#keys, this.#lastSequence);
    timeline.revision += 1;
    this.#lastSequence += 1;
    this.#markUsed();
    const row = this.#keys.rows.add(timeline.revision, this.#lastSequence, timeline.newAccessMs);
    this.#keys.place(row, key, value);
    return row;
  }

  /** Gives a key that is there another value, and takes its deadline. */
  #reset(entry: KeyEntry, value: NewValue, event: ChangeDetails): void {
    if (this.#isReadLater) this.#keep(entry);
    this.#timeline.savepoint?.sizes.dropped(this.#keys, entry);
    this.#dropDeadline(entry);
    if (this.#timeline.frequency !== null) this.#noteAccess(entry, this.#timeline.accessMs);
    this.replaceValue(entry, value, event);
  }

  /** Gives `entry` another value and keeps its deadline. The new value is not `rawEncoded`, unless the caller says so after. */
  replaceValue(entry: KeyEntry, value: NewValue, event?: ChangeDetails): void {
    if (this.#isReadLater) this.#keep(entry);
    this.release(entry);
    const { accessMs, frequency } = this.#timeline;
    this.#keys.labels.remove(entry.row);
    this.#keys.records.replace(entry.row, value);
    if (typeof value === "object") this.#keys.labels.add(entry.row);
    // A frequency was noted when the key was found.
    if (frequency === null) entry.accessedMs = accessMs;
    this.changed(entry, event);
  }

  /** To be called after a value was changed in place. A collection without elements takes its key along. */
  changed(entry: KeyEntry, event?: ChangeDetails): void {
    const object = this.#keys.records.heldObjectOf(entry.row);
    if (this.#isReadLater) this.#checkKept(entry);
    if (object !== null) {
      if (object.isSpent) return this.#drop(entry, "emptied", event);
      if (object instanceof HashValue) this.#keys.hashExpiries.update(entry);
    }
    this.#renew(entry.row);
    this.#timeline.announce("changed", this.index, entry.name, event);
  }

  /** Tells clients and feeds of an event that goes with a change and is none of its own. Changes nothing. */
  notice(key: ByteString, event: string): void {
    this.#timeline.announceNotice(this.index, key, event);
  }

  /** The same for all databases of a keyspace. */
  get details(): ObservedDetails {
    return this.#timeline.details;
  }

  /** Removes `key`; false when there was none, or only one whose deadline had come. */
  remove(key: ByteString, event?: string): boolean {
    const row = this.#keys.table.rowOf(key);
    if (row === 0) return false;
    const live = !this.#isExpired(row);
    this.#drop(this.#keys.entryFor(row, key), "removed", event);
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
    if (this.#isReadLater) this.#keep(entry);
    this.#dropDeadline(entry);
    this.#keys.deadlines.push(entry.row, deadlineMs);
    this.#renew(entry.row);
    this.#timeline.announce("deadlineSet", this.index, entry.name, event);
  }

  clearExpiry(entry: KeyEntry): void {
    if (!this.#keys.hasExpiry(entry.row)) return;
    if (this.#isReadLater) this.#keep(entry);
    this.#dropDeadline(entry);
    this.#renew(entry.row);
    this.#timeline.announce("deadlineCleared", this.index, entry.name);
  }

  /** For commands that walk over keys, or draw some. */
  get listing(): KeyListing {
    return new KeyListing(this.#keys, this.#timeline, this.index);
  }

  /** The keys by their labels. It does not follow a flush or a swap. */
  get labels(): LabelIndex {
    return this.#keys.labels;
  }

  /** To be called when the keyspace's pinned prefixes have changed. */
  adoptPrefixes(): void {
    this.#keys.table.pin(this.#timeline.pins.prefixes);
  }

  /** The keys by their slots in Redis Cluster, with the keyspace's pins or others. */
  bySlot(pins: Pins = this.#timeline.pins): SlotIndex {
    return new SlotIndex(this.#keys, pins, this.index, this.#timeline.dueMs);
  }

  /**
   * About the mean time to live of the keys with a deadline, milliseconds from `nowMs` on; 0 without such keys. With many,
   * the mean of a sample, as in Redis: the cost is bounded.
   */
  averageTtl(nowMs: number): number {
    return this.#keys.averageTtl(nowMs);
  }

  /** The stored keys as they are now, to be read while they change. O(1). */
  fork(): KeysFork {
    return new KeysFork(this, this.#keys, this.#timeline);
  }

  /** For the tier of this keyspace, or of the one that stages these keys. */
  tieredIn(tier: Tier): TieredKeys {
    return tier.keysOf(this.#keys);
  }

  /** Null unless the key exists, and its value is cold or may have cold pages. */
  tieredValueOf(key: ByteString): ColdValue | Forkable | null {
    return this.#keys.tieredValueOf(key);
  }

  /** Loads the value of a key if it is cold. To be called between commands. */
  loadValue(key: string): void {
    this.#keys.loadValue(key);
  }

  /** The stored keys whose values are lost, oldest first. */
  get lostEntries(): KeyEntry[] {
    return this.#keys.lostEntries;
  }

  get lostCount(): number {
    return this.#keys.records.cold.lostRows.size;
  }

  /** See `KeyRecords.lastUsedRow`. */
  get lastUsedKey(): string | null {
    return this.#keys.lastUsedKey;
  }

  /** Gives the key a lost value of its type, without reading anything. A missing key is created as a string. */
  lose(key: string, keepsExpiry: boolean): void {
    const timeline = this.#timeline;
    timeline.mayHaveLostKeys = true;
    timeline.changes.withOrigin("loss", () => {
      const entry = this.peek(key) ?? this.set(key, 0, "");
      const lost = lostValue(formOfType(entry.type));
      if (this.#isReadLater) this.#keep(entry);
      this.release(entry);
      if (!keepsExpiry) this.#dropDeadline(entry);
      this.#keys.labels.remove(entry.row);
      this.#keys.records.setCold(entry.row, lost);
      this.#keys.labels.add(entry.row);
      entry.rawEncoded = false;
      this.changed(entry, "");
    });
  }

  /** Has the keys freed in the background. They are not used afterwards. */
  discard(): void {
    this.#timeline.discarded.add(this.#keys);
  }

  /** Removes all keys; the order of creation counts on. */
  clear(): void {
    const timeline = this.#timeline;
    const { savepoint } = timeline;
    const old = this.#keys;
    const drop = (): void => timeline.discarded.add(old);
    timeline.recordFlush(this.index, old);
    timeline.openCollections.close();
    this.#keys = new KeyStore(timeline.openCollections);
    if (savepoint === null) drop();
    else if (!savepoint.flushes(old, this.#keys)) timeline.discarded.freeAtOnce(drop);
    else {
      savepoint.sizes.retainedBytes += old.dataBytes + old.records.overheadBytes;
      savepoint.defer(drop);
      savepoint.onRollback(() => {
        timeline.openCollections.close();
        this.discard();
        this.#keys = old;
      });
    }
    this.flushCount++;
    this.adoptPrefixes();
    timeline.revision += 1;
    timeline.announceDatabase(this.index);
  }

  /**
   * Adds `key` as it was when a snapshot was taken, deadline included, without a revision of its own. Its sequence is above
   * `lastSequence`. False when its name is stored already.
   */
  restore(stored: StoredKey, accessedMs: number, cold: ColdValue | null = null): boolean {
    if (this.#keys.table.rowOf(stored.key) !== 0) return false;
    this.#lastSequence = stored.sequence;
    this.#markUsed();
    this.#timeline.mayHaveLostKeys ||= isLost(cold);
    this.#keys.restore(stored, accessedMs, cold);
    return true;
  }

  /** After the last {@link restore}: sequences go on behind `lastSequence`, which a key that is gone may have had. */
  resume(lastSequence: number): void {
    this.#lastSequence = lastSequence;
  }

  /** Frees the key with the earliest deadline, or the field if one has an earlier one; with `sparesKeys` only a due field. True for a field. */
  dropEarliest(sparesKeys = false): boolean {
    const { deadlines, hashExpiries } = this.#keys;
    const isField = hashExpiries.firstMs < (sparesKeys ? this.#timeline.dueMs + 1 : deadlines.firstMs);
    if (isField) this.#dropField(hashExpiries.first!);
    else if (!sparesKeys && deadlines.size > 0) this.#drop(this.#keys.entryOf(deadlines.rowAt(0)));
    return isField;
  }

  /** The name of the key that `dropEarliest` would free or change; null for none. */
  earliestKey(sparesKeys = false): string | null {
    return this.#keys.earliestKey(sparesKeys);
  }

  /** Whether the key or one of its fields has a deadline in (clock, nowMs], or one that has come but is not freed yet. */
  expiresBy(key: ByteString, nowMs: number): boolean {
    const entry = this.peek(key);
    return entry !== undefined && this.#keys.expiresBy(entry.row, nowMs);
  }

  /** The field of a stored hash whose expiry time has that rank, from 0; null if there is none. */
  fieldExpiryAt(key: string, rank: number): { readonly name: string; readonly atMs: number } | null {
    return this.#keys.fieldExpiryAt(key, rank);
  }

  /** To be called before the value of `entry` becomes that of another key: what the database keeps about it ends here. */
  release(entry: KeyEntry): void {
    this.#keys.hashExpiries.remove(entry);
  }

  /** Frees at once all keys that were flushed, as far as no fork reads them. */
  freeDiscarded(): void {
    while (this.#timeline.discarded.step());
  }

  /** See `Keyspace.defragment`. */
  defragment(countMax: number): boolean {
    this.#timeline.openCollections.close();
    return this.#keys.defragment(countMax);
  }

  /** There is little space for more keys: `defragment` is urgent. */
  get isScarce(): boolean {
    return this.#keys.records.isScarce;
  }

  /** There is no room for more keys. */
  get isFull(): boolean {
    return this.#keys.isFull;
  }

  /** Swaps everything but the numbers of the two. */
  swapWith(other: Database): void {
    this.exchangeKeys(other);
    this.#timeline.announceSwap(this.index, other.index);
  }

  /** As `swapWith`, and announces nothing. */
  exchangeKeys(other: Database): void {
    [this.#keys, other.#keys] = [other.#keys, this.#keys];
    [this.#lastSequence, other.#lastSequence] = [other.#lastSequence, this.#lastSequence];
    this.#markUsed();
    other.#markUsed();
  }

  /** Somebody still needs the keys as they were. */
  get #isReadLater(): boolean {
    return this.#keys.forks.length > 0 || this.#timeline.savepoint !== null;
  }

  /** To be called before anything about `entry` changes. With `isRemoved`, the key is deleted next. */
  #keep(entry: KeyEntry, isRemoved: boolean = false): void {
    this.#keys.keepForForks(entry);
    this.#timeline.savepoint?.keep(this.#keys, this.#lastSequence, entry, isRemoved);
  }

  /** As `#keep`, for a key that a command has found in order to change it. */
  #keepFound(entry: KeyEntry): void {
    this.#keep(entry);
    this.#timeline.savepoint?.found(this.#keys, entry);
  }

  #checkKept(entry: KeyEntry): void {
    this.#keys.checkKeptForForks(entry);
    this.#timeline.savepoint?.changed(this.#keys, this.#lastSequence, entry);
  }

  #markUsed(): void {
    if (this.index >= this.#timeline.usedDatabases) this.#timeline.usedDatabases = this.index + 1;
  }

  /** `accessMs` is 0 for an access that shall leave no trace. */
  #noteAccess(entry: KeyEntry, accessMs: number): void {
    const { frequency } = this.#timeline;
    this.#counters.accesses++;
    if (frequency === null) {
      if (accessMs > entry.accessedMs) entry.accessedMs = accessMs;
    } else if (accessMs !== 0) entry.accessedMs = frequency.afterAccess(entry.accessedMs, accessMs);
  }

  #isExpired(row: number): boolean {
    return this.#keys.isExpired(row, this.#timeline.dueMs);
  }

  /**
   * The key, unless its deadline has come. A command of the log finds no field either whose deadline has come, even if there
   * were too many to free them all; a read waits until they are freed (`expiresBy`).
   */
  #current(key: ByteString): KeyEntry | undefined {
    const entry = this.peek(key);
    if (entry === undefined || this.#keys.hashExpiries.size === 0 || this.#timeline.isRead) return entry;
    const fields = this.#keys.hashExpiries.fieldsOf(entry.row);
    if (fields === null || fields.earliestMs > this.#timeline.dueMs) return entry;
    while (fields.earliestMs <= this.#timeline.dueMs) this.#dropField(entry);
    return this.peek(key);
  }

  /** Removes the field with the earliest deadline, and the key with the last field. */
  #dropField(entry: KeyEntry): void {
    const hash = entry.object;
    if (!(hash instanceof HashValue) || hash.deadlines === null) return;
    if (this.#isReadLater) this.#keep(entry);
    this.#timeline.savepoint?.sizes.copies(this.#keys, entry, expiredFieldBytes);
    const expiredField = hash.deadlines.earliestField;
    hash.delete(expiredField);
    this.changed(entry, { event: "hexpired", createdAs: null, expiredField });
  }

  #renew(row: number): void {
    this.#keys.rows.setVersion(row, this.#timeline.nextRevision(this.#keys.rows, row));
  }

  /** What happened to a key whose deadline has come is that, whoever comes upon it. */
  #drop(entry: KeyEntry, change: KeyChange = "removed", event?: ChangeDetails): void {
    const isExpired = this.#isExpired(entry.row);
    if (this.#isReadLater) this.#keep(entry, true);
    this.#timeline.savepoint?.sizes.dropped(this.#keys, entry);
    this.release(entry);
    this.#dropDeadline(entry);
    this.#timeline.recordRemoval(this.index, entry.name, entry.version);
    this.#timeline.nextRevision(this.#keys.rows, entry.row);
    this.#keys.delete(entry.row, entry.name);
    this.#timeline.announce(isExpired ? "expired" : change, this.index, entry.name, event);
  }

  /** If it has one. */
  #dropDeadline({ row }: KeyEntry): void {
    if (this.#keys.hasExpiry(row)) this.#keys.deadlines.delete(row);
  }
}
