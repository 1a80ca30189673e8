// Which keys have the pages that this node knows to be corrupt. A page does not know its key, so that takes a walk over all keys. The names
// that it finds are only candidates: a key is checked again whenever somebody asks.

import { CorruptValueError, orCorrupt } from "../../base/corrupt-value.ts";
import type { Sliced } from "../../base/slices.ts";
import { pagesOf } from "../../values/pages/forkable.ts";
import type { KeyEntry, WrittenKey } from "../key-entry.ts";
import type { DatabaseKey, Keyspace } from "../keyspace.ts";
import type { TierStore } from "./tier-store.ts";
import { storedPagesIn } from "./value-codec.ts";

const keysPerStep = 500;

/** One for each tier. Lost values have no page, and are not among these. */
export class CorruptKeys {
  /** Without their databases, which can be swapped. */
  readonly candidates = new Set<string>();
  /** Whether this node may yet get good copies, so that nobody should be told to delete the keys. */
  isRepairExpected: () => boolean = () => false;
  readonly #keyspace: Keyspace;
  readonly #store: TierStore;

  constructor(keyspace: Keyspace, store: TierStore) {
    this.#keyspace = keyspace;
    this.#store = store;
  }

  /** O(pages) for a candidate, and O(1) for any other key. */
  has(entry: KeyEntry): boolean {
    if (this.#store.corrupt.has(entry.cold?.stored ?? 0)) return true;
    return this.candidates.has(entry.key) && this.#corruptPagesOf(entry).length > 0;
  }

  /** The candidates that are corrupt now, or those of them that have `page`. It forgets the others. */
  list(page: number | null = null): DatabaseKey[] {
    const found: DatabaseKey[] = [];
    const databases = this.#keyspace.databases.filter(({ size }) => size > 0);
    for (const key of this.candidates) {
      let isCorrupt = false;
      for (const database of databases) {
        const entry = database.peekStored(key, true);
        const pages = entry === undefined ? [] : this.#corruptPagesOf(entry);
        isCorrupt ||= pages.length > 0;
        if (page === null ? pages.length > 0 : pages.includes(page))
          found.push({ dbIndex: database.index, key });
      }
      if (!isCorrupt) this.candidates.delete(key);
    }
    return found;
  }

  /** Makes candidates of all keys that have a corrupt page. It reads the tables of cold values. */
  *search(): Sliced {
    for (const database of this.#keyspace.databases) {
      const fork = database.fork();
      try {
        for (let key = fork.next(), count = 1; key !== undefined; key = fork.next(), count++) {
          if (this.#corruptPagesOf(key).length > 0) this.candidates.add(key.key);
          if (count % keysPerStep === 0) yield;
        }
      } finally {
        fork.release();
      }
    }
  }

  /** Gives the error its key, if that is one of `names`, a candidate, or the key that was used last. */
  name(error: CorruptValueError, names: readonly string[] = []): CorruptValueError {
    if (error.key !== null) return error;
    for (const database of this.#keyspace.databases.filter(({ size }) => size > 0))
      for (const name of [database.lastUsedKey ?? "", ...names, ...this.candidates]) {
        const entry = database.peekStored(name, true);
        if (entry !== undefined && this.#corruptPagesOf(entry).includes(error.page)) return error.of(name);
      }
    return error;
  }

  /** A page whose data are in memory is written again instead, so it does not count. */
  #corruptPagesOf({ cold, seenObject }: WrittenKey): number[] {
    const store = this.#store;
    const isCorrupt = (page: number): boolean => store.corrupt.has(page);
    if (cold == null) {
      const coldPages = seenObject == null ? [] : pagesOf(seenObject).filter(({ data }) => data === null);
      return [...coldPages].map(({ stored }) => stored).filter(isCorrupt);
    }
    const tables = cold.hasPages ? orCorrupt(() => store.read(cold.stored, true)) : null;
    const isReadable = tables !== null && !(tables instanceof CorruptValueError);
    return (isReadable ? storedPagesIn(tables) : [cold.stored]).filter(isCorrupt);
  }
}
