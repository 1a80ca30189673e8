// Items in the order of a key that they have as fields, found by binary search: the nodes, groups, consumers and pending
// entries of a stream. Redis keeps each of them in a radix tree.
//
// The items stand in rows of up to `rowLengthMax`. A row comes or goes only once in hundreds of changes, which moves 8 bytes
// for each row behind it; so a change at any place costs O(log n), and one at either end little more than a comparison.

import { assert } from "../../base/assert.ts";

const rowLengthMax = 512;

/** Items that only their owner adds and deletes. */
export type ReadonlyItems<Key, Item extends Key> = Omit<OrderedItems<Key, Item>, "add" | "append" | "delete">;

/** `Key` is the fields that `compare` looks at; no two items have the same, but for nodes of a stream written below feature level 9. */
export class OrderedItems<Key, Item extends Key> {
  /** Below, at or above 0 as the first key is before, at or behind the second. */
  readonly #compare: (a: Key, b: Key) => number;
  /** None is empty. */
  readonly #rows: Item[][] = [];
  #size = 0;

  constructor(compare: (a: Key, b: Key) => number) {
    this.#compare = compare;
  }

  get size(): number {
    return this.#size;
  }

  get first(): Item | undefined {
    return this.#rows[0]?.[0];
  }

  get last(): Item | undefined {
    return this.#rows.at(-1)?.at(-1);
  }

  find(key: Key): Item | undefined {
    const item = this.atOrAfter(key);
    return item !== undefined && this.#compare(item, key) === 0 ? item : undefined;
  }

  /** The first item at `key` or behind it. */
  atOrAfter(key: Key): Item | undefined {
    const rowIndex = this.#rowFor(key);
    const row = this.#rows[rowIndex];
    return row?.[this.#placeIn(row, key)] ?? this.#rows[rowIndex + 1]?.[0];
  }

  /** The last item before `key`. */
  before(key: Key): Item | undefined {
    const rowIndex = this.#rowFor(key);
    const row = this.#rows[rowIndex];
    return row?.[this.#placeIn(row, key) - 1] ?? this.#rows[rowIndex - 1]?.at(-1);
  }

  /** Adds an item whose key is not inside. */
  add(item: Item): void {
    this.#size += 1;
    const rowIndex = this.#rowFor(item);
    const row = this.#rows[rowIndex];
    if (row === undefined) {
      this.#rows.push([item]);
      return;
    }
    const place = this.#placeIn(row, item);
    if (row.length < rowLengthMax) {
      if (place === row.length) row.push(item);
      else row.splice(place, 0, item);
      return;
    }
    // Items that come in ascending order leave full rows behind.
    const isLast = place === row.length && rowIndex === this.#rows.length - 1;
    const next = isLast ? [] : row.splice(rowLengthMax / 2);
    this.#rows.splice(rowIndex + 1, 0, next);
    if (isLast || place > row.length) next.splice(place - row.length, 0, item);
    else row.splice(place, 0, item);
  }

  /** Adds an item behind all others, none of which has a higher key. */
  append(item: Item): void {
    this.#size += 1;
    const row = this.#rows.at(-1);
    if (row !== undefined && row.length < rowLengthMax) row.push(item);
    else this.#rows.push([item]);
  }

  /** Takes out the item of this key, which is inside, and returns it. */
  delete(key: Key): Item {
    this.#size -= 1;
    const rowIndex = this.#rowFor(key);
    const row = this.#rows[rowIndex] ?? [];
    const place = this.#placeIn(row, key);
    assert(place < row.length && this.#compare(row[place]!, key) === 0, "an item in its place");
    const item = row[place]!;
    if (place === row.length - 1) row.pop();
    else if (place === 0) row.shift();
    else row.splice(place, 1);
    if (row.length === 0) this.#rows.splice(rowIndex, 1);
    else if (row.length < rowLengthMax / 4) this.#joinWithNext(rowIndex);
    return item;
  }

  /** The items from `key` on, or all; none may come or go meanwhile. */
  *from(key?: Key): Generator<Item, void, void> {
    let rowIndex = key === undefined ? 0 : this.#rowFor(key);
    let row = this.#rows[rowIndex];
    let place = key === undefined || row === undefined ? 0 : this.#placeIn(row, key);
    for (; row !== undefined; row = this.#rows[++rowIndex], place = 0)
      for (; place < row.length; place++) yield row[place]!;
  }

  /** The row where `key` belongs: the last one that begins at or before it, or the first. */
  #rowFor(key: Key): number {
    const rows = this.#rows;
    let high = rows.length;
    if (high <= 1 || this.#compare(rows[high - 1]![0]!, key) <= 0) return Math.max(0, high - 1);
    let low = 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(rows[middle]![0]!, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** How many items of the row are before `key`. */
  #placeIn(row: readonly Item[], key: Key): number {
    let low = 0;
    let high = row.length;
    if (high > 0 && this.#compare(row[high - 1]!, key) < 0) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(row[middle]!, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #joinWithNext(rowIndex: number): void {
    const row = this.#rows[rowIndex]!;
    const next = this.#rows[rowIndex + 1];
    if (next === undefined || row.length + next.length > rowLengthMax / 2) return;
    row.push(...next);
    this.#rows.splice(rowIndex + 1, 1);
  }
}
