// The values that some keys of a database had at one moment, for a read that takes several slices. Unlike `FrozenKeys`, they are read by
// name and in any order, and a database can have many at once. A value is copied just before a command changes it.

import { copyOf, dataBytesOf, type Value } from "../../values/value.ts";
import { KeyEntry } from "../key-entry.ts";
import type { KeyStore } from "../table/key-store.ts";

/** The copies are made while entries are applied, so this bounds the delay of a write. */
const copiedBytesMax = 16 * 1024 * 1024;
const keptBytesMax = 256 * 1024 * 1024;
/** For an entry of the map, and the objects of a small value. */
const bytesPerKey = 200;

/** From `Database.retain`, and to be given to `Database.forget`. */
export class PastValues {
  /** Why the values can no longer be read; null while they can. */
  loss: string | null = null;
  readonly #keys: KeyStore;
  readonly #revision: number;
  readonly #isWanted: (key: string) => boolean;
  readonly #kept = new Map<string, Value>();
  #keptBytes = 0;

  /** Only keys for which `isWanted` holds are read. */
  constructor(keys: KeyStore, revision: number, isWanted: (key: string) => boolean) {
    this.#keys = keys;
    this.#revision = revision;
    this.#isWanted = isWanted;
  }

  /** Of a key that existed at that moment; not to be changed, or used after a pause. Undefined after a loss. */
  get(key: string): Value | undefined {
    if (this.loss !== null) return undefined;
    const kept = this.#kept.size === 0 ? undefined : this.#kept.get(key);
    if (kept !== undefined) return kept;
    const row = this.#keys.table.rowOf(key);
    if (row !== 0 && this.#keys.rows.versionOf(row) <= this.#revision)
      return this.#keys.records.seenValueOf(row);
    this.lose("a key has changed");
    return undefined;
  }

  lose(why: string): void {
    this.loss ??= why;
    this.#kept.clear();
  }

  /** To be called before anything about `entry` changes. All of `readers` share one copy. */
  static keep(readers: readonly PastValues[], entry: KeyEntry): void {
    let copy: Value | undefined;
    for (const reader of readers) {
      if (reader.loss !== null || entry.version > reader.#revision) continue;
      const { key } = entry;
      if (reader.#kept.has(key) || !reader.#isWanted(key)) continue;
      const value = copy ?? new KeyEntry(reader.#keys, entry.row, key, true).value;
      const bytes = dataBytesOf(value);
      reader.#keptBytes += bytesPerKey + key.length + bytes;
      if (bytes > copiedBytesMax) reader.lose("a very large document has changed");
      else if (reader.#keptBytes > keptBytesMax) reader.lose("too many documents have changed");
      else reader.#kept.set(key, (copy ??= copyOf(value)));
    }
  }
}
