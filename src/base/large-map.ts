// A map of any size. The runtime's own throws at 50 million entries, and at 17 million when others have come and gone.

/** A Map of the runtime can always grow to this size, even after many deletions. */
const partSizeMax = 2 ** 24;

/** For a map that grows in slices: a part of this size grows in a few milliseconds, and one of a million entries in 60. */
export const quickPartSize = 100_000;

/** Its values are never undefined. */
export class LargeMap<Key, Value extends object | string | number | true> {
  readonly #partSizeMax: number;
  /** A key is in one of them at most. Few maps ever get a second one. */
  readonly #parts: Map<Key, Value>[] = [new Map()];

  constructor(sizeMaxOfPart = partSizeMax) {
    this.#partSizeMax = sizeMaxOfPart;
  }

  get size(): number {
    let size = 0;
    for (let at = 0; at < this.#parts.length; at++) size += this.#parts[at]!.size;
    return size;
  }

  get(key: Key): Value | undefined {
    for (let at = 0; at < this.#parts.length; at++) {
      const value = this.#parts[at]!.get(key);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  has(key: Key): boolean {
    return this.get(key) !== undefined;
  }

  set(key: Key, value: Value): void {
    const parts = this.#parts;
    if (parts.length === 1 && parts[0]!.size < this.#partSizeMax) return void parts[0]!.set(key, value);
    let part = parts.find((each) => each.has(key)) ?? parts.find((each) => each.size < this.#partSizeMax);
    if (part === undefined) parts.push((part = new Map()));
    part.set(key, value);
  }

  /** False when it was not inside. */
  delete(key: Key): boolean {
    for (let at = 0; at < this.#parts.length; at++) if (this.#parts[at]!.delete(key)) return true;
    return false;
  }

  /** In no order to rely on. */
  *keys(): Generator<Key, void, undefined> {
    for (const part of this.#parts) yield* part.keys();
  }

  /** Likewise. */
  *entries(): Generator<[Key, Value], void, undefined> {
    for (const part of this.#parts) yield* part.entries();
  }
}
