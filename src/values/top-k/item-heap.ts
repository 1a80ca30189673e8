// The items of a Top-K sketch with their counts: a binary heap of k places, with the lowest count first. Both parts are pages.
//
//   places   count: 4   the item's position in the table plus 1, or 0 while the place is vacant: 4
//   table    the items; the score of each is the index of its place
//
// Entries move as in RedisBloom, because their order decides which of two items with equal counts is expelled, and which is listed first.

import type { ByteString } from "../../base/byte-range.ts";
import { StringTable } from "../collections/string-table.ts";
import type { PageRequest, SharedPart, TableReader, TableWriter } from "../pages/forkable.ts";
import { PagedBytes } from "../pages/paged-bytes.ts";

const placeBytes = 8;
const vacant = -1;

export interface HeapEntry {
  readonly index: number;
  readonly count: number;
  readonly item: string;
}

export class ItemHeap {
  readonly #places: PagedBytes;
  readonly #items: StringTable;

  private constructor(places: PagedBytes, items: StringTable) {
    this.#places = places;
    this.#items = items;
  }

  /** With `k` vacant places. */
  static empty(k: number): ItemHeap {
    return new ItemHeap(new PagedBytes(k * placeBytes), new StringTable("score"));
  }

  /** Reads what `writeTables` wrote. */
  static readTables(reader: TableReader): ItemHeap {
    return new ItemHeap(PagedBytes.readTables(reader), StringTable.readTables(reader, "score"));
  }

  /** The count of its items. */
  get size(): number {
    return this.#items.size;
  }

  /** The share of the items in `dataBytes`. */
  get itemBytes(): number {
    return this.#items.dataBytes;
  }

  get sharedParts(): readonly SharedPart[] {
    return [this.#places.table, ...this.#items.sharedParts];
  }

  has(item: ByteString): boolean {
    return this.#items.positionOf(item) >= 0;
  }

  /** 0 for a vacant place. */
  countAt(index: number): number {
    return this.#places.wordAt(index * placeBytes);
  }

  /** Null for a vacant place. */
  itemAt(index: number): string | null {
    const position = this.#positionAt(index);
    return position === vacant ? null : this.#items.at(position);
  }

  /** In the order of the places. O(n log n) with n items, whatever k is. */
  *entries(): Generator<HeapEntry, void, void> {
    const indexes = new Uint32Array(this.size);
    for (let position = 0; position < indexes.length; position++)
      indexes[position] = this.#items.scoreAt(position);
    for (const index of indexes.sort())
      yield { index, count: this.countAt(index), item: this.itemAt(index)! };
  }

  /** For loading. The place is vacant, and the item is new. */
  put({ count, index, item }: HeapEntry): void {
    this.#set(index, count, this.#items.add(item));
  }

  /** Records the item's count unless that is below the first place's. Returns the item that is expelled for it, if there is one. O(log k). */
  offer(item: ByteString, count: number): string | null {
    if (count < this.countAt(0)) return null;
    const position = this.#items.positionOf(item);
    if (position >= 0) {
      this.#sink(this.#items.scoreAt(position), count, position);
      return null;
    }
    const expelled = this.itemAt(0);
    if (expelled !== null) this.#deleteItem(this.#positionAt(0));
    this.#sink(0, count, this.#items.add(item));
    return expelled;
  }

  /** See `Forkable.prefetch`. */
  prefetch(item: string, request: PageRequest): void {
    this.#places.prefetch(0, request);
    this.#items.prefetch(item, request);
  }

  fork(): ItemHeap {
    return new ItemHeap(this.#places.fork(), this.#items.fork());
  }

  writeTables(writer: TableWriter): void {
    this.#places.writeTables(writer);
    this.#items.writeTables(writer);
  }

  /** Overwrites the place `start`, and moves the entry down. It passes an equal count only in its first move. */
  #sink(start: number, count: number, position: number): void {
    const length = this.#places.length / placeBytes;
    let index = start;
    for (let left = 2 * index + 1; left < length; left = 2 * index + 1) {
      const child = left + 1 < length && this.countAt(left + 1) < this.countAt(left) ? left + 1 : left;
      const childCount = this.countAt(child);
      if (childCount > count || (childCount === count && index !== start)) break;
      this.#set(index, childCount, this.#positionAt(child));
      index = child;
    }
    this.#set(index, count, position);
  }

  #deleteItem(position: number): void {
    this.#items.deleteAt(position);
    if (position === this.#items.size) return;
    // The table's last item has taken the position.
    const index = this.#items.scoreAt(position);
    this.#set(index, this.countAt(index), position);
  }

  #positionAt(index: number): number {
    return this.#places.wordAt(index * placeBytes + 4) - 1;
  }

  #set(index: number, count: number, position: number): void {
    this.#places.setWord(index * placeBytes, count);
    this.#places.setWord(index * placeBytes + 4, position + 1);
    if (position !== vacant) this.#items.setScore(position, index);
  }
}
