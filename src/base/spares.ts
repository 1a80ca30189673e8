// Objects that are kept for reuse, so that frequent commands allocate nothing. All kinds share one limit on their memory.

/** Enough for about 20,000 small commands in flight. */
const bytesMax = 16 * 1024 * 1024;

const lists: unknown[][] = [];
let keptBytes = 0;
let isUsed = false;

/** The unused objects of one kind. An instance lives as long as the process. */
export class Spares<Item> {
  readonly #items: Item[] = [];
  readonly #itemBytes: number;

  /** `itemBytes` is the approximate size of one object. */
  constructor(itemBytes: number) {
    this.#itemBytes = itemBytes;
    lists.push(this.#items);
  }

  take(): Item | undefined {
    const item = this.#items.pop();
    if (item !== undefined) keptBytes -= this.#itemBytes;
    return item;
  }

  /** The caller must not use `item` afterwards. */
  put(item: Item): void {
    // Starting over makes space for the kinds that are in use now.
    if (keptBytes >= bytesMax) dropAll();
    isUsed = true;
    keptBytes += this.#itemBytes;
    this.#items.push(item);
  }
}

/** Leaves all spare objects to the garbage collector, unless one has come back since the last call. */
export function dropUnusedSpares(): void {
  if (!isUsed) dropAll();
  isUsed = false;
}

function dropAll(): void {
  for (const items of lists) items.length = 0;
  keptBytes = 0;
}
