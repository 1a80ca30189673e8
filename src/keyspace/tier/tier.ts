// Keeps the values of a keyspace within a budget of memory, by moving some to disk. Such a value is *cold*: its record says where it is,
// and whoever needs it gets it from there. That is one node's own affair, and changes nothing that replicas share.

import type { ByteString } from "../../base/byte-range.ts";
import type { Database } from "../database.ts";
import type { KeyspaceCounters } from "../keyspace-counters.ts";
import type { Keyspace } from "../keyspace.ts";
import type { ColdValue } from "../records/cold-records.ts";
import type { Staging } from "../staging.ts";
import type { KeyStore } from "../table/key-store.ts";
import { Replacement } from "./replacement.ts";
import type { FetchWait, TierStore } from "./tier-store.ts";
import { TieredKeys } from "./tiered-keys.ts";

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
/** Each command that adds to the memory frees that much, and up to so much more. */
const extraBytes = 16 * 1024;
const looksPerStep = 500;
const bytesPerStep = 512 * 1024;
const stampUnitBytes = 64;

/** Belongs to one keyspace. Only `makeRoom` and `step` make values cold. */
export class Tier {
  readonly store: TierStore;
  readonly counters: KeyspaceCounters;
  coldBytesMin = coldBytesMin;
  readonly #keyspace: Keyspace;
  readonly #wallMs: () => number;
  readonly #keysById = new Map<number, TieredKeys>();
  readonly #replacement = new Replacement(this.#keysById);
  /** The large keys of incoming migrations have databases of their own. */
  readonly #staged = new Map<Staging, readonly Database[]>();
  #budgetBytes = 0;
  #lastId = 0;
  /** `memoryBytes` after the last `makeRoom`. */
  #knownBytes = 0;
  /** Of all values that have left memory or passed through it. */
  #passedBytes = 0;

  constructor(keyspace: Keyspace, { budgetBytes, store, wallMs }: TierOptions) {
    this.store = store;
    this.counters = keyspace.counters;
    this.#keyspace = keyspace;
    this.#wallMs = wallMs;
    this.budgetBytes = budgetBytes;
    store.move = (name, address, frame) => {
      for (const tiered of this.#keysById.values()) tiered.move(name, address, frame);
    };
  }

  /** With Infinity, all values return to memory in the background. */
  get budgetBytes(): number {
    return this.#budgetBytes;
  }

  set budgetBytes(bytes: number) {
    // Without a budget, `offer` has queued nothing.
    if (this.#budgetBytes === Infinity)
      for (const tiered of this.#keysById.values()) tiered.offeredSequence = 0;
    this.#budgetBytes = bytes;
    this.coldBytesMin = Math.max(1, Math.min(coldBytesMin, Math.floor(bytes / 1024)));
    this.store.setBudget(bytes);
  }

  /** What counts towards the budget. To be read between commands. */
  get memoryBytes(): number {
    const { databases, stagings, usedDatabaseCount } = this.#keyspace;
    let bytes = this.#replacement.bytes;
    for (let index = 0; index < usedDatabaseCount; index++) bytes += databases[index]!.hotBytes;
    if (stagings.size > 0) for (const database of this.#stagedDatabases()) bytes += database.hotBytes;
    return bytes;
  }

  /** The count and size of the cold values. */
  get cold(): { readonly count: number; readonly bytes: number } {
    const all = [...this.#keysById.values()];
    return {
      count: all.reduce((sum, { coldCount }) => sum + coldCount, 0),
      bytes: all.reduce((sum, { keys }) => sum + keys.records.cold.totalBytes, 0),
    };
  }

  /** Frees what the last command has added, if that exceeds the budget. To be called between commands, which may be those of a script. */
  makeRoom(): void {
    const bytes = this.memoryBytes;
    const grownBytes = bytes - this.#knownBytes;
    this.#knownBytes = bytes;
    if (grownBytes > 0 && bytes > this.#budgetBytes * queuedShare)
      this.#free(Math.min(bytes - this.#budgetBytes, grownBytes + extraBytes), looksPerStep + grownBytes / 8);
  }

  /** Does about a millisecond of what is left to do, such as after a lower budget. False if nothing more can be done now. */
  step(): boolean {
    const bytes = (this.#knownBytes = this.memoryBytes);
    this.#releaseEndedStagings();
    if (bytes > this.#budgetBytes) this.#replacement.recheckStaying(looksPerStep);
    if (bytes <= this.#budgetBytes * queuedShare) return false;
    const isUnfinished = this.#free(Math.min(bytes - this.#budgetBytes, bytesPerStep), looksPerStep);
    return isUnfinished || (this.#knownBytes < bytes && this.#knownBytes > this.#budgetBytes);
  }

  /** Begins to read the key's value if it is cold. */
  prefetch(dbIndex: number, key: ByteString, wait: FetchWait): void {
    const cold = this.#keyspace.db(dbIndex).coldOf(key);
    if (cold !== null) this.store.prefetch(cold, wait);
  }

  /** The keyspace is not used any more. */
  close(): void {
    for (const database of this.#keyspace.databases) database.loseRetained("the node has loaded a snapshot");
    this.store.close();
  }

  // ── For `TieredKeys` ────────────────────────────────────────────────────────────────────────────────────────────

  keysOf(keys: KeyStore): TieredKeys {
    if (keys.tiered !== null) return keys.tiered;
    const tiered = new TieredKeys(++this.#lastId, this, keys);
    this.#keysById.set(tiered.id, tiered);
    keys.tiered = keys.records.cold.values = tiered;
    return tiered;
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

  /** Frees `wantedBytes`, if that is positive. True if it has stopped because it has looked at `looksMax` keys. */
  #free(wantedBytes: number, looksMax: number): boolean {
    const replacement = this.#replacement;
    let looksLeft = looksMax - this.#offerNewKeys(wantedBytes > 0 ? 1 : offeredAtOnce, looksMax / 2);
    const hasMoreKeys = looksLeft <= looksMax / 2;
    for (let left = wantedBytes; left > 0 && looksLeft > 0 && replacement.hasCandidates; looksLeft--) {
      left -= replacement.spillNext(this.#budgetBytes);
      if (!this.store.canAppend) break;
    }
    // While nothing has to leave, nothing else removes the items of deleted keys.
    if (wantedBytes <= 0 && replacement.count > 2 * this.#hotKeyCount + offeredAtOnce)
      replacement.dropStale(8);
    this.store.keepUp();
    this.#knownBytes = this.memoryBytes;
    return hasMoreKeys || looksLeft <= 0;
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

  #stagedDatabases(): readonly Database[] {
    const { databases, stagings } = this.#keyspace;
    for (const staging of stagings.values())
      if (!this.#staged.has(staging))
        this.#staged.set(
          staging,
          databases.map(({ index }) => staging.largeKeys(index)),
        );
    return [...stagings.values()].flatMap((staging) => this.#staged.get(staging)!);
  }

  /** A snapshot in progress may still read them. */
  #releaseEndedStagings(): void {
    const { isFrozen, stagings } = this.#keyspace;
    for (const [staging, databases] of this.#staged) {
      if (isFrozen || stagings.values().some((each) => each === staging)) continue;
      this.#staged.delete(staging);
      for (const database of databases) database.leaveTier();
    }
  }
}
