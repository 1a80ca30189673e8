// Items in an order, in rows of varying length, so that an item can be added or removed anywhere. An item is addressed by its row and its
// place in that. A row comes or goes once in dozens of changes, which moves 8 bytes for each row behind it.

import type { SharedPart } from "./forkable.ts";
import { rowLength } from "./page-sizes.ts";
import { Row, type Sharing } from "./row.ts";

/** The sequence holds each item that it is given, and releases each that it removes. */
export class Sequence<Item> implements SharedPart {
  /** None is empty, unless it is the only one. */
  #rows: Row<Item>[];
  #size = 0;
  readonly #sharing: Sharing<Item>;

  constructor(sharing: Sharing<Item>, rows: Row<Item>[] = [new Row([])]) {
    this.#sharing = sharing;
    this.#rows = rows;
  }

  get size(): number {
    return this.#size;
  }

  /** At least 1. */
  get rowCount(): number {
    return this.#rows.length;
  }

  /** Valid until the next change. */
  itemsOf(rowIndex: number): readonly Item[] {
    return this.#rows[rowIndex]!.items;
  }

  /** The items of a row that is not shared. The caller may replace them, but not add or remove any. */
  ownItemsOf(rowIndex: number): Item[] {
    const row = this.#rows[rowIndex]!;
    return (row.holders === 1 ? row : (this.#rows[rowIndex] = row.own(this.#sharing))).items;
  }

  /** `place` is in `[0, length of the row]`. */
  insert(rowIndex: number, place: number, item: Item): void {
    this.#size++;
    const isFull = this.itemsOf(rowIndex).length >= rowLength;
    // Items that are added at one end leave full rows behind.
    if (isFull && place === rowLength && rowIndex === this.#rows.length - 1) this.#rows.push(new Row([item]));
    else if (isFull && place === 0 && rowIndex === 0) this.#rows.unshift(new Row([item]));
    else {
      const items = this.ownItemsOf(rowIndex);
      if (place === items.length) items.push(item);
      else items.splice(place, 0, item);
      if (isFull) this.#rows.splice(rowIndex + 1, 0, new Row(items.splice(rowLength >>> 1)));
    }
  }

  append(item: Item): void {
    const last = this.#rows.length - 1;
    this.insert(last, this.itemsOf(last).length, item);
  }

  /** Removes `count` items from `place` on. They may reach into later rows. */
  remove(rowIndex: number, place: number, count: number): void {
    const rows = this.#rows;
    this.#size -= count;
    let left = count;
    let from = rowIndex;
    if (place > 0 || rows.length === 1) left -= this.#cut(from++, place, left);
    let to = from;
    for (; left > 0 && rows[to]!.items.length <= left; to++) {
      left -= rows[to]!.items.length;
      rows[to]!.release(this.#sharing);
    }
    if (to > from) rows.splice(from, to - from);
    if (left > 0) this.#cut(from, 0, left);
    if (rows.length === 0) rows.push(new Row([]));
    if (rows.length === 1) return;
    this.#joinWithNext(rowIndex);
    this.#joinWithNext(rowIndex - 1);
  }

  /** O(rows). */
  fork(): Sequence<Item> {
    const fork = new Sequence(
      this.#sharing,
      this.#rows.map((row) => row.share()),
    );
    fork.#size = this.#size;
    return fork;
  }

  free(): void {
    for (const row of this.#rows) row.release(this.#sharing);
    this.#rows = [];
  }

  /** The sequence must not change meanwhile. */
  *items(): Generator<Item, void, void> {
    for (const { items } of this.#rows) yield* items;
  }

  /** Removes up to `count` items of one row, and returns how many. */
  #cut(rowIndex: number, place: number, count: number): number {
    const items = this.ownItemsOf(rowIndex);
    const to = Math.min(place + count, items.length);
    this.#sharing.release(items, place, to);
    if (to - place > 1 || (place > 0 && to < items.length)) items.splice(place, to - place);
    else if (to === items.length) items.pop();
    else items.shift();
    return to - place;
  }

  /** Joins a row and the next if both are short; there may be neither. */
  #joinWithNext(rowIndex: number): void {
    const rows = this.#rows;
    if (rowIndex < 0 || rowIndex + 1 >= rows.length) return;
    if (rows[rowIndex]!.items.length + rows[rowIndex + 1]!.items.length > rowLength >>> 1) return;
    this.ownItemsOf(rowIndex).push(...this.ownItemsOf(rowIndex + 1));
    rows.splice(rowIndex + 1, 1);
  }
}
