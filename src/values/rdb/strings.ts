// Lengths and strings, of which everything in an RDB file is made.
//
//   00nnnnnn                      a length or count below 64
//   01nnnnnn nnnnnnnn             below 16,384
//   10000000 and 4 bytes          any other, highest byte first
//   10000001 and 8 bytes
//   11eeeeee                      in place of a string's length: e says how the string is written
//     0, 1, 2   an integer of 1, 2 or 4 bytes, lowest first, that stands for its decimal digits
//     3         compressed: length of the LZF bytes, length of the string, the LZF bytes

import { type Uint64, uint64FromHalves } from "../../base/numbers/uint64.ts";
import { storedString } from "../string/string-value.ts";
import { stringBytesMax } from "../value.ts";
import { RdbError } from "./rdb-error.ts";
import type { RdbInput, Steps } from "./rdb-input.ts";

/** First byte of a length in 4 bytes. */
export const length32 = 0x80;
/** First byte of a length in 8 bytes. */
export const length64 = 0x81;

/** First bytes of strings that are written in another way than as length and bytes. */
export const encoding = { int8: 0xc0, int16: 0xc1, int32: 0xc2, lzf: 0xc3 } as const;

/** Reads a length or a count; beyond 2^53 its lowest bits are lost. */
export function* readLength(input: RdbInput): Steps<number> {
  const first = yield* input.byte();
  if (first >= encoding.int8) throw input.damage("a length", input.offset - 1);
  return yield* lengthFrom(input, first);
}

/** Reads a number that is written as a length, and may take all 64 bits. */
export function* readUint64(input: RdbInput): Steps<Uint64> {
  const first = yield* input.byte();
  if (first !== length64) return yield* lengthFrom(input, first);
  const bytes = yield* input.bytes(8);
  return uint64FromHalves(bytes.readUInt32BE(0), bytes.readUInt32BE(4));
}

/** Reads a string as a byte string. */
export function* readString(input: RdbInput): Steps<string> {
  const value = yield* readBytesOrInteger(input);
  return typeof value === "number" ? String(value) : value.latin1Slice();
}

/** Reads a string in the form in which a keyspace stores it. */
export function* readStoredString(input: RdbInput): Steps<string | number> {
  const value = yield* readBytesOrInteger(input);
  return typeof value === "number" ? value : storedString(value.latin1Slice());
}

/** Reads a string whose bytes hold something else. They are the caller's until it asks for more. */
export function* readBytes(input: RdbInput): Steps<Buffer> {
  const value = yield* readBytesOrInteger(input);
  if (typeof value === "number") throw input.damage("bytes to end here");
  return value;
}

/** Passes over a string, of any length. */
export function* skipString(input: RdbInput): Steps<void> {
  const first = yield* input.byte();
  switch (first) {
    case encoding.int8:
      return yield* input.skip(1);
    case encoding.int16:
      return yield* input.skip(2);
    case encoding.int32:
      return yield* input.skip(4);
    case encoding.lzf: {
      const packedLength = yield* readLength(input);
      yield* readLength(input);
      return yield* input.skip(packedLength);
    }
  }
  yield* input.skip(yield* lengthFrom(input, first));
}

function* readBytesOrInteger(input: RdbInput): Steps<Buffer | number> {
  const first = yield* input.byte();
  switch (first) {
    case encoding.int8:
      return ((yield* input.byte()) << 24) >> 24;
    case encoding.int16:
      return yield* input.int16();
    case encoding.int32:
      return yield* input.int32();
    case encoding.lzf:
      return yield* readCompressed(input);
  }
  const length = first < 0x40 ? first : yield* lengthFrom(input, first);
  input.expect(length);
  checkStringLength(input, length);
  return yield* input.bytes(length);
}

function* lengthFrom(input: RdbInput, first: number): Steps<number> {
  if (first < 0x40) return first;
  if (first < 0x80) return ((first & 0x3f) << 8) | (yield* input.byte());
  if (first !== length32 && first !== length64) throw input.damage("a length", input.offset - 1);
  const bytes = yield* input.bytes(first === length32 ? 4 : 8);
  const high = bytes.readUInt32BE(0);
  return first === length32 ? high : high * 0x1_0000_0000 + bytes.readUInt32BE(4);
}

function* readCompressed(input: RdbInput): Steps<Buffer> {
  const packedLength = yield* readLength(input);
  const length = yield* readLength(input);
  input.expect(packedLength);
  checkStringLength(input, Math.max(packedLength, length));
  input.unpackedBytesLeft -= length;
  input.unpackedBytes += length;
  if (input.exceeds(input.unpackedBytesLeft < 0))
    throw new RdbError("UNSUPPORTED", input.offset, "too much compressed text");
  input.budget.reserve(Math.max(0, length - packedLength));
  const offset = input.offset;
  const unpacked = decompressLzf(yield* input.bytes(packedLength), length);
  if (unpacked === null) throw input.damage(`a compressed string of ${length} bytes`, offset);
  return unpacked;
}

function checkStringLength(input: RdbInput, length: number): void {
  if (!input.exceeds(length > stringBytesMax)) return;
  const limit = `the longest string of vlot has ${stringBytesMax}`;
  throw new RdbError("UNSUPPORTED", input.offset, `a string of ${length} bytes in ${input.place}; ${limit}`);
}

// LZF, in which Redis compresses longer strings. The compressed bytes are a row of
//
//   000nnnnn                      n + 1 bytes follow as they are
//   nnnddddd dddddddd             the n + 2 bytes that start d + 1 before the end of what is there so far; n is 1 to 6
//   111ddddd nnnnnnnn dddddddd    the same with n + 9 bytes
//
// A copy may overlap its own end, which repeats a pattern.

/** No three bytes stand for more than 264, nor do fewer for more each. */
const expansionMax = 88;

/** The `length` bytes that `packed` stands for; null when it stands for none or others than that many. */
export function decompressLzf(packed: Uint8Array, length: number): Buffer | null {
  if (length > packed.length * expansionMax) return null;
  const unpacked = Buffer.allocUnsafeSlow(length);
  let from = 0;
  let to = 0;
  while (from < packed.length) {
    const control = packed[from++]!;
    if (control < 32) {
      const end = from + control + 1;
      if (end > packed.length || to + control + 1 > length) return null;
      while (from < end) unpacked[to++] = packed[from++]!;
      continue;
    }
    const isLong = control >= 0xe0;
    if (from + (isLong ? 2 : 1) > packed.length) return null;
    const copied = isLong ? packed[from++]! + 9 : (control >> 5) + 2;
    let source = to - ((control & 0x1f) << 8) - packed[from++]! - 1;
    if (source < 0 || to + copied > length) return null;
    for (const end = to + copied; to < end;) unpacked[to++] = unpacked[source++]!;
  }
  return to === length ? unpacked : null;
}
