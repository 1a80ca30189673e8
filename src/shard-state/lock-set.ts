// Locks on keys, by name: a lock covers the key of that name in every database.

/** What a command or a transaction uses of one shard. */
export interface Footprint {
  readonly keys: readonly string[];
  /** It may use any key of the shard. */
  readonly isWhole: boolean;
}

/** The union of some footprints. Every operation is O(keys of the footprint). */
export class LockSet {
  readonly #counts = new Map<string, number>();
  #keyLockCount = 0;
  #wholeCount = 0;

  get isEmpty(): boolean {
    return this.#counts.size === 0 && this.#wholeCount === 0;
  }

  get isWhole(): boolean {
    return this.#wholeCount > 0;
  }

  get keys(): Iterable<string> {
    return this.#counts.keys();
  }

  has(key: string): boolean {
    return this.#wholeCount > 0 || this.#counts.has(key);
  }

  overlaps({ keys, isWhole }: Footprint): boolean {
    return isWhole ? !this.isEmpty : keys.some((key) => this.has(key));
  }

  /** As `overlaps`, without the locks of `except`, which are some of these. Whole locks do not count. */
  overlapsExcept(except: LockSet, { keys, isWhole }: Footprint): boolean {
    if (isWhole) return this.#keyLockCount > except.#keyLockCount;
    return keys.some((key) => (this.#counts.get(key) ?? 0) > (except.#counts.get(key) ?? 0));
  }

  add({ keys, isWhole }: Footprint): void {
    if (isWhole) this.#wholeCount++;
    this.#keyLockCount += keys.length;
    for (const key of keys) this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
  }

  /** Undoes `add`. */
  delete({ keys, isWhole }: Footprint): void {
    if (isWhole) this.#wholeCount--;
    this.#keyLockCount -= keys.length;
    for (const key of keys) {
      const count = this.#counts.get(key) ?? 0;
      if (count > 1) this.#counts.set(key, count - 1);
      else this.#counts.delete(key);
    }
  }
}
