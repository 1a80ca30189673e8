// Keeps the values of a keyspace within a budget of memory, by moving small values and the pages of large ones to disk. These are *cold*, and
// they are read from there on demand. That is local to each node, and changes no replicated state.

import type { Database } from "../database.ts";
import type { KeyspaceCounters } from "../keyspace-counters.ts";
import type { Keyspace } from "../keyspace.ts";
import type { ColdValue } from "../records/cold-records.ts";
import type { KeyStore } from "../table/key-store.ts";
import { PageCache } from "./page-cache.ts";
import { Replacement, type StayingKey } from "./replacement.ts";
import type { TierStore } from "./tier-store.ts";
import { TieredKeys } from "./tiered-keys.ts";
import { CorruptKeys } from "./corrupt-keys.ts";
import { StoredTables } from "./stored-tables.ts";

export interface TierOptions {
  readonly store: TierStore;
  readonly budgetBytes: number;
  /** The clock of the keys' access times. */
  readonly wallMs: () => number;
}

/** A smaller value stays in memory, because its record would hardly shrink. A budget of a few kB lowers that limit. */
const coldBytesMin = 64;
/** New keys are queued from this share of the budget on, which leaves time to see whether they are used. */
const queuedShare = 0.5;
/** And in batches of so many. */
const offeredAtOnce = 32;
/** What can leave memory keeps this share of the budget, however much there is that cannot. */
const movableShare = 0.25;
/** Pages leave before any value while those on probation take more than this share of the budget. */
const probationShare = 0.1;
/** Within one command, pages may exceed the budget by this share. */
const overshootShare = 0.125;
/** Each command that adds to the memory frees that much, and up to so much more. */
const extraBytes = 16 * 1024;
const looksPerStep = 500;
const bytesPerStep = 512 * 1024;
const stampUnitBytes = 64;

/** Belongs to one keyspace. Only `makeRoom` and `step` make whole values cold. */
export class Tier {
  readonly store: TierStore;
  readonly pages: PageCache;
  readonly tables: StoredTables;
  readonly corruptKeys: CorruptKeys;
  readonly counters: KeyspaceCounters;
  coldBytesMin = coldBytesMin;
  isClosed = false;
  /** `residentBytes` are above their limit. The node sets it. */
  isFull = false;
  readonly #keyspace: Keyspace;
  readonly #wallMs: () => number;
  readonly #keysById = new Map<number, TieredKeys>();
  readonly #replacement: Replacement;
  /** Without a budget: the walk that brings the values back. */
  #returning: Generator<void, void, void> | null = null;
  /** `store.count` when the last such walk began. */
  #walkedCount = 0;
  #budgetBytes = 0;
  #lastId = 0;
  /** `memoryBytes` after the last `makeRoom`. */
  #knownBytes: number;
  /** Of all values that have left memory or passed through it. */
  #passedBytes = 0;
  /** Above 0 while the pages have been looked at more often than the values, for their counts. */
  #pageLead = 0;
  /** `counters.accesses` at the last miss. */
  #missedAccess = -1;

  constructor(keyspace: Keyspace, { budgetBytes, store, wallMs }: TierOptions) {
    this.store = store;
    this.counters = keyspace.counters;
    const open = keyspace.openCollections;
    this.pages = new PageCache(
      store,
      () => open.isInCommand && this.countMiss(),
      () => open.isInWrite,
    );
    this.tables = new StoredTables(store);
    this.corruptKeys = new CorruptKeys(keyspace, store);
    this.#keyspace = keyspace;
    this.#wallMs = wallMs;
    this.#replacement = new Replacement(this.#keysById, store);
    this.budgetBytes = budgetBytes;
    // What is there already leaves in steps.
    this.#knownBytes = this.memoryBytes;
  }

  /** With Infinity, all values return to memory in the background. */
  get budgetBytes(): number {
    return this.#budgetBytes;
  }

  set budgetBytes(bytes: number) {
    if (bytes === this.#budgetBytes) return;
    // Without a budget, `offer` has queued nothing.
    if (this.#budgetBytes === Infinity)
      for (const tiered of this.#keysById.values()) tiered.offeredSequence = 0;
    this.#returning?.return();
    this.#returning = null;
    this.#budgetBytes = bytes;
    this.pages.limitBytes = Infinity;
    this.coldBytesMin = Math.max(1, Math.min(coldBytesMin, Math.floor(bytes / 1024)));
    this.store.setBudget(bytes);
  }

  /** What counts towards the budget. To be read between commands. */
  get memoryBytes(): number {
    const { databases, stagings, usedDatabaseCount } = this.#keyspace;
    let bytes = 0;
    for (let index = 0; index < usedDatabaseCount; index++) bytes += this.#hotBytesOf(databases[index]!);
    if (stagings.size > 0)
      for (const database of this.#stagedDatabases()) bytes += this.#hotBytesOf(database);
    return bytes + this.#replacement.bytes + this.pages.hotBytes + this.pages.tableBytes;
  }

  /** The memory of the keys, and of whatever else cannot leave. That includes anything beyond the budget, as on a full disk. */
  get residentBytes(): number {
    let bytes = this.memoryBytes - Math.min(this.#movableBytes, this.#budgetBytes);
    for (const { keys } of this.#keysById.values()) bytes += keys.records.keyBytes;
    return Math.max(0, bytes);
  }

  /** The values that keep the most in memory, largest first. */
  get largestStaying(): readonly StayingKey[] {
    return this.#replacement.largestStaying;
  }

  /** The count of the values that are cold as a whole, and the size of all that is cold. */
  get cold(): { readonly count: number; readonly bytes: number } {
    const all = this.#keyspace.databases.filter(({ size }) => size > 0).map((each) => each.tieredIn(this));
    const pagedBytes = all.reduce((sum, { keys }) => sum + keys.records.pagedBytes, 0);
    const pagesBytes = this.pages.coldCount === 0 ? 0 : Math.max(0, pagedBytes - this.pages.hotBytes);
    return {
      count: all.reduce((sum, { coldCount }) => sum + coldCount, 0),
      bytes: all.reduce((sum, { keys }) => sum + keys.records.cold.totalBytes, pagesBytes),
    };
  }

  /** Frees what the last command has added, if that exceeds the budget. To be called between commands, which may be those of a script. */
  makeRoom(): void {
    const bytes = this.memoryBytes;
    const grownBytes = bytes - this.#knownBytes;
    this.pages.freeRetired();
    if (grownBytes === 0) return;
    this.#know(bytes);
    if (grownBytes > 0 && bytes > this.#budgetBytes * queuedShare)
      this.#free(Math.min(bytes - this.#budgetBytes, grownBytes + extraBytes), looksPerStep + grownBytes / 8);
  }

  /** Does about a millisecond of what is left to do, such as after a lower budget. False if nothing more can be done now. */
  step(): boolean {
    const hasTablesWork = this.tables.step();
    this.pages.freeRetired();
    const hasMore = this.#budgetBytes === Infinity ? this.#returnSome() : this.#freeSome();
    return hasMore || hasTablesWork;
  }

  /** The keyspace is not used any more. */
  close(): void {
    this.isClosed = true;
    this.pages.close();
    this.store.close();
  }

  // ── For `TieredKeys` ────────────────────────────────────────────────────────────────────────────────────────────

  keysOf(keys: KeyStore): TieredKeys {
    if (keys.tiered !== null) return keys.tiered;
    const tiered = new TieredKeys(++this.#lastId, this, keys);
    this.#keysById.set(tiered.id, tiered);
    keys.tiered = tiered;
    keys.records.useTier(tiered);
    return tiered;
  }

  /** False once its keys are being discarded. */
  has({ id }: TieredKeys): boolean {
    return this.#keysById.has(id);
  }

  forget({ id }: TieredKeys): void {
    this.#keysById.delete(id);
  }

  /** A command has changed or loaded the value, which may leave later. */
  offer(tiered: TieredKeys, row: number, loadedFrom: ColdValue | null): void {
    const { rows } = tiered.keys;
    if (rows.isQueued(row) || this.#budgetBytes === Infinity) return;
    const checkedMs = Math.max(rows.accessedMsOf(row), this.#wallMs());
    this.#replacement.add(tiered, row, checkedMs, loadedFrom);
  }

  /** A use of a key needs the disk; it counts once, however many pages it reads. Returns true. */
  countMiss(): true {
    const { counters } = this;
    if (this.#missedAccess !== counters.accesses) counters.coldAccesses++;
    this.#missedAccess = counters.accesses;
    return true;
  }

  /** More than half of the budget is taken by what does not leave. */
  get isCrowded(): boolean {
    return this.#knownBytes - this.#movableBytes > this.#budgetBytes / 2;
  }

  hasRoomFor(bytes: number): boolean {
    return this.#knownBytes + bytes <= this.#budgetBytes;
  }

  /** The time, counted in bytes, at which a value of this size leaves. 32 bits. */
  stampAfter(bytes: number): number {
    this.#passedBytes += bytes;
    return (this.#passedBytes / stampUnitBytes) >>> 0;
  }

  /** Whether less than the budget has left since. */
  isRecent(stamp: number): boolean {
    return ((this.stampAfter(0) - stamp) >>> 0) * stampUnitBytes < this.#budgetBytes;
  }

  // ── Inside ──────────────────────────────────────────────────────────────────────────────────────────────────────

  get #movableBytes(): number {
    return this.#replacement.movableBytes + this.pages.hotBytes;
  }

  #hotBytesOf(database: Database): number {
    if (database.size === 0) return 0;
    const { labels, records } = database.tieredIn(this).keys;
    return records.hotBytes + labels.memoryBytes;
  }

  #know(bytes: number): void {
    const budgetBytes = this.#budgetBytes;
    this.#knownBytes = bytes;
    this.pages.limitBytes =
      this.pages.hotBytes + Math.max(0, budgetBytes - bytes) + budgetBytes * overshootShare;
  }

  #freeSome(): boolean {
    const bytes = this.memoryBytes;
    this.#know(bytes);
    if (bytes > this.#budgetBytes) this.#replacement.recheckStaying(looksPerStep);
    if (bytes <= this.#budgetBytes * queuedShare) {
      if (this.#replacement.count > 2 * this.#hotKeyCount) this.#replacement.refresh(looksPerStep, false);
      return false;
    }
    const isUnfinished = this.#free(Math.min(bytes - this.#budgetBytes, bytesPerStep), looksPerStep);
    return isUnfinished || (this.#knownBytes < bytes && this.#knownBytes > this.#budgetBytes);
  }

  /** A walk can miss a page that is copied meanwhile, so there is another for as long as anything is stored. */
  #returnSome(): boolean {
    this.#know(this.memoryBytes);
    const { corrupt, count } = this.store;
    // Corrupt values stay, and another walk would not change that.
    const isStuck = corrupt.size > 0 && count === this.#walkedCount;
    if ((count === 0 || isStuck) && this.#returning === null) return false;
    if (this.#returning === null) this.#walkedCount = count;
    this.#returning ??= this.#returnAll();
    if (this.#returning.next().done === true) this.#returning = null;
    return this.#returning !== null;
  }

  *#returnAll(): Generator<void, void, void> {
    for (let left = this.#replacement.count; left > 0; left -= looksPerStep)
      yield this.#replacement.refresh(looksPerStep, true);
    for (const tiered of this.#keysById.values()) yield* tiered.loadAll();
  }

  /** Frees `wantedBytes`, if that is positive. True if it has stopped because it has looked at `looksMax` keys and pages. */
  #free(wantedBytes: number, looksMax: number): boolean {
    const replacement = this.#replacement;
    let looksLeft = looksMax - this.#offerNewKeys(wantedBytes > 0 ? 1 : offeredAtOnce, looksMax / 2);
    const hasMoreKeys = looksLeft <= looksMax / 2;
    const keptBytes = this.#budgetBytes * movableShare;
    let left = wantedBytes;
    for (; left > 0 && looksLeft > 0 && this.#movableBytes > keptBytes; looksLeft--) {
      left -= this.#spillNext();
      if (!this.store.canAppend) break;
    }
    // While nothing leaves, nothing else notices the values that have grown, or removes the items of deleted keys.
    if (left > 0 && looksLeft > 0) replacement.refresh(looksLeft / 64, false);
    else if (wantedBytes <= 0 && replacement.count > 2 * this.#hotKeyCount + offeredAtOnce)
      replacement.refresh(8, false);
    this.#keyspace.openCollections.freeDropped();
    this.store.keepUp();
    this.#know(this.memoryBytes);
    return hasMoreKeys || looksLeft <= 0;
  }

  /** Beyond probation, values and pages are looked at in proportion to their counts, so that both stay unused equally long. */
  #spillNext(): number {
    const { pages } = this;
    const replacement = this.#replacement;
    const probationBytes = this.#budgetBytes * probationShare;
    if (replacement.candidateCount === 0 || pages.probationBytes > probationBytes) return pages.spillNext();
    if (pages.queuedCount > 0 && replacement.probationBytes <= probationBytes) {
      const isPage = this.#pageLead <= 0;
      this.#pageLead += isPage ? 1 / pages.queuedCount : -1 / replacement.candidateCount;
      if (isPage) return pages.spillNext();
    }
    return replacement.spillNext(probationBytes);
  }

  get #hotKeyCount(): number {
    let count = 0;
    for (const { coldCount, keys } of this.#keysById.values()) count += keys.table.size - coldCount;
    return count;
  }

  /** From each database with at least `countMin` new keys. Returns how many. */
  #offerNewKeys(countMin: number, countMax: number): number {
    const { databases, stagings, usedDatabaseCount } = this.#keyspace;
    let count = 0;
    for (let index = 0; index < usedDatabaseCount; index++)
      count += this.#offerNewKeysOf(databases[index]!, countMin, countMax - count);
    if (stagings.size > 0)
      for (const database of this.#stagedDatabases())
        count += this.#offerNewKeysOf(database, countMin, countMax - count);
    return count;
  }

  #offerNewKeysOf(database: Database, countMin: number, countMax: number): number {
    if (database.size === 0) return 0;
    const tiered = database.tieredIn(this);
    const { order, rows } = tiered.keys;
    if (database.lastSequence - tiered.offeredSequence < countMin) return 0;
    let count = 0;
    for (const row of order.ascendingAfter(tiered.offeredSequence)) {
      if (count >= countMax) return count;
      count++;
      tiered.offeredSequence = rows.sequenceOf(row);
      this.#replacement.add(tiered, row, rows.accessedMsOf(row), null);
    }
    tiered.offeredSequence = database.lastSequence;
    return count;
  }

  /** The large keys of incoming migrations have databases of their own. */
  *#stagedDatabases(): Generator<Database, void, void> {
    const { databases, stagings } = this.#keyspace;
    for (const staging of stagings.values())
      for (const { index } of databases) yield staging.largeKeys(index);
  }
}
