// Objects that are kept for reuse, so that frequent commands allocate nothing. All kinds share one limit on their memory.

/** Enough for about 20,000 small commands in flight. */
const bytesMax = 16 * 1024 * 1024;
/** After so many polls without a use, the objects of a kind are dropped. */
const idlePollsMax = 10;
/** At the limit, so are those of a kind that was not among so many uses of all kinds. */
const staleAfterPuts = 1024;

const kinds: Spares<unknown>[] = [];
let keptBytes = 0;
/** How many objects have been put back. */
let putCount = 0;

/** The unused objects of one kind. An instance lives as long as the process. */
export class Spares<Item> {
  readonly #items: Item[] = [];
  readonly #itemBytes: number;
  #idlePollCount = 0;
  /** `putCount` at its last use. */
  #usedAt = 0;

  /** `itemBytes` is the approximate size of one object. */
  constructor(itemBytes: number) {
    this.#itemBytes = itemBytes;
    kinds.push(this);
  }

  /** To be called periodically: leaves the kinds that have not been used for a while to the garbage collector. */
  static dropUnused(): void {
    for (const kind of kinds) if (++kind.#idlePollCount === idlePollsMax) kind.#drop();
  }

  take(): Item | undefined {
    const item = this.#items.pop();
    if (item !== undefined) keptBytes -= this.#itemBytes;
    return item;
  }

  /** The caller must not use `item` afterwards. Above the limit it is left to the garbage collector. */
  put(item: Item): void {
    this.#idlePollCount = 0;
    this.#usedAt = ++putCount;
    if (keptBytes >= bytesMax && !Spares.#makeSpace()) return;
    keptBytes += this.#itemBytes;
    this.#items.push(item);
  }

  /** Drops the kinds that the current load does not use. False if that is not enough. */
  static #makeSpace(): boolean {
    if (putCount % staleAfterPuts === 0)
      for (const kind of kinds) if (putCount - kind.#usedAt >= staleAfterPuts) kind.#drop();
    return keptBytes < bytesMax;
  }

  #drop(): void {
    keptBytes -= this.#items.length * this.#itemBytes;
    this.#items.length = 0;
  }
}
