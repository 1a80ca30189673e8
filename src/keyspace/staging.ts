// What the target of a stepwise slot migration has received. It is replicated state.
//
//   small keys   are stored in the shard's own databases as they arrive, and are hidden there, so ACCEPT has nothing to do for them
//   large keys   are kept here, where nothing expires and changes can be replayed; ACCEPT moves each in constant time
//   versions     of all keys at the source are kept here too, and their digest is updated with each key
//
// A staging whose migration was not accepted is abandoned. Each log entry then removes some of its keys.

import type { SlotRange } from "../shard-state/slots.ts";
import { databaseCount } from "./database-count.ts";
import type { Database } from "./database.ts";
import type { IncomingKey } from "./incoming-key.ts";
import { KeyDigest } from "./key-digest.ts";
import type { KeyEntry, StoredKey } from "./key-entry.ts";
import { Keyspace } from "./keyspace.ts";

/** The keys of one incoming migration. Operations on one key are O(1). */
export class Staging {
  readonly slots: readonly SlotRange[];
  /** For each database of the shard, one with the versions, and `databaseCount` further on one with the large keys. Its clock stays at 0. */
  readonly store = new Keyspace(2 * databaseCount);
  /** By database. */
  readonly digests = Array.from({ length: databaseCount }, () => new KeyDigest());
  #incoming: IncomingKey | null = null;

  constructor(slots: readonly SlotRange[]) {
    this.slots = slots;
  }

  /** The large key that is arriving; null when none is. */
  get incoming(): IncomingKey | null {
    return this.#incoming;
  }

  /** Frees the key that was arriving. */
  receive(incoming: IncomingKey | null): void {
    this.#incoming?.free();
    this.#incoming = incoming;
  }

  get digest(): string {
    return KeyDigest.sumOf(this.digests).text;
  }

  /** The version that the key has at the source; 0 when it is not staged. */
  versionOf(dbIndex: number, key: string): number {
    return Number(this.store.db(dbIndex).peek(key)?.value ?? 0);
  }

  /** Version 0 forgets the key. */
  setVersion(dbIndex: number, key: string, version: number): void {
    const digest = this.digests[dbIndex]!;
    const old = this.versionOf(dbIndex, key);
    if (old !== 0) digest.remove(dbIndex, key, old);
    if (version === 0) return void this.store.db(dbIndex).remove(key);
    digest.add(dbIndex, key, version);
    this.store.db(dbIndex).put(key, version);
  }

  largeKeys(dbIndex: number): Database {
    return this.store.db(databaseCount + dbIndex);
  }

  /** False if the source has deleted the key, or sent it as a large one. */
  hasSmallKey(dbIndex: number, key: string): boolean {
    return this.versionOf(dbIndex, key) !== 0 && this.largeKeys(dbIndex).peek(key) === undefined;
  }

  /** `database` is the shard's, here and below. */
  putSmall(database: Database, stored: StoredKey): void {
    this.largeKeys(database.index).remove(stored.key);
    database.remove(stored.key);
    storeKey(database, stored);
    this.setVersion(database.index, stored.key, stored.version);
  }

  putLarge(database: Database, stored: StoredKey): void {
    database.remove(stored.key);
    storeKey(this.largeKeys(database.index), stored);
    this.setVersion(database.index, stored.key, stored.version);
  }

  remove(database: Database, key: string): void {
    database.remove(key);
    this.largeKeys(database.index).remove(key);
    this.setVersion(database.index, key, 0);
  }

  /** Removes up to `countMax` keys of a database; true when none is left. */
  removeSome(database: Database, countMax: number): boolean {
    const versions = this.store.db(database.index);
    for (const key of versions.listing.scan(0, countMax).entries.map((entry) => entry.key))
      this.remove(database, key);
    return versions.size === 0;
  }

  /** The shard has emptied one of its databases. False if nothing was staged in it. */
  forgetDatabase(dbIndex: number): boolean {
    if (this.store.db(dbIndex).size === 0) return false;
    this.store.db(dbIndex).clear();
    this.largeKeys(dbIndex).clear();
    this.digests[dbIndex] = new KeyDigest();
    return true;
  }

  /** The large keys become the shard's. O(large keys). */
  moveTo(keyspace: Keyspace): void {
    for (const database of keyspace.databases) {
      const large = this.largeKeys(database.index);
      for (const name of Array.from(large.listing.entries(), ({ key }) => key)) {
        // `find` tells a snapshot in progress that the value is about to change.
        const entry = large.find(name) as KeyEntry;
        large.release(entry);
        if (!entry.isCold) storeKey(database, entry);
        else {
          const { expireAtMs, rawEncoded } = entry;
          storeKey(database, { key: name, value: 0, expireAtMs, rawEncoded });
          const stored = database.peekStored(name);
          stored?.shareColdValue(entry);
          if (stored !== undefined) database.labels.add(stored.row);
        }
      }
    }
  }
}

/** Creates or replaces a key. One whose TTL has run out there is removed. */
export function storeKey(
  database: Database,
  { key, value, rawEncoded, expireAtMs }: Omit<StoredKey, "sequence" | "version">,
): void {
  const entry = database.set(key, value);
  if (rawEncoded) entry.rawEncoded = true;
  if (expireAtMs !== 0) database.setExpiry(entry, expireAtMs);
}
