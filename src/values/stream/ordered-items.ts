// Items in the order of a key that they have as fields, found by binary search: the nodes, groups, consumers and pending
// entries of a stream. Redis keeps each of them in a radix tree. A change at any place costs O(log n), and one at either end little more
// than a comparison.

import { assert } from "../../base/assert.ts";
import type { SharedPart } from "../pages/forkable.ts";
import { plainSharing, type Sharing } from "../pages/row.ts";
import { Sequence } from "../pages/sequence.ts";

/** Items that only their owner adds and deletes. */
export type ReadonlyItems<Key, Item extends Key> = Pick<
  OrderedItems<Key, Item>,
  "atOrAfter" | "before" | "find" | "first" | "from" | "last" | "size"
>;

/** How items are ordered, and shared with forks. */
export interface ItemKind<Key, Item extends Key> extends Sharing<Item> {
  /** Below, at or above 0 as the first key is before, at or behind the second. */
  compare(a: Key, b: Key): number;
  /** A caller may change an item that it gets. So `share` must fork the item, and a shared row is copied before an item of it is handed out. */
  readonly isMutable?: true;
}

/** The kind of items that never change, and hold no page. */
export function plainItems<Key, Item extends Key>(compare: (a: Key, b: Key) => number): ItemKind<Key, Item> {
  return { ...plainSharing, compare };
}

/** `Key` is the fields that `compare` looks at; no two items have the same, but for nodes of a stream written below feature level 9. */
export class OrderedItems<Key, Item extends Key> implements SharedPart {
  readonly #kind: ItemKind<Key, Item>;
  readonly #items: Sequence<Item>;

  constructor(kind: ItemKind<Key, Item>, items: Sequence<Item> = new Sequence(kind)) {
    this.#kind = kind;
    this.#items = items;
  }

  get size(): number {
    return this.#items.size;
  }

  get first(): Item | undefined {
    return this.#handedOut(0)[0];
  }

  get last(): Item | undefined {
    return this.#handedOut(this.#items.rowCount - 1).at(-1);
  }

  find(key: Key): Item | undefined {
    const item = this.atOrAfter(key);
    return item !== undefined && this.#kind.compare(item, key) === 0 ? item : undefined;
  }

  /** The first item at `key` or behind it. */
  atOrAfter(key: Key): Item | undefined {
    const rowIndex = this.#rowFor(key);
    const row = this.#handedOut(rowIndex);
    const place = this.#placeIn(row, key);
    if (place < row.length) return row[place];
    return rowIndex + 1 < this.#items.rowCount ? this.#handedOut(rowIndex + 1)[0] : undefined;
  }

  /** The item at `key`, or else the last one before it, or else the first of all. */
  nearest(key: Key): Item | undefined {
    const row = this.#handedOut(this.#rowFor(key));
    const place = this.#placeIn(row, key);
    const isThere = place < row.length && this.#kind.compare(row[place]!, key) === 0;
    return row[isThere || place === 0 ? place : place - 1];
  }

  /** The last item before `key`. */
  before(key: Key): Item | undefined {
    const rowIndex = this.#rowFor(key);
    const row = this.#handedOut(rowIndex);
    const place = this.#placeIn(row, key);
    if (place > 0) return row[place - 1];
    return rowIndex > 0 ? this.#handedOut(rowIndex - 1).at(-1) : undefined;
  }

  /** Adds an item whose key is not inside. */
  add(item: Item): void {
    const rowIndex = this.#rowFor(item);
    this.#items.insert(rowIndex, this.#placeIn(this.#items.itemsOf(rowIndex), item), item);
  }

  /** Adds an item behind all others, none of which has a higher key. */
  append(item: Item): void {
    this.#items.append(item);
  }

  /** Takes out the item of this key, which is inside, and releases it. */
  delete(key: Key): void {
    const rowIndex = this.#rowFor(key);
    const row = this.#items.itemsOf(rowIndex);
    const place = this.#placeIn(row, key);
    assert(place < row.length && this.#kind.compare(row[place]!, key) === 0, "an item in its place");
    this.#items.remove(rowIndex, place, 1);
  }

  /** Puts the result of `change` in the place of `item`, which is inside and not mutable, and returns that. `change` sees it in a row that is not shared. */
  replace(item: Item, change: (item: Item) => Item): Item {
    let rowIndex = this.#rowFor(item);
    let place = this.#placeIn(this.#items.itemsOf(rowIndex), item);
    // Items with the same key may be before it and behind it.
    while (this.#items.itemsOf(rowIndex)[place] !== item) {
      place = this.#items.itemsOf(rowIndex).indexOf(item);
      if (place < 0) rowIndex--;
    }
    return (this.#items.ownItemsOf(rowIndex)[place] = change(item));
  }

  /** As `replace`, for the last item. */
  replaceLast(change: (item: Item) => Item): Item {
    const row = this.#items.ownItemsOf(this.#items.rowCount - 1);
    return (row[row.length - 1] = change(row[row.length - 1]!));
  }

  /** The items from `key` on, or all; none may come or go meanwhile. */
  *from(key?: Key): Generator<Item, void, void> {
    let rowIndex = key === undefined ? 0 : this.#rowFor(key);
    let place = key === undefined ? 0 : this.#placeIn(this.#items.itemsOf(rowIndex), key);
    for (; rowIndex < this.#items.rowCount; rowIndex++, place = 0)
      for (const row = this.#handedOut(rowIndex); place < row.length; place++) yield row[place]!;
  }

  /** O(rows). */
  fork(): OrderedItems<Key, Item> {
    return new OrderedItems(this.#kind, this.#items.fork());
  }

  free(): void {
    this.#items.free();
  }

  #handedOut(rowIndex: number): readonly Item[] {
    return this.#kind.isMutable === true ? this.#items.ownItemsOf(rowIndex) : this.#items.itemsOf(rowIndex);
  }

  /** The row where `key` belongs: the last one that begins at or before it, or the first. */
  #rowFor(key: Key): number {
    const items = this.#items;
    let high = items.rowCount;
    if (high === 1 || this.#kind.compare(items.itemsOf(high - 1)[0]!, key) <= 0) return high - 1;
    let low = 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#kind.compare(items.itemsOf(middle)[0]!, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** How many items of the row are before `key`. */
  #placeIn(row: readonly Item[], key: Key): number {
    const kind = this.#kind;
    let low = 0;
    let high = row.length;
    if (high > 0 && kind.compare(row[high - 1]!, key) < 0) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (kind.compare(row[middle]!, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
