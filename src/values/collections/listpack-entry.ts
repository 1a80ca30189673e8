// One entry of a listpack: how a byte string is written there, read and compared. The bytes are those of Redis (listpack.c).
//
//   head, data, and the length of both, to walk backwards
//
//   0nnnnnnn                        integer from 0 to 127
//   10nnnnnn …                      n chars
//   110nnnnn nnnnnnnn               integer of 13 bits
//   1110nnnn nnnnnnnn …             n chars
//   11110000 4 bytes …              n chars
//   11110001 to 11110100            integer of 2, 3, 4 or 8 bytes, which follow
//
//   the length: 7 bits a byte, the highest first; all bytes but the first have their top bit set
//
// A text that spells an integer canonically is kept as one, and reads as the same text.

import { ByteRange, type ByteString, commonBytes, compareBytes, writeBytes } from "../../base/byte-range.ts";
import { parseShortDecimal } from "../../base/numbers/parse-double.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";

/** Where the texts of entries are written to; the replies of commands are such. */
export interface TextOutput {
  bulk(text: string): void;
  /** The bytes in `[from, to)`, to be read at once: they change later. */
  bulkSlice(bytes: Buffer, from: number, to: number): void;
}

/** A text to compare many entries with. */
export interface SoughtText {
  readonly text: string;
  /** What it spells; null when that is no integer. */
  readonly integer: number | bigint | null;
  /** What the search has taken so far; see visits.ts. Comparisons add only for long equal beginnings: a count of each took twice as long. */
  visits: number;
}

/** Made once a search, since parsing takes longer than comparing. */
export function soughtText(text: string): SoughtText {
  return { text, integer: parseInteger(text), visits: 0 };
}

/** Whether the entry at `offset` is the text sought. */
export function isSought(pack: Buffer, offset: number, sought: SoughtText): boolean {
  const { text, integer } = sought;
  if (integer !== null) return isThisInteger(pack, offset, integer);
  const equal = equalChars(pack, offset, text);
  if (equal >= 8) sought.visits += equal >>> 3;
  return equal === text.length;
}

/** As {@link isSought}, for an element that is kept as a string: the runtime compares those many bytes at a time. */
export function isSoughtString(element: string, sought: SoughtText): boolean {
  if (element.length === sought.text.length) sought.visits += element.length >>> 9;
  return element === sought.text;
}

/** Writes the byte string at `offset`, without making a string of its bytes. */
export function writeTextAt(pack: Buffer, offset: number, output: TextOutput): void {
  const head = pack[offset]!;
  if (isInteger(head)) return writeDigits(integerAt(pack, offset), output);
  const from = offset + headBytes(head);
  output.bulkSlice(pack, from, from + charCount(pack, offset));
}

/** The byte string at `offset`. */
export function textAt(pack: Buffer, offset: number): string {
  const head = pack[offset]!;
  if (head >= 0x80 && head < 0xc0) return pack.latin1Slice(offset + 1, offset + 1 + (head & 0x3f));
  if (isInteger(head)) return String(integerAt(pack, offset));
  const from = offset + headBytes(head);
  return pack.latin1Slice(from, from + charCount(pack, offset));
}

/** What the text at `offset` is as a number; NaN when it is none. */
export function numberAt(pack: Buffer, offset: number): number {
  if (isInteger(pack[offset]!)) return Number(integerAt(pack, offset));
  const short = parseShortDecimal(
    range.set(pack, offset + headBytes(pack[offset]!), charCount(pack, offset)),
  );
  if (short === short) return short;
  const text = textAt(pack, offset);
  if (text === "inf") return Infinity;
  return text === "-inf" ? -Infinity : Number(text);
}

/** Whether an entry with this head is an integer. */
export function isInteger(head: number): boolean {
  return head < 0x80 || (head >= 0xc0 && head < 0xe0) || head > 0xf0;
}

/** Length of what stands before an integer's or a text's own bytes. */
export function headBytes(head: number): number {
  if (head < 0xe0) return head >= 0xc0 ? 2 : 1;
  if (head < 0xf0) return 2;
  return head === 0xf0 ? 5 : 1;
}

/** Head and data of the entry at `offset`. */
export function entryBytes(pack: Buffer, offset: number): number {
  const head = pack[offset]!;
  if (head < 0x80) return 1;
  if (head < 0xc0) return 1 + (head & 0x3f);
  if (head < 0xe0) return 2;
  if (head <= 0xf0) return headBytes(head) + charCount(pack, offset);
  return head === 0xf4 ? 9 : head - 0xf1 + 3;
}

function charCount(pack: Buffer, offset: number): number {
  const head = pack[offset]!;
  if (head < 0xc0) return head & 0x3f;
  if (head < 0xf0) return ((head & 0x0f) << 8) | pack[offset + 1]!;
  return pack.readUInt32LE(offset + 1);
}

/** The integer at `offset`, which is one; a bigint only beyond the safe ones. */
export function integerAt(pack: Buffer, offset: number): number | bigint {
  const head = pack[offset]!;
  if (head < 0x80) return head;
  if (head < 0xe0) return (((head & 0x1f) << 27) >> 19) | pack[offset + 1]!;
  if (head !== 0xf4) return pack.readIntLE(offset + 1, head - 0xf1 + 2);
  const value = pack.readBigInt64LE(offset + 1);
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

/** Whether the entry at `offset` is `integer`. */
export function isThisInteger(pack: Buffer, offset: number, integer: number | bigint): boolean {
  const head = pack[offset]!;
  if (head < 0x80) return head === integer;
  return isInteger(head) && integerAt(pack, offset) === integer;
}

/** Whether the entry at `offset` is the text `text`, which spells no integer. */
export function isText(pack: Buffer, offset: number, text: ByteString): boolean {
  return equalChars(pack, offset, text) === text.length;
}

/** How many chars the entry at `offset` and `text` have in common from the first on; -1 unless the entry is a text of the same length. */
function equalChars(pack: Buffer, offset: number, text: ByteString): number {
  const head = pack[offset]!;
  if (isInteger(head) || charCount(pack, offset) !== text.length) return -1;
  return commonBytes(pack, offset + headBytes(head), text);
}

/** Whether `text` sorts after the entry at `offset`. */
export function sortsAfterEntry(pack: Buffer, offset: number, text: ByteString): boolean {
  const head = pack[offset]!;
  if (!isInteger(head))
    return compareBytes(pack, offset + headBytes(head), charCount(pack, offset), text) < 0;
  const { bytes, from, length } = digitsOf(integerAt(pack, offset));
  return compareBytes(bytes, from, length, text) < 0;
}

/** Writes the digits of `integer`, without making a string of them. */
export function writeDigits(integer: number | bigint, output: TextOutput): void {
  const { from, length } = digitsOf(integer);
  output.bulkSlice(digitBytes, from, from + length);
}

const digitBytes = Buffer.alloc(20);
const range = new ByteRange();

/** Valid until the next call of a function of this file. */
function digitsOf(integer: number | bigint): ByteRange {
  if (typeof integer === "bigint") return range.set(digitBytes, 0, digitBytes.latin1Write(String(integer)));
  let from = digitBytes.length;
  let rest = Math.abs(integer);
  do {
    const digit = rest % 10;
    digitBytes[--from] = 0x30 + digit;
    rest = (rest - digit) / 10;
  } while (rest > 0);
  if (integer < 0) digitBytes[--from] = 0x2d;
  return range.set(digitBytes, from, digitBytes.length - from);
}

/** Head and data of an entry for `text`; `integer` is what it spells, or null. */
export function sizeOf({ length }: ByteString, integer: number | bigint | null): number {
  if (integer === null) return length + (length < 0x40 ? 1 : length < 0x1000 ? 2 : 5);
  if (integer >= 0 && integer <= 0x7f) return 1;
  if (integer >= -0x1000 && integer < 0x1000) return 2;
  if (integer >= -0x8000 && integer < 0x8000) return 3;
  if (integer >= -0x80_0000 && integer < 0x80_0000) return 4;
  return integer >= -0x8000_0000 && integer < 0x8000_0000 ? 5 : 9;
}

/** How many bytes tell the length `size` behind an entry. */
export function lengthBytes(size: number): number {
  if (size < 0x80) return 1;
  // Redis takes a third byte from 16,383 on, one before it has to.
  if (size < 0x3fff) return 2;
  if (size < 0x1f_ffff) return 3;
  return size < 0xfff_ffff ? 4 : 5;
}

/** Writes the entry for `text` at `offset`, where there is room for it. */
export function writeEntry(
  pack: Buffer,
  offset: number,
  text: ByteString,
  integer: number | bigint | null,
): void {
  const size = sizeOf(text, integer);
  if (integer === null) writeText(pack, offset, text);
  else writeInteger(pack, offset, integer, size);
  writeLength(pack, offset + size, size);
}

/** Writes at `end` the length of the entry that ends there. */
export function writeLength(pack: Buffer, end: number, size: number): void {
  if (size < 0x80) {
    pack[end] = size;
    return;
  }
  const bytes = lengthBytes(size);
  let rest = size;
  for (let at = end + bytes - 1; at > end; at--) {
    pack[at] = 0x80 | (rest & 0x7f);
    rest = Math.floor(rest / 0x80);
  }
  pack[end] = rest;
}

function writeText(pack: Buffer, offset: number, text: ByteString): void {
  const { length } = text;
  let at = offset;
  if (length < 0x40) {
    pack[at++] = 0x80 | length;
  } else if (length < 0x1000) {
    pack[at++] = 0xe0 | (length >>> 8);
    pack[at++] = length & 0xff;
  } else {
    pack[at] = 0xf0;
    at = pack.writeUInt32LE(length, at + 1);
  }
  writeBytes(pack, at, text);
}

function writeInteger(pack: Buffer, offset: number, integer: number | bigint, size: number): void {
  if (size === 9) {
    pack[offset] = 0xf4;
    pack.writeBigInt64LE(BigInt(integer), offset + 1);
    return;
  }
  const value = Number(integer);
  if (size === 1) {
    pack[offset] = value;
  } else if (size === 2) {
    pack[offset] = 0xc0 | ((value >> 8) & 0x1f);
    pack[offset + 1] = value & 0xff;
  } else {
    pack[offset] = 0xf1 + size - 3;
    pack.writeIntLE(value, offset + 1, size - 1);
  }
}
