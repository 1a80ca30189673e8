// The first items of a stream in some order, without keeping all of them.

import type { Budget } from "../base/budget.ts";
import { type Sliced, sortInSlices } from "../base/slices.ts";

export interface BestOptions<Item> {
  /** Infinity for all. */
  readonly count: number;
  readonly compare: (one: Item, other: Item) => number;
  /** Called for each item that is kept, and for each that is dropped later. Both may throw. */
  readonly kept?: (item: Item, keptCount: number) => void;
  readonly dropped?: (item: Item) => void;
}

/** Unless it keeps all, a binary heap with the last item on top: `add` takes O(log count). */
export class Best<Item> {
  /** In no useful order. */
  readonly items: Item[] = [];
  readonly #options: BestOptions<Item>;

  constructor(options: BestOptions<Item>) {
    this.#options = options;
  }

  add(item: Item): void {
    const { compare, count, dropped, kept } = this.#options;
    const { items } = this;
    if (items.length < count) {
      kept?.(item, items.length + 1);
      if (count === Infinity) items.push(item);
      else this.#rise(item);
    } else if (count > 0 && compare(item, items[0]!) < 0) {
      dropped?.(items[0]!);
      kept?.(item, count);
      this.#sink(item);
    }
  }

  /** Nothing may be added afterwards. */
  sorted(budget: Budget): Sliced<Item[]> {
    return sortInSlices(this.items, budget, this.#options.compare);
  }

  #rise(item: Item): void {
    const { items } = this;
    let at = items.length;
    for (; at > 0 && this.#options.compare(items[(at - 1) >> 1]!, item) < 0; at = (at - 1) >> 1)
      items[at] = items[(at - 1) >> 1]!;
    items[at] = item;
  }

  /** In the place of the top. */
  #sink(item: Item): void {
    const { compare } = this.#options;
    const { items } = this;
    let at = 0;
    for (let child = 1; child < items.length; child = 2 * at + 1) {
      if (child + 1 < items.length && compare(items[child + 1]!, items[child]!) > 0) child++;
      if (compare(items[child]!, item) <= 0) break;
      items[at] = items[child]!;
      at = child;
    }
    items[at] = item;
  }
}
