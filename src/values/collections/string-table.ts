// A set of byte strings, each with a position: the members of a set, the fields of a hash with their values, the members of a
// sorted set with their scores.
//
//   index    hash -> position                  hash-index.ts
//   rows     [ address, hash ] by position     in pages, so that growing copies little; with scores two numbers more
//   texts    address -> text, value            text-blocks.ts
//
// Positions have no gaps, so an even random pick is one look-up; a string that is taken out leaves its position to the last
// one. They follow from the order of additions and removals alone, never from the hash: replicas agree on them, whatever
// the seed of each.

import type { ByteString } from "../../base/byte-range.ts";
import { tableBytes, tableElementBytes } from "./data-size.ts";
import { FrozenTable } from "./frozen-table.ts";
import { HashIndex } from "./hash-index.ts";
import type { TextOutput } from "./listpack-entry.ts";
import { hashOf } from "./string-hash.ts";
import { TextBlocks } from "./text-blocks.ts";
import { recordLarge } from "./text-limits.ts";

/** A page has 2^this rows, but the first one begins small. */
const pageBits = 12;
const pageRows = 1 << pageBits;
const pageMask = pageRows - 1;
const firstRows = 8;
/** A first page with so many times more rows than are in use gets half of them. */
const sparseness = 4;

/** While texts leave sparse blocks, each change looks at so many rows. */
const rowsAtOnce = 16;
/** And so many when there is little room for others. */
const rowsAtOnceMax = 1024;

/** The score of a row is two of its numbers. */
const scoreOfTwo = new Float64Array(1);
const twoOfScore = new Int32Array(scoreOfTwo.buffer);

/** What belongs to each string. */
export type Companion = "nothing" | "value" | "score";

export class StringTable {
  /** Called when the text at `position` is at another address; the old one is good until it returns. */
  onMove: ((position: number, address: number) => void) | null = null;
  readonly #companion: Companion;
  readonly #rowLength: number;
  #texts: TextBlocks;
  #index = new HashIndex();
  #pages: Int32Array[];
  #size = 0;
  /** Where to look next for texts that are to leave a sparse block. */
  #settled = 0;
  #frozen: FrozenTable | null = null;

  constructor(companion: Companion = "nothing") {
    this.#companion = companion;
    this.#rowLength = companion === "score" ? 4 : 2;
    this.#texts = new TextBlocks(companion === "value");
    this.#pages = [new Int32Array(firstRows * this.#rowLength)];
  }

  get size(): number {
    return this.#size;
  }

  /** Where the strings lie, by their addresses. */
  get texts(): TextBlocks {
    return this.#texts;
  }

  /** See `Collection.dataBytes`. */
  get dataBytes(): number {
    return tableBytes + this.#size * tableElementBytes + this.#texts.dataBytes;
  }

  /** `position` is in `[0, size)`, here and below. */
  at(position: number): string {
    return this.#texts.textAt(this.addressAt(position));
  }

  /** Writes the string at `position` without making one. */
  writeAt(position: number, output: TextOutput): void {
    this.#texts.writeText(this.addressAt(position), output);
  }

  valueAt(position: number): string {
    return this.#texts.valueAt(this.addressAt(position));
  }

  /** As {@link writeAt}, for the value. */
  writeValueAt(position: number, output: TextOutput): void {
    this.#texts.writeValue(this.addressAt(position), output);
  }

  setValue(position: number, value: ByteString): void {
    if (this.#texts.isLarge) recordLarge(true);
    if (this.#frozen !== null) this.#frozen.save(position);
    const page = this.#pages[position >>> pageBits]!;
    const row = (position & pageMask) * this.#rowLength;
    page[row] = this.#texts.setValue(page[row]!, value);
    this.giveBack(1);
  }

  scoreAt(position: number): number {
    const page = this.#pages[position >>> pageBits]!;
    const row = (position & pageMask) * this.#rowLength;
    twoOfScore[0] = page[row + 2]!;
    twoOfScore[1] = page[row + 3]!;
    return scoreOfTwo[0]!;
  }

  setScore(position: number, score: number): void {
    if (this.#frozen !== null) this.#frozen.save(position);
    const page = this.#pages[position >>> pageBits]!;
    const row = (position & pageMask) * this.#rowLength;
    scoreOfTwo[0] = score;
    page[row + 2] = twoOfScore[0]!;
    page[row + 3] = twoOfScore[1]!;
  }

  /** Of the string at `position`; good until anything changes. */
  addressAt(position: number): number {
    return this.#pages[position >>> pageBits]![(position & pageMask) * this.#rowLength]!;
  }

  /** The position of the string at `address`, which is inside. */
  positionOfAddress(address: number): number {
    const hash = this.#texts.hashAt(address);
    const { slots } = this.#index.segmentOf(hash);
    const mask = slots.length - 2;
    let at = (hash << 1) & mask;
    while (slots[at + 1] !== hash || this.addressAt(slots[at]! - 1) !== address) at = (at + 2) & mask;
    return slots[at]! - 1;
  }

  /** -1 when `text` is not inside. */
  positionOf(text: ByteString): number {
    return this.#find(text, hashOf(text));
  }

  /** Whether so many more strings may come, with their values of so many bytes in all. */
  hasRoomFor(count: number, bytes: number): boolean {
    return !this.#texts.isLarge || this.#texts.hasRoomFor(this.#size + count, bytes);
  }

  /**
   * The position of `text`, which is added with `value` behind all others unless it is inside. Throws a `CollectionFullError` when the
   * table is too full, and is as it was.
   */
  add(text: ByteString, value: ByteString = ""): number {
    const hash = hashOf(text);
    const found = this.#find(text, hash);
    if (found >= 0) return found;
    if (this.#texts.isLarge) recordLarge(this.#texts.acceptsOneMore(this.#size + 1));
    const position = this.#size;
    const page = this.#pageFor(position);
    const row = (position & pageMask) * this.#rowLength;
    page[row] = this.#texts.add(text, value);
    page[row + 1] = hash;
    this.#size = position + 1;
    this.#index.add(hash, position);
    if (this.#texts.areLeaving) this.#settleSome();
    return position;
  }

  /** Takes out the string at `position` with what belongs to it. The last one moves there. */
  deleteAt(position: number): void {
    this.takeOut(position);
    this.giveBack(1);
  }

  /** As {@link deleteAt}, but no text moves: {@link giveBack} is to be called after the last of several. */
  takeOut(position: number): void {
    const last = this.#size - 1;
    if (this.#frozen !== null) {
      this.#frozen.save(position);
      this.#frozen.save(last);
    }
    const page = this.#pages[position >>> pageBits]!;
    const row = (position & pageMask) * this.#rowLength;
    this.#index.delete(page[row + 1]!, position);
    this.#texts.release(page[row]!);
    if (position !== last) {
      const lastPage = this.#pages[last >>> pageBits]!;
      const lastRow = (last & pageMask) * this.#rowLength;
      for (let at = 0; at < this.#rowLength; at++) page[row + at] = lastPage[lastRow + at]!;
      this.#index.move(page[row + 1]!, last, position);
    }
    this.#size = last;
    this.#dropPage();
  }

  /** Moves texts out of sparse blocks, if there are such: as many as `changes` are worth. */
  giveBack(changes: number): void {
    for (let left = changes; left > 0; left--) {
      if (!this.#texts.areLeaving) {
        if (!this.#texts.isSparse) return;
        this.#texts.beginLeaving();
      }
      this.#settleSome();
    }
  }

  /** The table as it is now, until that is released. O(1). Null while it is frozen for somebody else. */
  freeze(): FrozenTable | null {
    return this.#frozen === null ? (this.#frozen = new FrozenTable(this, this.#companion)) : null;
  }

  /** See `FrozenTable.release`. */
  thaw(frozen: FrozenTable): void {
    if (this.#frozen === frozen) this.#frozen = null;
  }

  /** An equal table with the same positions. */
  copy(): StringTable {
    const copy = new StringTable(this.#companion);
    copy.#texts = this.#texts.copy();
    copy.#index = this.#index.copy();
    copy.#pages = this.#pages.map((page) => page.slice());
    copy.#size = this.#size;
    copy.#settled = this.#settled;
    return copy;
  }

  #find(text: ByteString, hash: number): number {
    const { slots } = this.#index.segmentOf(hash);
    const mask = slots.length - 2;
    for (let at = (hash << 1) & mask; slots[at] !== 0; at = (at + 2) & mask) {
      if (slots[at + 1] !== hash) continue;
      const position = slots[at]! - 1;
      if (this.#texts.isText(this.addressAt(position), text)) return position;
    }
    return -1;
  }

  /** The page for the row behind all others. */
  #pageFor(position: number): Int32Array {
    const number = position >>> pageBits;
    const page = this.#pages[number];
    if (page === undefined) return (this.#pages[number] = new Int32Array(pageRows * this.#rowLength));
    if ((position & pageMask) * this.#rowLength < page.length) return page;
    const larger = new Int32Array(page.length * 2);
    larger.set(page);
    return (this.#pages[number] = larger);
  }

  /** Lets go of the last page when that and half of the one before are not in use, or of half of a single one. */
  #dropPage(): void {
    const pages = this.#pages;
    if (pages.length > 1) {
      if (this.#size <= (pages.length - 1.5) * pageRows) pages.pop();
      return;
    }
    const { length } = pages[0]!;
    if (length > firstRows * this.#rowLength && this.#size * this.#rowLength * sparseness < length)
      pages[0] = pages[0]!.slice(0, length / 2);
  }

  /** Goes round until all are out: a text may get a position that was looked at before. */
  #settleSome(): void {
    if (this.#settled >= this.#size) this.#settled = 0;
    const rows = this.#texts.isScarce ? rowsAtOnceMax : rowsAtOnce;
    const to = Math.min(this.#settled + rows, this.#size);
    for (let position = this.#settled; position < to; position++) {
      const address = this.addressAt(position);
      if (!this.#texts.isLeaving(address)) continue;
      const moved = this.#texts.copyOut(address);
      if (this.onMove !== null) this.onMove(position, moved);
      const page = this.#pages[position >>> pageBits]!;
      page[(position & pageMask) * this.#rowLength] = moved;
      this.#texts.leave(address);
    }
    this.#settled = to;
  }
}
