// Which clients may hold each key in their caches, in the order in which the keys were first read.

/** By client id, the moment of that client's last read. A client that is gone is found out when the key changes. */
export type Holders = ReadonlyMap<number, number>;

/** All operations are O(1), and `takeDue` is O(1) for each key. */
export class KeyHolders {
  /** Pairs of a key and a client. */
  itemCount = 0;
  readonly #byKey = new Map<string, Map<number, number>>();
  /** So many of the oldest keys may have changed unnoticed. It is an upper bound. */
  #doubtedCount = 0;

  get keyCount(): number {
    return this.#byKey.size;
  }

  get hasDoubted(): boolean {
    return this.#doubtedCount > 0;
  }

  add(key: string, clientId: number, moment: number): void {
    let holders = this.#byKey.get(key);
    if (holders === undefined) this.#byKey.set(key, (holders = new Map()));
    if (!holders.has(clientId)) this.itemCount++;
    holders.set(clientId, moment);
  }

  /** False if the client did not hold the key. */
  release(key: string, clientId: number): boolean {
    const holders = this.#byKey.get(key);
    if (holders?.delete(clientId) !== true) return false;
    this.itemCount--;
    if (holders.size === 0) this.#byKey.delete(key);
    return true;
  }

  /** Removes the key, and returns who has held it. */
  take(key: string): Holders | undefined {
    const holders = this.#byKey.get(key);
    if (holders === undefined) return undefined;
    this.#byKey.delete(key);
    this.itemCount -= holders.size;
    return holders;
  }

  /** O(all keys). */
  keysOf(clientId: number): string[] {
    const keys: string[] = [];
    for (const [key, holders] of this.#byKey) if (holders.has(clientId)) keys.push(key);
    return keys;
  }

  /** Makes all present keys due. */
  doubtAll(): void {
    this.#doubtedCount = this.#byKey.size;
  }

  /** Whether a key is doubted, or there are more than `keysMax`, where 0 is no limit. */
  hasDue(keysMax: number): boolean {
    return this.#doubtedCount > 0 || (keysMax > 0 && this.#byKey.size > keysMax);
  }

  /** Removes the due keys, oldest first, until they had `itemsMax` holders. */
  takeDue(keysMax: number, itemsMax: number, taken: (key: string, holders: Holders) => void): void {
    const leftCount = this.itemCount - itemsMax;
    for (const key of this.#byKey.keys()) {
      if (!this.hasDue(keysMax) || this.itemCount <= leftCount) return;
      if (this.#doubtedCount > 0) this.#doubtedCount--;
      taken(key, this.take(key)!);
    }
    this.#doubtedCount = 0;
  }

  clear(): void {
    this.#byKey.clear();
    this.itemCount = this.#doubtedCount = 0;
  }
}
