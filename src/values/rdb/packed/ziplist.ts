// The ziplist: a row of byte strings and integers in one block of bytes, the small form of lists, hashes and sorted sets
// until Redis 7. Numbers are written lowest byte first, but lengths highest first.
//
//   all bytes: 4   offset of the last entry: 4   count: 2   entries …   ff
//
//   an entry: the length of the one before (1 byte, or fe and 4 bytes), head, data
//
//   00nnnnnn                        n chars
//   01nnnnnn nnnnnnnn               n chars
//   10______ 4 bytes                n chars
//   c0, d0, e0, f0, fe              integer of 2, 4, 8, 3 or 1 bytes, which follow
//   f1 to fd                        integer from 0 to 12

import type { RdbInput } from "../rdb-input.ts";

const headerBytes = 10;
const endMark = 0xff;
const longLength = 0xfe;
/** Stands for a count that does not fit into the header. */
const uncounted = 0xffff;

/** How many bytes an integer has, by its head. */
const integerBytes: Readonly<Record<number, 1 | 2 | 3 | 4 | 8>> = {
  0xc0: 2,
  0xd0: 4,
  0xe0: 8,
  0xf0: 3,
  0xfe: 1,
};

/** The texts of a ziplist in their order; throws the error of `input`, from which it came, when it is not sound. */
export function* ziplistTexts(bytes: Buffer, input: RdbInput): Generator<string, void, void> {
  const end = bytes.length - 1;
  if (end < headerBytes || bytes.readUInt32LE(0) !== bytes.length || bytes[end] !== endMark)
    throw unsound(input);
  let count = 0;
  let last = headerBytes;
  let next = headerBytes;
  while (next < end) {
    const isLong = bytes[next] === longLength;
    const at = next + (isLong ? 5 : 1);
    if (at >= end || (isLong ? bytes.readUInt32LE(next + 1) : bytes[next]) !== next - last)
      throw unsound(input);
    last = next;
    const dataAt = at + headLength(bytes[at]!);
    next = dataAt > end ? Infinity : dataAt + dataLength(bytes, at);
    if (!(next <= end)) throw unsound(input);
    yield bytes[at]! < 0xc0 ? bytes.latin1Slice(dataAt, next) : integerText(bytes, at);
    count += 1;
  }
  const stored = bytes.readUInt16LE(8);
  if (bytes.readUInt32LE(4) !== last || (stored !== count && stored !== uncounted)) throw unsound(input);
}

function headLength(head: number): number {
  if (head < 0x40 || head >= 0xc0) return 1;
  return head < 0x80 ? 2 : 5;
}

/** NaN for a head that there is not. */
function dataLength(bytes: Buffer, at: number): number {
  const head = bytes[at]!;
  if (head < 0x40) return head;
  if (head < 0x80) return ((head & 0x3f) << 8) | bytes[at + 1]!;
  if (head < 0xc0) return bytes.readUInt32BE(at + 1);
  if (head > 0xf0 && head < 0xfe) return 0;
  return integerBytes[head] ?? NaN;
}

function integerText(bytes: Buffer, at: number): string {
  const head = bytes[at]!;
  const length = integerBytes[head];
  if (length === undefined) return String(head - 0xf1);
  return String(length === 8 ? bytes.readBigInt64LE(at + 1) : bytes.readIntLE(at + 1, length));
}

function unsound(input: RdbInput): Error {
  return input.damage("a valid ziplist to end here");
}
