// Byte strings in blocks of bytes, one behind the other, so that the garbage collector has a few blocks to look at where it would
// have millions of strings. Each lies in a record, alone or with a value beside it, and is known by the address of that.
//
//   address   block: 18 bits   offset in it: 14 bits, in units of 4 bytes, or of 16 in the upper half of all blocks
//   record    text, value if there are any, up to 3 bytes of nothing
//   text      0nnnnnnn n chars   1nnnnnnn nnnnnnnn n chars   ff number: 4      a long one is a string, in a list beside
//
// So 40 GB can be reached: a collection that is as large as it may be (text-limits.ts) has room for what is dead in it as well.
//
// A record that goes leaves dead bytes; a block in which nothing lives any more is let go of. When half of all is dead, the
// owner moves what is in sparse blocks, a few records with each change: `beginLeaving`, `isLeaving`, `copyOut`, `leave`.

import { assert } from "../../base/assert.ts";
import { asString, type ByteString, commonBytes, compareBytes, writeBytes } from "../../base/byte-range.ts";
import { longTextBytes } from "./data-size.ts";
import type { TextOutput } from "./listpack-entry.ts";
import { hashOf, hashOfBytes } from "./string-hash.ts";
import { textLimits } from "./text-limits.ts";

/** Units are 2^this bytes. */
const narrowShift = 2;
const wideShift = 4;
/** An address has so many bits for the place in the block, and the others for its number. */
const placeBits = 14;
const placeMask = (1 << placeBits) - 1;
const blocksMax = 2 ** (32 - placeBits);
/** From this number on blocks have wide units. Their addresses are negative, as all are signed. */
const firstWide = blocksMax / 2;
/** When fewer numbers than this are left, blocks that are to be emptied must be soon. */
const scarceNumbers = blocksMax / 8;
/** Blocks begin small and grow by a part of all that there is. */
const growthShift = 2;
const firstBlockBytes = 256;

const shortCharsMax = 0x7f;
/** Longer texts stay strings, whose own size matters little then. */
const charsMax = 1023;
const longHead = 0xff;
const longRecordBytes = 5;
/** Longer ones are compared as strings. */
const loopCharsMax = 64;

/** What a block takes beside its bytes. */
const blockObjectBytes = 120;

const noBytes = Buffer.allocUnsafeSlow(0);

export class TextBlocks {
  readonly #hasValues: boolean;
  /** `noBytes` where a number is free. */
  #blocks: Buffer[] = [noBytes];
  /** Bytes of each block that live. */
  #live: number[] = [0];
  /** Blocks that are to be emptied. */
  #leaving: boolean[] = [false];
  #leavingCount = 0;
  #freeNumbers: number[] = [];
  /** The block that is being filled, and the bytes in use there. */
  #open = 0;
  #end = 0;
  #liveBytes = 0;
  #totalBytes = 0;
  readonly #limits = textLimits();
  readonly #largeBytes = this.#limits.bytes / 2;
  /** What texts and values take wherever they are: the same on every replica. */
  #contentBytes = 0;
  #longTexts: string[] = [];
  #freeLongTexts: number[] = [];
  #longBytes = 0;

  constructor(hasValues: boolean) {
    this.#hasValues = hasValues;
  }

  /** All bytes of memory. O(1). */
  get memoryBytes(): number {
    return this.#totalBytes + this.#longBytes + this.#blocks.length * blockObjectBytes;
  }

  /** What the texts and values take without dead bytes and spare capacity: the same on every replica. */
  get dataBytes(): number {
    return this.#contentBytes + this.#longBytes;
  }

  /** There is so much that one more command may be too much. */
  get isLarge(): boolean {
    return this.#contentBytes > this.#largeBytes;
  }

  /** Whether `count` texts in all are not too many, nor their bytes with so many more. */
  hasRoomFor(count: number, bytes: number): boolean {
    return count <= this.#limits.texts && this.#contentBytes + bytes <= this.#limits.bytes;
  }

  /** Whether there may be `count` texts, one more than there are, though nobody has asked before. */
  acceptsOneMore(count: number): boolean {
    return this.hasRoomFor(count, -this.#limits.excessBytes);
  }

  /** Few numbers are left for more blocks. */
  get isScarce(): boolean {
    return this.#blocks.length > blocksMax - scarceNumbers && this.#freeNumbers.length < scarceNumbers;
  }

  /** More than half of the bytes are dead. */
  get isSparse(): boolean {
    return this.#totalBytes > 2 * this.#liveBytes + 4 * firstBlockBytes;
  }

  /** The address of `text`; `value` counts only where there are values. */
  add(text: ByteString, value: ByteString): number {
    const textBytes = bytesFor(text);
    const bytes = this.#hasValues ? textBytes + bytesFor(value) : textBytes;
    this.#contentBytes += roomFor(bytes, narrowShift);
    const address = this.#reserve(bytes);
    const block = this.#blocks[this.#open]!;
    const at = offsetOf(address);
    this.#write(block, at, text);
    if (this.#hasValues) this.#write(block, at + textBytes, value);
    return address;
  }

  /** Lets go of what is at `address`. */
  release(address: number): void {
    const block = this.#blocks[address >>> placeBits]!;
    const at = offsetOf(address);
    this.#releaseLong(block, at);
    let end = endOfText(block, at);
    if (this.#hasValues) {
      this.#releaseLong(block, end);
      end = endOfText(block, end);
    }
    this.#contentBytes -= roomFor(end - at, narrowShift);
    this.#free(address >>> placeBits, end - at);
  }

  textAt(address: number): string {
    return this.#textIn(this.#blocks[address >>> placeBits]!, offsetOf(address));
  }

  valueAt(address: number): string {
    const block = this.#blocks[address >>> placeBits]!;
    return this.#textIn(block, endOfText(block, offsetOf(address)));
  }

  /** Writes the text without making a string of it. */
  writeText(address: number, output: TextOutput): void {
    this.#writeTo(output, this.#blocks[address >>> placeBits]!, offsetOf(address));
  }

  /** The same with the value. */
  writeValue(address: number, output: TextOutput): void {
    const block = this.#blocks[address >>> placeBits]!;
    this.#writeTo(output, block, endOfText(block, offsetOf(address)));
  }

  /** The hash by `hashOf` of the text. */
  hashAt(address: number): number {
    const block = this.#blocks[address >>> placeBits]!;
    const at = offsetOf(address);
    if (block[at] === longHead) return hashOf(this.#longText(block, at));
    return hashOfBytes(block, startOfChars(block, at), endOfText(block, at));
  }

  isText(address: number, text: ByteString): boolean {
    const block = this.#blocks[address >>> placeBits]!;
    let at = offsetOf(address);
    const { length } = text;
    const head = block[at]!;
    if (head <= shortCharsMax) {
      if (head !== length) return false;
      at += 1;
    } else {
      if (head === longHead) return this.#longText(block, at) === asString(text);
      if ((((head & 0x7f) << 8) | block[at + 1]!) !== length) return false;
      at += 2;
    }
    if (length > loopCharsMax && typeof text === "string") return block.latin1Slice(at, at + length) === text;
    return commonBytes(block, at, text) === length;
  }

  /** Whether the text at `address` is before `text` in the order of their bytes. */
  isBefore(address: number, text: ByteString): boolean {
    const block = this.#blocks[address >>> placeBits]!;
    const at = offsetOf(address);
    if (block[at] === longHead) return this.#longText(block, at) < asString(text);
    const from = startOfChars(block, at);
    return compareBytes(block, from, endOfText(block, at) - from, text) < 0;
  }

  /** Puts another value beside a text. Its address then, which stays when the value takes as much room as the old one. */
  setValue(address: number, value: ByteString): number {
    const block = this.#blocks[address >>> placeBits]!;
    const from = offsetOf(address);
    const valueFrom = endOfText(block, from);
    this.#releaseLong(block, valueFrom);
    const bytes = endOfText(block, valueFrom) - from;
    const newBytes = valueFrom - from + bytesFor(value);
    this.#contentBytes += roomFor(newBytes, narrowShift) - roomFor(bytes, narrowShift);
    const shift = shiftOf(address >>> placeBits);
    if (roomFor(newBytes, shift) === roomFor(bytes, shift)) {
      this.#write(block, valueFrom, value);
      return address;
    }
    const moved = this.#reserve(newBytes);
    const at = offsetOf(moved);
    // The block may have grown, and be another object: what lies in the old one is as it was.
    const target = this.#blocks[this.#open]!;
    block.copy(target, at, from, valueFrom);
    this.#write(target, at + valueFrom - from, value);
    this.#free(address >>> placeBits, bytes);
    return moved;
  }

  /** From now on the records of sparse blocks are to be moved; no others come there. */
  beginLeaving(): void {
    for (let number = 0; number < this.#blocks.length; number++) {
      if (this.#live[number]! * 4 >= this.#blocks[number]!.length * 3) continue;
      this.#leaving[number] = true;
      this.#leavingCount += 1;
    }
    if (this.#leaving[this.#open]) this.#openAnother();
  }

  /** Whether there are blocks to be emptied. */
  get areLeaving(): boolean {
    return this.#leavingCount > 0;
  }

  /** The record must be moved before all are. */
  isLeaving(address: number): boolean {
    return this.#leaving[address >>> placeBits]!;
  }

  /** Copies a record to a block that stays; its address there. The old one is good until `leave`. */
  copyOut(address: number): number {
    const block = this.#blocks[address >>> placeBits]!;
    const from = offsetOf(address);
    let end = endOfText(block, from);
    if (this.#hasValues) end = endOfText(block, end);
    const moved = this.#reserve(end - from);
    block.copy(this.#blocks[this.#open]!, offsetOf(moved), from, end);
    return moved;
  }

  /** To be called when nobody asks for the old address of a record any more. */
  leave(address: number): void {
    const block = this.#blocks[address >>> placeBits]!;
    const from = offsetOf(address);
    let end = endOfText(block, from);
    if (this.#hasValues) end = endOfText(block, end);
    this.#free(address >>> placeBits, end - from);
  }

  /** The same texts at the same addresses. */
  copy(): TextBlocks {
    const copy = new TextBlocks(this.#hasValues);
    copy.#blocks = this.#blocks.map((block) => resized(block, block.length));
    copy.#live = this.#live.slice();
    copy.#leaving = this.#leaving.slice();
    copy.#leavingCount = this.#leavingCount;
    copy.#freeNumbers = this.#freeNumbers.slice();
    copy.#open = this.#open;
    copy.#end = this.#end;
    copy.#liveBytes = this.#liveBytes;
    copy.#totalBytes = this.#totalBytes;
    copy.#contentBytes = this.#contentBytes;
    copy.#longTexts = this.#longTexts.slice();
    copy.#freeLongTexts = this.#freeLongTexts.slice();
    copy.#longBytes = this.#longBytes;
    return copy;
  }

  /** The address of a new record in the open block. */
  #reserve(bytes: number): number {
    let shift = shiftOf(this.#open);
    let room = roomFor(bytes, shift);
    if (this.#end + room > this.#blocks[this.#open]!.length) {
      this.#makeRoom(room);
      shift = shiftOf(this.#open);
      room = roomFor(bytes, shift);
    }
    const address = (this.#open << placeBits) | (this.#end >>> shift);
    this.#end += room;
    this.#live[this.#open]! += room;
    this.#liveBytes += room;
    return address;
  }

  /** The open block grows, or another one is opened. */
  #makeRoom(room: number): void {
    if (this.#end + room > bytesOfBlock(this.#open)) this.#openAnother();
    const block = this.#blocks[this.#open]!;
    // Twice the room is enough for wider units as well.
    const growth = Math.max(2 * room, firstBlockBytes, this.#liveBytes >>> growthShift);
    const length = Math.min(bytesOfBlock(this.#open), this.#end + roomFor(growth, shiftOf(this.#open)));
    this.#blocks[this.#open] = resized(block, length);
    this.#totalBytes += length - block.length;
  }

  #openAnother(): void {
    const emptied = this.#open;
    this.#open = this.#freeNumbers.pop() ?? this.#nextNumber();
    this.#blocks[this.#open] = noBytes;
    this.#live[this.#open] = 0;
    this.#leaving[this.#open] = false;
    this.#end = 0;
    if (this.#live[emptied] === 0) this.#drop(emptied);
  }

  #nextNumber(): number {
    // Fewer narrow ones leave numbers that are never used.
    while (this.#blocks.length >= this.#limits.narrowBlocks && this.#blocks.length < firstWide) {
      this.#blocks.push(noBytes);
      this.#live.push(0);
      this.#leaving.push(false);
    }
    assert(this.#blocks.length < blocksMax, "a full collection leaves room for what is dead");
    return this.#blocks.length;
  }

  #free(number: number, bytes: number): void {
    const room = roomFor(bytes, shiftOf(number));
    this.#liveBytes -= room;
    this.#live[number]! -= room;
    if (this.#live[number]! > 0) return;
    if (number === this.#open) this.#end = 0;
    else this.#drop(number);
  }

  /** Lets go of a block without records. */
  #drop(number: number): void {
    this.#totalBytes -= this.#blocks[number]!.length;
    this.#blocks[number] = noBytes;
    this.#freeNumbers.push(number);
    if (!this.#leaving[number]) return;
    this.#leaving[number] = false;
    this.#leavingCount -= 1;
  }

  #textIn(block: Buffer, at: number): string {
    const head = block[at]!;
    if (head <= shortCharsMax) return block.latin1Slice(at + 1, at + 1 + head);
    if (head === longHead) return this.#longText(block, at);
    return block.latin1Slice(at + 2, endOfText(block, at));
  }

  #writeTo(output: TextOutput, block: Buffer, at: number): void {
    if (block[at] === longHead) output.bulk(this.#longText(block, at));
    else output.bulkSlice(block, startOfChars(block, at), endOfText(block, at));
  }

  #write(block: Buffer, at: number, text: ByteString): void {
    const { length } = text;
    if (length > charsMax) return this.#writeLong(block, at, asString(text));
    let to = at;
    if (length > shortCharsMax) block[to++] = 0x80 | (length >>> 8);
    block[to++] = length & 0xff;
    writeBytes(block, to, text);
  }

  #writeLong(block: Buffer, at: number, text: string): void {
    const number = this.#freeLongTexts.pop() ?? this.#longTexts.length;
    this.#longTexts[number] = text;
    this.#longBytes += longTextBytes + text.length;
    block[at] = longHead;
    block.writeUInt32LE(number, at + 1);
  }

  #longText(block: Buffer, at: number): string {
    return this.#longTexts[block.readUInt32LE(at + 1)]!;
  }

  /** Lets go of the string, if the text at `at` is one. */
  #releaseLong(block: Buffer, at: number): void {
    if (block[at] !== longHead) return;
    const number = block.readUInt32LE(at + 1);
    this.#longBytes -= longTextBytes + this.#longTexts[number]!.length;
    this.#longTexts[number] = "";
    this.#freeLongTexts.push(number);
  }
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

function bytesOfBlock(block: number): number {
  return 1 << (placeBits + shiftOf(block));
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

function resized(block: Buffer, length: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(length);
  block.copy(copy, 0, 0, block.length);
  return copy;
}
