// The keys of all shards, as the home of a transaction sees them while it has locked every shard. Its databases have its own keys, and those
// that have travelled. Of the others it knows how many there are, and the names that match the patterns which the transaction uses.

import type { Database } from "../../keyspace/database.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { slotOfKey } from "../../sharding/state/pins.ts";
import type { NamedKey } from "./text-lists.ts";

/** The key names and counts that the other shards have reported. */
export interface KeysOfShards {
  /** Of existing keys that have not travelled. */
  readonly names: readonly NamedKey[];
  /** By database: of all keys on all shards. */
  readonly counts: readonly number[];
}

/** To be made when the travelled keys are in the databases, and before any command has run. */
export class AllShardsView {
  readonly #keyspace: Keyspace;
  readonly #hasTravelled: (key: NamedKey) => boolean;
  readonly #names: ReadonlyMap<number, readonly string[]>;
  /** By database. */
  readonly #extraCounts: readonly number[];
  readonly #flushCounts: readonly number[];

  constructor(keyspace: Keyspace, { counts, names }: KeysOfShards, hasTravelled: (key: NamedKey) => boolean) {
    const byDatabase = Map.groupBy(names, ({ dbIndex }) => dbIndex);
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
      shard!.standingOf(slotOfKey(pins, dbIndex, key)) === "served" || this.#hasTravelled({ dbIndex, key })
    );
  }

  /** The known names of keys that are not stored in the database. It is the same array until a flush. */
  otherNamesIn(db: Database): readonly string[] {
    return (this.isFlushed(db) ? undefined : this.#names.get(db.index)) ?? [];
  }

  /** The names of all keys that count, as far as they are known. */
  *namesIn(db: Database): Generator<string, void, void> {
    for (const { key, expireAtMs } of db.listing.storedEntries())
      if ((expireAtMs === 0 || expireAtMs > this.#keyspace.dueMs) && this.includes(db, key)) yield key;
    yield* this.otherNamesIn(db);
  }

  sizeOf(db: Database): number {
    return db.size + (this.isFlushed(db) ? 0 : this.#extraCounts[db.index]!);
  }
}
