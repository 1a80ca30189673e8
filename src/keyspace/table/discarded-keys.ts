// Sets of keys that are no longer needed: flushed databases, ended stagings, and what forks had kept. Their memory and their pages in the
// tier are freed in steps.

import type { KeyStore } from "./key-store.ts";

/** So many sets of at most so many keys are freed in one step: each query can leave one. */
const smallCount = 64;

/** One for each keyspace. */
export class DiscardedKeys {
  readonly #stores: KeyStore[] = [];

  /** `keys` must not change afterwards. Their forks may still be read. */
  add(keys: KeyStore): void {
    this.#stores.push(keys);
  }

  /** Takes over those of a keyspace that is not used any more. */
  takeAll(other: DiscardedKeys): void {
    this.#stores.push(...other.#stores.splice(0));
  }

  /** Runs `release`, which releases forks, and frees all that they had kept. O(that). Unlike `step`, it may be called within a command. */
  freeAtOnce(release: () => void): void {
    const count = this.#stores.length;
    release();
    for (const keys of this.#stores.splice(count)) while (keys.discard());
  }

  /** Frees some MB. False when nothing is left to do for now. To be called between commands. */
  step(): boolean {
    for (let left = smallCount; left > 0; left--) {
      const at = this.#stores.findLastIndex(({ forks }) => forks.length === 0);
      if (at < 0) return false;
      const keys = this.#stores[at]!;
      const isSmall = keys.table.size <= smallCount;
      while (keys.discard()) if (!isSmall) return true;
      this.#stores.splice(at, 1);
    }
    return true;
  }
}
