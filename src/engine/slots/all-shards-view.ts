// The keys of all shards, as the home of a transaction sees them while it has locked every shard. Its databases have its own keys, and those
// that have travelled. Of the others it knows how many there are, and the names that match the patterns which the transaction uses.

import type { Database } from "../../keyspace/database.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { idOfKey } from "./footprint.ts";
import type { NamedKey } from "./text-lists.ts";

/** The key names and counts that the other shards have reported. */
export interface KeysOfShards {
  /** Of existing keys that have not travelled. */
  readonly names: readonly NamedKey[];
  /** By database: of all keys on all shards. */
  readonly counts: readonly number[];
}

/** Bounds the time of a guess. Part of feature level 17. */
const comparedListingsMax = 16;

/** To be made when the travelled keys are in the databases, and before any command has run. */
export class AllShardsView {
  /** Commands list names in an order that does not depend on which keys have travelled. From feature level 17 on. */
  readonly isOrdered: boolean;
  readonly #keyspace: Keyspace;
  readonly #hasTravelled: (key: NamedKey) => boolean;
  readonly #names: ReadonlyMap<number, readonly string[]>;
  /** The same names, from their first lookup on. */
  readonly #nameSets = new Map<number, ReadonlySet<string>>();
  /** The patterns whose names are known. */
  readonly #listings: readonly NamedKey[];
  /** Keys of other shards for which the database has a guess, by `idOfKey`. */
  readonly #guessed = new Set<string>();
  /** By database. */
  readonly #extraCounts: number[];
  readonly #flushCounts: readonly number[];

  constructor(
    keyspace: Keyspace,
    { counts, listings, names }: KeysOfShards & { readonly listings: readonly NamedKey[] },
    hasTravelled: (key: NamedKey) => boolean,
    isOrdered: boolean,
  ) {
    const byDatabase = Map.groupBy(names, ({ dbIndex }) => dbIndex);
    this.isOrdered = isOrdered;
    this.#listings = listings;
    this.#keyspace = keyspace;
    this.#hasTravelled = hasTravelled;
    this.#names = new Map(Array.from(byDatabase, ([dbIndex, own]) => [dbIndex, own.map(({ key }) => key)]));
    this.#extraCounts = keyspace.databases.map(({ index, size }) => (counts[index] ?? 0) - size);
    this.#flushCounts = keyspace.databases.map(({ flushCount }) => flushCount);
  }

  /** The transaction has flushed the database. */
  isFlushed({ index, flushCount }: Database): boolean {
    return flushCount !== this.#flushCounts[index];
  }

  /** Whether a key that is stored in the database counts. Those that a slot migration has staged or left behind do not. */
  includes({ index: dbIndex }: Database, key: string): boolean {
    const { pins, shard } = this.#keyspace;
    return (
      shard!.standingOf(slotOfKey(pins, dbIndex, key)) === "served" ||
      this.#hasTravelled({ dbIndex, key }) ||
      this.#isGuessed(dbIndex, key)
    );
  }

  /** Whether the key exists, as far as its name is known. */
  has(db: Database, key: string): boolean {
    if (db.peek(key, true) !== undefined && this.includes(db, key)) return true;
    return this.#isOtherName(db, key) && !this.#isGuessed(db.index, key);
  }

  /** Whether a key that has not travelled exists; null if no listing tells. */
  isListed(db: Database, key: string): boolean | null {
    if (this.isFlushed(db)) return false;
    if (this.#isOtherName(db, key)) return true;
    const covers = ({ dbIndex, key: pattern }: NamedKey): boolean =>
      dbIndex === db.index && /^[^*?[\\]*\*$/.test(pattern) && key.startsWith(pattern.slice(0, -1));
    return this.#listings.slice(0, comparedListingsMax).some(covers) ? false : null;
  }

  /** From now on, the database tells whether this key of another shard exists. The guess that it has now changes no count. */
  addGuessed(db: Database, key: string): void {
    this.#guessed.add(idOfKey({ dbIndex: db.index, key }));
    if (db.peek(key, true) !== undefined) this.#extraCounts[db.index]!--;
  }

  /** The known names of keys that are not stored in the database. It is the same array until a flush. */
  otherNamesIn(db: Database): readonly string[] {
    return (this.isFlushed(db) ? undefined : this.#names.get(db.index)) ?? [];
  }

  /** The names of all keys that count, as far as they are known. */
  *namesIn(db: Database): Generator<string, void, void> {
    for (const { key, expireAtMs } of db.listing.storedEntries())
      if ((expireAtMs === 0 || expireAtMs > this.#keyspace.dueMs) && this.includes(db, key)) yield key;
    for (const key of this.otherNamesIn(db)) if (!this.#isGuessed(db.index, key)) yield key;
  }

  sizeOf(db: Database): number {
    return db.size + (this.isFlushed(db) ? 0 : this.#extraCounts[db.index]!);
  }

  #isOtherName(db: Database, key: string): boolean {
    if (this.isFlushed(db)) return false;
    return this.#nameSets.getOrInsertComputed(db.index, () => new Set(this.otherNamesIn(db))).has(key);
  }

  #isGuessed(dbIndex: number, key: string): boolean {
    return this.#guessed.size > 0 && this.#guessed.has(idOfKey({ dbIndex, key }));
  }
}
