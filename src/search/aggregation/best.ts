// The first items of a stream in some order, without keeping all of them.

import { checkRowCount, type Resources } from "./resources.ts";

export interface BestOptions<Item> {
  /** Infinity for all. */
  readonly count: number;
  readonly compare: (one: Item, other: Item) => number;
  readonly bytesOf: (item: Item) => number;
}

/** Keeps at most twice as many items as are wanted, and drops at once what comes after the last of those. Methods throw SearchError. */
export class Best<Item> {
  readonly #options: BestOptions<Item>;
  readonly #resources: Resources;
  readonly #items: Item[] = [];
  #last: Item | undefined;

  constructor(options: BestOptions<Item>, resources: Resources) {
    this.#options = options;
    this.#resources = resources;
  }

  add(item: Item): void {
    const { bytesOf, compare, count } = this.#options;
    if (count === 0 || (this.#last !== undefined && compare(item, this.#last) > 0)) return;
    this.#resources.hold(bytesOf(item));
    checkRowCount(Math.min(count, this.#items.push(item)));
    if (this.#items.length >= 2 * count) this.sorted();
  }

  /** Valid until the next `add`. */
  sorted(): Item[] {
    const { bytesOf, compare, count } = this.#options;
    for (const dropped of this.#items.sort(compare).splice(count)) this.#resources.release(bytesOf(dropped));
    this.#last = this.#items[count - 1];
    return this.#items;
  }
}
