// A set of byte strings, each with a position: the members of a set, the fields of a hash with their values, the members of a
// sorted set with their scores. All three parts are pages.
//
//   index    hash -> position                  hash-index.ts
//   rows     [ address, hash ] by position     with scores two numbers more
//   texts    address -> text, value            text-blocks.ts
//
// Positions have no gaps, so an even random pick is one look-up; a string that is taken out leaves its position to the last
// one. They follow from the order of additions and removals alone, never from the hash: replicas agree on them, whatever
// the seed of each.

import type { ByteRange, ByteString } from "../../base/byte-range.ts";
import type { PageRequest, SharedPart, TableReader, TableWriter } from "../pages/forkable.ts";
import { pageOf } from "../pages/page.ts";
import { pageBytes, pageShift } from "../pages/page-sizes.ts";
import { PageTable } from "../pages/page-table.ts";
import { tableBytes, tableElementBytes } from "./data-size.ts";
import { HashIndex } from "./hash-index.ts";
import type { TextOutput } from "./listpack-entry.ts";
import { hashOf, hashSeed } from "./string-hash.ts";
import { TextBlocks } from "./text-blocks.ts";
import { recordLarge } from "./text-limits.ts";

/** The first page of rows begins with so many numbers, and doubles. */
const firstNumbers = 16;
/** A first page with so many times more rows than are in use gets half of them. */
const sparseness = 4;

/** While texts leave sparse blocks, each change moves up to so many, and looks at as many rows for each pass. */
const rowsAtOnce = 16;
/** The same when little space is left for new records. */
const rowsAtOnceMax = 1024;

/** The score of a row is two of its numbers. */
const scoreOfTwo = new Float64Array(1);
const twoOfScore = new Int32Array(scoreOfTwo.buffer);

/** What belongs to each string. */
export type Companion = "nothing" | "value" | "score";

/** The three parts of a table. */
export interface TableParts {
  readonly texts: TextBlocks;
  readonly index: HashIndex;
  readonly rows: PageTable<Int32Array>;
}

/** See the file's header. */
export class StringTable {
  /** Called when the text at `position` is at another address; the old one is good until it returns. */
  onMove: ((position: number, address: number) => void) | null = null;
  /** Where the strings lie, by their addresses. */
  readonly texts: TextBlocks;
  readonly #companion: Companion;
  /** A row has 2^this numbers. */
  readonly #rowShift: number;
  readonly #index: HashIndex;
  readonly #rows: PageTable<Int32Array>;
  #size = 0;
  /** That of the process which has built the index. */
  #seed = hashSeed();
  /** The rows below this position have yet to be checked for texts in sparse blocks. */
  #unsettled = 0;

  /** Without `parts`, an empty table. */
  constructor(companion: Companion = "nothing", parts?: TableParts) {
    this.#companion = companion;
    this.#rowShift = companion === "score" ? 2 : 1;
    this.texts = parts?.texts ?? new TextBlocks(companion === "value");
    this.#index = parts?.index ?? new HashIndex();
    this.#rows = parts?.rows ?? new PageTable();
    if (parts === undefined) this.#rows.set(0, pageOf(new Int32Array(firstNumbers), 4 * firstNumbers));
  }

  /** Reads what `writeTables` wrote. */
  static readTables(reader: TableReader, companion: Companion): StringTable {
    const table = new StringTable(companion, {
      texts: TextBlocks.readTables(reader, companion === "value"),
      index: HashIndex.readTables(reader),
      rows: PageTable.read(reader),
    });
    table.#size = reader.double("size");
    table.#unsettled = reader.double("position");
    table.#seed = reader.double("seed");
    if (table.texts.isLarge) recordLarge(true);
    return table;
  }

  get size(): number {
    return this.#size;
  }

  /** See `Collection.dataBytes`. */
  get dataBytes(): number {
    return tableBytes + this.#size * tableElementBytes + this.texts.dataBytes;
  }

  get sharedParts(): SharedPart[] {
    return [this.#index.segments, this.#rows, ...this.texts.sharedParts];
  }

  /** `position` is in `[0, size)`, here and below. */
  at(position: number): string {
    return this.texts.textAt(this.addressAt(position));
  }

  /** See `TextBlocks.viewAt`. */
  viewAt(position: number, range: ByteRange): ByteString {
    return this.texts.viewAt(this.addressAt(position), range);
  }

  /** Writes the string at `position` without making one. */
  writeAt(position: number, output: TextOutput): void {
    this.texts.writeText(this.addressAt(position), output);
  }

  valueAt(position: number): string {
    return this.texts.valueAt(this.addressAt(position));
  }

  /** As {@link writeAt}, for the value. */
  writeValueAt(position: number, output: TextOutput): void {
    this.texts.writeValue(this.addressAt(position), output);
  }

  setValue(position: number, value: ByteString): void {
    if (this.texts.isLarge) recordLarge(true);
    const address = this.addressAt(position);
    const moved = this.texts.setValue(address, value);
    if (moved !== address) this.#writableRows(position)[this.#placeOf(position)] = moved;
    this.giveBack(1);
  }

  scoreAt(position: number): number {
    const rows = this.#rows.read(this.#pageOf(position));
    const at = this.#placeOf(position);
    twoOfScore[0] = rows[at + 2]!;
    twoOfScore[1] = rows[at + 3]!;
    return scoreOfTwo[0]!;
  }

  setScore(position: number, score: number): void {
    const rows = this.#writableRows(position);
    const at = this.#placeOf(position);
    scoreOfTwo[0] = score;
    rows[at + 2] = twoOfScore[0]!;
    rows[at + 3] = twoOfScore[1]!;
  }

  /** Of the string at `position`; good until anything changes. */
  addressAt(position: number): number {
    return this.#rows.read(this.#pageOf(position))[this.#placeOf(position)]!;
  }

  /** The position of the string at `address`, which is inside. */
  positionOfAddress(address: number): number {
    const hash = this.texts.hashAt(address, this.#seed);
    const slots = this.#index.segmentFor(hash).read();
    const mask = slots.length - 2;
    let at = (hash << 1) & mask;
    while (slots[at + 1] !== hash || this.addressAt(slots[at]! - 1) !== address) at = (at + 2) & mask;
    return slots[at]! - 1;
  }

  /** -1 when `text` is not inside. */
  positionOf(text: ByteString): number {
    return this.#find(text, hashOf(text, this.#seed));
  }

  /** Whether so many more strings may come, with their values of so many bytes in all. */
  hasRoomFor(count: number, bytes: number): boolean {
    return !this.texts.isLarge || this.texts.hasRoomFor(this.#size + count, bytes);
  }

  /**
   * The position of `text`, which is added with `value` behind all others unless it is inside. Throws a `CollectionFullError` when the
   * table is too full, and is as it was.
   */
  add(text: ByteString, value: ByteString = ""): number {
    const hash = hashOf(text, this.#seed);
    const found = this.#find(text, hash);
    if (found >= 0) return found;
    if (this.texts.isLarge) recordLarge(this.texts.acceptsOneMore(this.#size + 1));
    const position = this.#size++;
    const address = this.texts.add(text, value);
    const rows = this.#rowsToAdd(position);
    rows[this.#placeOf(position)] = address;
    rows[this.#placeOf(position) + 1] = hash;
    this.#index.add(hash, position);
    if (this.#unsettled > 0) this.#settleSome();
    return position;
  }

  /** Takes out the string at `position` with what belongs to it. The last one moves there. */
  deleteAt(position: number): void {
    this.takeOut(position);
    this.giveBack(1);
  }

  /** As {@link deleteAt}, but no text moves: {@link giveBack} is to be called after the last of several. */
  takeOut(position: number): void {
    const last = --this.#size;
    const old = this.#rows.read(this.#pageOf(position));
    const at = this.#placeOf(position);
    this.#index.delete(old[at + 1]!, position);
    this.texts.release(old[at]!);
    this.#moveRow(last, position);
    this.#dropRows();
  }

  /** Takes out the strings at the positions that `isRemoved` names. The others stay in their order. O(n). */
  deleteInOrder(isRemoved: (position: number) => boolean): void {
    const size = this.#size;
    let kept = 0;
    for (let position = 0; position < size; position++) {
      const rows = this.#rows.read(this.#pageOf(position));
      const at = this.#placeOf(position);
      if (!isRemoved(position)) this.#moveRow(position, kept++);
      else {
        this.#index.delete(rows[at + 1]!, position);
        this.texts.release(rows[at]!);
      }
    }
    while (this.#size > kept) {
      this.#size--;
      this.#dropRows();
    }
    this.giveBack(size - kept);
  }

  /** Moves texts out of sparse blocks, if there are such: as many as `changes` are worth. */
  giveBack(changes: number): void {
    if (this.texts.exceedsCharge) return this.#settleAll();
    for (let left = changes; left > 0; left--) {
      if (this.#unsettled === 0) {
        if (!this.texts.isSparse) return;
        this.texts.beginLeaving();
        this.#unsettled = this.#size;
      }
      this.#settleSome();
    }
  }

  /** See `Forkable.prefetch`. Returns the position at which `text` most likely is; -1 if it is not inside, or that is not known yet. */
  prefetch(text: string, request: PageRequest): number {
    const hash = hashOf(text, this.#seed);
    const segment = this.#index.segmentFor(hash);
    if (!request(segment)) return -1;
    const slots = segment.read();
    const mask = slots.length - 2;
    let at = (hash << 1) & mask;
    while (slots[at] !== 0 && slots[at + 1] !== hash) at = (at + 2) & mask;
    const position = slots[at]! - 1;
    if (position < 0 || !request(this.#rows.pageAt(this.#pageOf(position)))) return -1;
    this.texts.prefetch(this.addressAt(position), request);
    return position;
  }

  /** The same for the pages to which a string is added, and from which the last one moves when another is taken out. */
  prefetchEnd(request: PageRequest): void {
    request(this.#rows.pageAt(this.#pageOf(Math.max(0, this.#size - 1))));
    this.texts.prefetchOpen(request);
  }

  /** An equal table with the same positions. */
  fork(): StringTable {
    const parts = { texts: this.texts.fork(), index: this.#index.fork(), rows: this.#rows.fork() };
    const fork = new StringTable(this.#companion, parts);
    fork.#size = this.#size;
    fork.#seed = this.#seed;
    fork.#unsettled = this.#unsettled;
    return fork;
  }

  writeTables(writer: TableWriter): void {
    this.texts.writeTables(writer);
    this.#index.writeTables(writer);
    this.#rows.write(writer);
    writer.number(this.#size);
    writer.number(this.#unsettled);
    writer.number(this.#seed);
  }

  #find(text: ByteString, hash: number): number {
    const slots = this.#index.segmentFor(hash).read();
    const mask = slots.length - 2;
    for (let at = (hash << 1) & mask; slots[at] !== 0; at = (at + 2) & mask) {
      if (slots[at + 1] !== hash) continue;
      const position = slots[at]! - 1;
      if (this.texts.isText(this.addressAt(position), text)) return position;
    }
    return -1;
  }

  #moveRow(position: number, to: number): void {
    if (position === to) return;
    const source = this.#rows.read(this.#pageOf(position));
    const sourceAt = this.#placeOf(position);
    const target = this.#writableRows(to);
    const targetAt = this.#placeOf(to);
    for (let each = (1 << this.#rowShift) - 1; each >= 0; each--)
      target[targetAt + each] = source[sourceAt + each]!;
    this.#index.move(source[sourceAt + 1]!, position, to);
  }

  /** The number of the page with the row. */
  #pageOf(position: number): number {
    return position >>> (pageShift - 2 - this.#rowShift);
  }

  /** Where the row begins in its page. */
  #placeOf(position: number): number {
    return (position << this.#rowShift) & ((pageBytes >>> 2) - 1);
  }

  #writableRows(position: number): Int32Array {
    return this.#rows.own(this.#pageOf(position)).write();
  }

  /** As `#writableRows`, for the row behind all others. */
  #rowsToAdd(position: number): Int32Array {
    const number = this.#pageOf(position);
    const slot = this.#rows.slotAt(number);
    if (typeof slot === "number") this.#rows.set(number, pageOf(new Int32Array(pageBytes >>> 2), pageBytes));
    else if (4 * this.#placeOf(position) === slot.length) {
      const larger = new Int32Array(slot.length >>> 1);
      larger.set(slot.read());
      this.#rows.set(number, pageOf(larger, larger.byteLength));
    }
    return this.#writableRows(position);
  }

  /** Frees the page behind the last row when half of the last one is unused too, or half of a single page. */
  #dropRows(): void {
    const size = this.#size;
    const number = this.#pageOf(size);
    const usedBytes = 4 * this.#placeOf(size);
    if (usedBytes === pageBytes >>> 1 && this.#rows.slotAt(number + 1) !== 0) this.#rows.set(number + 1, 0);
    if (number > 0) return;
    const page = this.#rows.pageAt(0);
    if (page.length > 4 * firstNumbers && usedBytes * sparseness < page.length)
      this.#rows.set(0, pageOf(page.read().slice(0, page.length >>> 3), page.length >>> 1));
  }

  /** O(n), after changes that have left a fixed share of the bytes dead. */
  #settleAll(): void {
    this.texts.beginLeaving();
    this.#unsettled = this.#size;
    while (this.#unsettled > 0) this.#settleSome();
  }

  /** Goes from the last row to the first: a row only moves to a lower position, so none is missed. */
  #settleSome(): void {
    const { texts } = this;
    let movesLeft = texts.isScarce ? rowsAtOnceMax : rowsAtOnce;
    let position = Math.min(this.#unsettled, this.#size);
    const end = Math.max(0, position - movesLeft * texts.passCount);
    while (position > end && movesLeft > 0) {
      const address = this.addressAt(--position);
      if (!texts.isLeaving(address)) continue;
      const moved = texts.copyOut(address);
      if (this.onMove !== null) this.onMove(position, moved);
      this.#writableRows(position)[this.#placeOf(position)] = moved;
      texts.leave(address);
      movesLeft--;
    }
    this.#unsettled = position === 0 && texts.beginNextPass() ? this.#size : position;
  }
}
