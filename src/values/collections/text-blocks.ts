// Byte strings in blocks of bytes, one behind the other, so that the garbage collector has a few blocks to look at where it would
// have millions of strings. Each lies in a record, alone or with a value beside it, and is known by the address of that.
//
//   address   block: 21 bits   offset in it: 11 bits, in units of 4 bytes, or of 16 in the upper half of all blocks
//   record    text, value if there are any, up to 3 bytes of nothing
//   text      0nnnnnnn n chars   1nnnnnnn nnnnnnnn n chars   ff number: 4      a long one, in long-texts.ts
//
// So 40 GB can be reached: a collection that is as large as it may be (text-limits.ts) fits together with its dead records.
//
// A block is a page, whose `count` is its live bytes. A record that goes leaves dead bytes, and a block without live ones is freed. When
// half of all is dead, the owner moves what is in sparse blocks, a few records with each change: `isSparse`, `isLeaving`, `copyOut`, `leave`.
// The owner finds records in its own order, so the blocks become free only near the end of a pass. Each pass therefore empties only some.

import { recordGarbage } from "../../base/command-garbage.ts";
import { assert } from "../../base/assert.ts";
import {
  asString,
  type ByteRange,
  type ByteString,
  commonBytes,
  compareBytes,
  writeBytes,
} from "../../base/byte-range.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import type { PageRequest, SharedPart, TableReader, TableWriter } from "../pages/forkable.ts";
import { NumberedPages } from "../pages/numbered-pages.ts";
import { pageOf } from "../pages/page.ts";
import { pageBytes } from "../pages/page-sizes.ts";
import type { PageTable } from "../pages/page-table.ts";
import type { TextOutput } from "./listpack-entry.ts";
import { LongTexts } from "./long-texts.ts";
import { hashOf, hashOfBytes } from "./string-hash.ts";
import { textLimits } from "./text-limits.ts";

/** Units are 2^this bytes. */
const narrowShift = 2;
const wideShift = 4;
/** An address has so many bits for the place in the block, and the others for its number. */
const placeBits = 11;
const placeMask = (1 << placeBits) - 1;
const blocksMax = 2 ** (32 - placeBits);
/** From this number on blocks have wide units. Their addresses are negative, as all are signed. */
const firstWide = blocksMax / 2;
/** When fewer numbers than this are left, blocks that are to be emptied must be soon. */
const scarceNumbers = blocksMax / 8;
/** Blocks begin small and grow by a part of all that there is. */
const growthShift = 2;
const firstBlockBytes = 256;

/** A pass of a compaction empties blocks with so many live bytes, unless that would take more passes than this. */
const passBytes = 1024 * 1024;
const passCountMax = 16;
/** An operation is charged for its live bytes and an eighth more. So it may leave no more dead ones than one for so many. */
const liveBytesPerDead = 12;

const shortCharsMax = 0x7f;
const charsMax = 1023;
const longHead = 0xff;
const longRecordBytes = 5;
/** Longer ones are compared as strings. */
const loopCharsMax = 64;

const noBytes = Buffer.allocUnsafeSlow(0);

let isInOperation = false;

/** To be called when a savepoint begins and ends. */
export function limitDeadBytes(isLimited: boolean): void {
  isInOperation = isLimited;
}

/** The texts of one table. */
export class TextBlocks {
  readonly #hasValues: boolean;
  readonly #numbers: NumberedPages<Buffer>;
  readonly #blocks: PageTable<Buffer>;
  /** Null until there is one. */
  #long: LongTexts | null = null;
  /** The block that is being filled. */
  #open = 0;
  #liveBytes = 0;
  /** With the dead ones. */
  #usedBytes = 0;
  /** What texts and values take wherever they are: the same on every replica. */
  #contentBytes = 0;
  /** The dead bytes that savepoints have left since the last fork, in blocks that no fork shares. */
  #newDeadBytes = 0;
  /** The running compaction removes those. */
  #isThorough = false;
  /** A pass empties the blocks whose numbers leave `#pass` when they are divided by `passCount`. */
  #pass = 0;
  passCount = 1;
  readonly #limits = textLimits();

  /** Without `numbers`, there is no text. */
  constructor(hasValues: boolean, numbers?: NumberedPages<Buffer>) {
    this.#hasValues = hasValues;
    this.#numbers = numbers ?? new NumberedPages();
    this.#blocks = this.#numbers.table;
    if (numbers === undefined) this.#numbers.add(pageOf(noBytes, 0));
  }

  /** Reads what `writeTables` wrote. */
  static readTables(reader: TableReader, hasValues: boolean): TextBlocks {
    const texts = new TextBlocks(hasValues, NumberedPages.read(reader));
    texts.#open = reader.double("open block");
    texts.#liveBytes = reader.double("live bytes");
    texts.#usedBytes = reader.double("used bytes");
    texts.#contentBytes = reader.double("size");
    if (reader.double("whether there are long texts") === 1) texts.#long = LongTexts.readTables(reader);
    return texts;
  }

  get sharedParts(): SharedPart[] {
    return this.#long === null ? [this.#blocks] : [this.#blocks, this.#long.pages.table];
  }

  /** What the texts and values take without dead bytes and spare capacity: the same on every replica. */
  get dataBytes(): number {
    return this.#contentBytes + (this.#long?.dataBytes ?? 0);
  }

  /** There is so much that one more command may be too much. */
  get isLarge(): boolean {
    return 2 * this.#contentBytes > this.#limits.bytes;
  }

  /** Whether `count` texts in all are not too many, nor their bytes with so many more. */
  hasRoomFor(count: number, bytes: number): boolean {
    return count <= this.#limits.texts && this.#contentBytes + bytes <= this.#limits.bytes;
  }

  /** Whether the collection may grow by one text to `count`, when no check has preceded the command. */
  acceptsOneMore(count: number): boolean {
    return this.hasRoomFor(count, -this.#limits.excessBytes);
  }

  /** Few numbers are left for more blocks. */
  get isScarce(): boolean {
    return this.#numbers.fresh > blocksMax - scarceNumbers && this.#numbers.freeCount < scarceNumbers;
  }

  /** More than half of the bytes are dead, or more than a third while numbers are scarce. */
  get isSparse(): boolean {
    return this.#usedBytes > (this.isScarce ? 1.5 : 2) * this.#liveBytes + 4 * firstBlockBytes;
  }

  /** The running operation has left more dead bytes than its charge covers, so the owner has to compact at once. */
  get exceedsCharge(): boolean {
    return isInOperation && (this.#newDeadBytes - 4 * firstBlockBytes) * liveBytesPerDead > this.#liveBytes;
  }

  /** The address of `text`; `value` counts only where there are values. */
  add(text: ByteString, value: ByteString): number {
    const textBytes = bytesFor(text);
    const bytes = this.#hasValues ? textBytes + bytesFor(value) : textBytes;
    this.#contentBytes += roomFor(bytes, narrowShift);
    const longText = this.#addLong(text);
    const longValue = this.#hasValues ? this.#addLong(value) : 0;
    const address = this.#reserve(bytes);
    const block = this.#writable(address);
    writeText(block, offsetOf(address), text, longText);
    if (this.#hasValues) writeText(block, offsetOf(address) + textBytes, value, longValue);
    return address;
  }

  /** Removes what is at `address`. */
  release(address: number): void {
    const block = this.#blockOf(address);
    const at = offsetOf(address);
    this.#deleteLong(block, at);
    if (this.#hasValues) this.#deleteLong(block, endOfText(block, at));
    const bytes = this.#endOfRecord(block, at) - at;
    this.#contentBytes -= roomFor(bytes, narrowShift);
    this.#free(address, bytes);
  }

  textAt(address: number): string {
    return this.#textIn(this.#blockOf(address), offsetOf(address));
  }

  /** The text as `range`, which is valid until the table changes; a long one as a string. */
  viewAt(address: number, range: ByteRange): ByteString {
    const block = this.#blockOf(address);
    const at = offsetOf(address);
    if (block[at] === longHead) return this.#textIn(block, at);
    const from = startOfChars(block, at);
    return range.set(block, from, endOfText(block, at) - from);
  }

  valueAt(address: number): string {
    const block = this.#blockOf(address);
    return this.#textIn(block, endOfText(block, offsetOf(address)));
  }

  /** Writes the text without making a string of it. */
  writeText(address: number, output: TextOutput): void {
    this.#writeTo(output, this.#blockOf(address), offsetOf(address));
  }

  /** The same with the value. */
  writeValue(address: number, output: TextOutput): void {
    const block = this.#blockOf(address);
    this.#writeTo(output, block, endOfText(block, offsetOf(address)));
  }

  /** The hash by `hashOf` of the text. */
  hashAt(address: number, seed: number): number {
    const block = this.#blockOf(address);
    const at = offsetOf(address);
    if (block[at] === longHead) return hashOf(this.#textIn(block, at), seed);
    return hashOfBytes(block, startOfChars(block, at), endOfText(block, at), seed);
  }

  isText(address: number, text: ByteString): boolean {
    const block = this.#blockOf(address);
    let at = offsetOf(address);
    const { length } = text;
    const head = block[at]!;
    if (head <= shortCharsMax) {
      if (head !== length) return false;
      at += 1;
    } else {
      if (head === longHead) return this.#textIn(block, at) === asString(text);
      if ((((head & 0x7f) << 8) | block[at + 1]!) !== length) return false;
      at += 2;
    }
    if (length > loopCharsMax && typeof text === "string") return block.latin1Slice(at, at + length) === text;
    return commonBytes(block, at, text) === length;
  }

  /** Whether the text at `address` is before `text` in the order of their bytes. */
  isBefore(address: number, text: ByteString): boolean {
    const block = this.#blockOf(address);
    const at = offsetOf(address);
    if (block[at] === longHead) return this.#textIn(block, at) < asString(text);
    const from = startOfChars(block, at);
    return compareBytes(block, from, endOfText(block, at) - from, text) < 0;
  }

  /** Puts another value beside a text. Its address then, which usually stays when the value takes as much space as the old one. */
  setValue(address: number, value: ByteString): number {
    const block = this.#blockOf(address);
    const from = offsetOf(address);
    const valueFrom = endOfText(block, from);
    if (block[valueFrom] === longHead && value.length > charsMax) {
      const long = this.#long!.replace(longAt(block, valueFrom), value);
      if (long !== longAt(block, valueFrom)) writeText(this.#writable(address), valueFrom, value, long);
      return address;
    }
    this.#deleteLong(block, valueFrom);
    const long = this.#addLong(value);
    const bytes = endOfText(block, valueFrom) - from;
    const newBytes = valueFrom - from + bytesFor(value);
    this.#contentBytes += roomFor(newBytes, narrowShift) - roomFor(bytes, narrowShift);
    const shift = shiftOf(address >>> placeBits);
    // A block that has lost records since a fork is not copied: if the others leave it too, they would take their memory three times.
    // Nor is one with many dead bytes, because a savepoint is charged for live ones.
    const page = this.#blocks.pageAt(address >>> placeBits);
    const { sharesData } =
      page.count * 8 < page.length * 7 ? this.#blocks.ownCount(address >>> placeBits) : page;
    if (roomFor(newBytes, shift) === roomFor(bytes, shift) && !sharesData) {
      writeText(this.#writable(address), valueFrom, value, long);
      return address;
    }
    const moved = this.#reserve(newBytes);
    const target = this.#writable(moved);
    block.copy(target, offsetOf(moved), from, valueFrom);
    writeText(target, offsetOf(moved) + valueFrom - from, value, long);
    this.#free(address, bytes);
    return moved;
  }

  /** To be called before records are moved, so that none is moved into a sparse block. */
  beginLeaving(): void {
    this.#isThorough = this.exceedsCharge;
    if (this.#isThorough) this.#newDeadBytes = 0;
    this.passCount = Math.min(passCountMax, 1 + Math.floor(this.#liveBytes / passBytes));
    this.#pass = this.passCount - 1;
    if (this.#isSparseBlock(this.#open)) this.#openAnother();
  }

  /** To be called after `isLeaving` was asked for all records. False if the compaction is over. */
  beginNextPass(): boolean {
    return this.#pass > 0 && --this.#pass >= 0;
  }

  /** Whether the record is in a sparse block that this pass empties, and so is to be moved. */
  isLeaving(address: number): boolean {
    const number = address >>> placeBits;
    return number % this.passCount === this.#pass && number !== this.#open && this.#isSparseBlock(number);
  }

  /** Copies a record to the open block; its address there. The old one is good until `leave`. */
  copyOut(address: number): number {
    const block = this.#blockOf(address);
    const from = offsetOf(address);
    const end = this.#endOfRecord(block, from);
    const moved = this.#reserve(end - from);
    block.copy(this.#writable(moved), offsetOf(moved), from, end);
    return moved;
  }

  /** To be called when the old address of a record is no longer used. */
  leave(address: number): void {
    const from = offsetOf(address);
    const page = this.#blocks.pageAt(address >>> placeBits);
    const block = page.read();
    const { sharesData } = page;
    const newDeadBytes = this.#newDeadBytes;
    this.#free(address, this.#endOfRecord(block, from) - from);
    this.#newDeadBytes = newDeadBytes;
    // The blocks to which records move can have this memory. Otherwise a large deletion would need half as much again as it leaves.
    if (page.holders === 0 && page.pager === null && !sharesData) freeBytes(block);
  }

  /** See `Forkable.prefetch`: the pages of the record at `address`. */
  prefetch(address: number, request: PageRequest): void {
    if (!request(this.#blocks.pageAt(address >>> placeBits)) || !this.#hasValues) return;
    const block = this.#blockOf(address);
    const at = endOfText(block, offsetOf(address));
    if (block[at] === longHead) this.#long!.prefetch(longAt(block, at), request);
  }

  /** The same for the pages to which texts are added. */
  prefetchOpen(request: PageRequest): void {
    request(this.#blocks.pageAt(this.#open));
    this.#long?.prefetchOpen(request);
  }

  /** The same texts at the same addresses. */
  fork(): TextBlocks {
    const fork = new TextBlocks(this.#hasValues, this.#numbers.fork());
    fork.#long = this.#long?.fork() ?? null;
    fork.#open = this.#open;
    fork.#liveBytes = this.#liveBytes;
    fork.#usedBytes = this.#usedBytes;
    fork.#contentBytes = this.#contentBytes;
    this.#newDeadBytes = 0;
    return fork;
  }

  writeTables(writer: TableWriter): void {
    this.#numbers.write(writer);
    for (const number of [this.#open, this.#liveBytes, this.#usedBytes, this.#contentBytes])
      writer.number(number);
    writer.number(this.#long === null ? 0 : 1);
    this.#long?.writeTables(writer);
  }

  #blockOf(address: number): Buffer {
    return this.#blocks.read(address >>> placeBits);
  }

  #writable(address: number): Buffer {
    return this.#blocks.own(address >>> placeBits).write();
  }

  #isSparseBlock(number: number): boolean {
    const { count, length } = this.#blocks.pageAt(number);
    return this.#isThorough
      ? count * 16 < length * 15 && !this.#blocks.isShared(number)
      : count * 4 < length * 3;
  }

  /** The address of a new record in the open block. */
  #reserve(bytes: number): number {
    const { length } = this.#blocks.pageAt(this.#open);
    if (length > 0 && length + roomFor(bytes, shiftOf(this.#open)) > bytesOfBlock(this.#open))
      this.#openAnother();
    const shift = shiftOf(this.#open);
    const room = roomFor(bytes, shift);
    const page = this.#blocks.own(this.#open);
    const from = page.length;
    const block = page.write();
    page.update(from + room <= block.length ? block : this.#grown(block, from, room), from + room);
    page.count += room;
    this.#liveBytes += room;
    this.#usedBytes += room;
    return (this.#open << placeBits) | (from >>> shift);
  }

  /** A copy of the open block, of which `length` bytes are in use, with at least `room` more. */
  #grown(block: Buffer, length: number, room: number): Buffer {
    const growth = Math.max(2 * room, firstBlockBytes, Math.floor(this.#liveBytes / (1 << growthShift)));
    const larger = Buffer.alloc(Math.max(length + room, Math.min(bytesOfBlock(this.#open), length + growth)));
    block.copy(larger, 0, 0, length);
    return larger;
  }

  #openAnother(): void {
    const numbers = this.#numbers;
    const closed = this.#blocks.pageAt(this.#open);
    if (closed.length + firstBlockBytes < bytesOfBlock(this.#open)) closed.shrink();
    // Fewer narrow ones leave numbers that are never used.
    if (numbers.fresh >= this.#limits.narrowBlocks) numbers.fresh = Math.max(numbers.fresh, firstWide);
    this.#open = numbers.add(pageOf(noBytes, 0));
    assert(this.#open < blocksMax, "a full collection leaves room for what is dead");
  }

  #free(address: number, bytes: number): void {
    const number = address >>> placeBits;
    const room = roomFor(bytes, shiftOf(number));
    const { count, length, sharesData } = this.#blocks.pageAt(number);
    this.#liveBytes -= room;
    // It is not free while the fork exists. So the memory is checked as often as for copies.
    if (sharesData) recordGarbage(room);
    // With a tier, the blocks can leave the memory.
    if (isInOperation && this.#blocks.pager === null && !this.#blocks.isShared(number))
      this.#newDeadBytes = Math.max(0, this.#newDeadBytes + room - (count > room ? 0 : length));
    if (count > room) return void (this.#blocks.ownCount(number).count -= room);
    this.#usedBytes -= length;
    if (number !== this.#open) return this.#numbers.delete(number);
    const page = this.#blocks.own(number);
    page.update(page.write(), 0);
    page.count = 0;
  }

  #endOfRecord(block: Buffer, at: number): number {
    return this.#hasValues ? endOfText(block, endOfText(block, at)) : endOfText(block, at);
  }

  #textIn(block: Buffer, at: number): string {
    const head = block[at]!;
    if (head === longHead) return this.#long!.textOf(longAt(block, at));
    const from = at + (head <= shortCharsMax ? 1 : 2);
    const to = endOfText(block, at);
    // A loop over all elements would otherwise leave garbage of the value's size.
    recordGarbage(to - from);
    return block.latin1Slice(from, to);
  }

  #writeTo(output: TextOutput, block: Buffer, at: number): void {
    if (block[at] === longHead) this.#long!.writeText(longAt(block, at), output);
    else output.bulkSlice(block, startOfChars(block, at), endOfText(block, at));
  }

  /** The number of `text` if it is a long one; otherwise 0, and nothing is added. */
  #addLong(text: ByteString): number {
    return text.length > charsMax ? (this.#long ??= new LongTexts()).add(text) : 0;
  }

  /** Deletes the text at `at` if it is a long one. */
  #deleteLong(block: Buffer, at: number): void {
    if (block[at] === longHead) this.#long!.delete(longAt(block, at));
  }
}

/** `long` is the number of the text if it is a long one. */
function writeText(block: Buffer, at: number, text: ByteString, long: number): void {
  const { length } = text;
  if (length > charsMax) {
    block[at] = longHead;
    block.writeUInt32LE(long, at + 1);
    return;
  }
  let to = at;
  if (length > shortCharsMax) block[to++] = 0x80 | (length >>> 8);
  block[to++] = length & 0xff;
  writeBytes(block, to, text);
}

function longAt(block: Buffer, at: number): number {
  return block.readUInt32LE(at + 1);
}

function bytesFor({ length }: ByteString): number {
  if (length <= shortCharsMax) return length + 1;
  return length > charsMax ? longRecordBytes : length + 2;
}

/** Where in its block a record begins. */
function offsetOf(address: number): number {
  return (address & placeMask) << (address < 0 ? wideShift : narrowShift);
}

function shiftOf(block: number): number {
  return block < firstWide ? narrowShift : wideShift;
}

/** A block with a single record may be longer. */
function bytesOfBlock(block: number): number {
  return pageBytes << (shiftOf(block) - narrowShift);
}

/** Records begin at a multiple of the unit, which is 2^`shift` bytes. */
function roomFor(bytes: number, shift: number): number {
  return ((bytes + (1 << shift) - 1) >>> shift) << shift;
}

/** Where the chars of the text at `at` begin, which is no long one. */
function startOfChars(block: Buffer, at: number): number {
  return block[at]! <= shortCharsMax ? at + 1 : at + 2;
}

/** What is behind the text at `at`. */
function endOfText(block: Buffer, at: number): number {
  const head = block[at]!;
  if (head <= shortCharsMax) return at + 1 + head;
  return head === longHead ? at + longRecordBytes : at + 2 + (((head & 0x7f) << 8) | block[at + 1]!);
}
