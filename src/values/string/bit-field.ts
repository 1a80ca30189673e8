// Integers of 1 to 64 bits at any place in a string, highest bit first, and what becomes of a value that does not fit into one.
// They are numbers as far as those are exact, and bigints beyond.

import { byteAt } from "./string-bytes.ts";
import type { StringBuffer } from "./string-buffer.ts";

export interface FieldType {
  readonly isSigned: boolean;
  /** In bits, 1 to 64; without a sign to 63. */
  readonly width: number;
}

/** What becomes of a value out of range: `wrap` drops its highest bits, `sat` takes the nearest that fits, `fail` none. */
export type OverflowMode = "wrap" | "sat" | "fail";

/** A field of more bits is read and written as two, the lower one of this width. */
const partWidth = 32;
const partValues = 2 ** partWidth;
/** Numbers are exact up to this width. */
const exactWidth = 53;

/** The field that begins at bit `offset`; what is behind the end of the string counts as zero bits. */
export function readField(
  value: string | StringBuffer,
  offset: number,
  { width, isSigned }: FieldType,
): number | bigint {
  const highWidth = Math.max(0, width - partWidth);
  const high = readBits(value, offset, highWidth);
  const low = readBits(value, offset + highWidth, width - highWidth);
  if (width > exactWidth) {
    const field = (BigInt(high) << BigInt(partWidth)) | BigInt(low);
    return isSigned ? BigInt.asIntN(width, field) : field;
  }
  const field = high * partValues + low;
  return isSigned && field >= 2 ** (width - 1) ? field - 2 ** width : field;
}

/** Writes `field`, which fits into `width` bits; the string reaches as far. */
export function writeField(bytes: StringBuffer, offset: number, width: number, field: number | bigint): void {
  const highWidth = Math.max(0, width - partWidth);
  if (typeof field === "number") {
    const unsigned = field < 0 && highWidth === 0 ? field + 2 ** width : field;
    const high = Math.floor(unsigned / partValues);
    writeBits(bytes, offset, highWidth, high < 0 ? high + 2 ** highWidth : high);
    writeBits(bytes, offset + highWidth, width - highWidth, unsigned - high * partValues);
    return;
  }
  const unsigned = BigInt.asUintN(width, field);
  writeBits(bytes, offset, highWidth, Number(unsigned >> BigInt(partWidth)));
  writeBits(bytes, offset + highWidth, width - highWidth, Number(BigInt.asUintN(partWidth, unsigned)));
}

/** What a field of this type takes for `value`; null if nothing. */
export function fitField(
  value: number | bigint,
  type: FieldType,
  mode: OverflowMode,
): number | bigint | null {
  const max = fieldMax(type);
  const min = fieldMin(type);
  if (value >= min && value <= max) return value;
  if (mode === "fail") return null;
  if (mode === "sat") return value > max ? max : min;
  const { isSigned, width } = type;
  const wrapped = isSigned ? BigInt.asIntN(width, BigInt(value)) : BigInt.asUintN(width, BigInt(value));
  return width > exactWidth ? wrapped : Number(wrapped);
}

/** The highest value of a type. */
export function fieldMax({ isSigned, width }: FieldType): number | bigint {
  const bits = isSigned ? width - 1 : width;
  return bits > exactWidth ? 2n ** BigInt(bits) - 1n : 2 ** bits - 1;
}

function fieldMin({ isSigned, width }: FieldType): number | bigint {
  if (!isSigned) return 0;
  return width > exactWidth ? -(2n ** BigInt(width - 1)) : -(2 ** (width - 1));
}

/** `width` is at most 32. */
function readBits(value: string | StringBuffer, offset: number, width: number): number {
  if (width === 0) return 0;
  let at = Math.floor(offset / 8);
  let bits = byteAt(value, at) & (0xff >>> (offset % 8));
  let bitCount = 8 - (offset % 8);
  for (; bitCount < width; bitCount += 8) bits = bits * 256 + byteAt(value, ++at);
  return Math.floor(bits / 2 ** (bitCount - width));
}

/** `bits` is below 2^`width`, and that at most 32. */
function writeBits(bytes: StringBuffer, offset: number, width: number, bits: number): void {
  let end = offset + width;
  let left = bits;
  while (end > offset) {
    const at = Math.floor((end - 1) / 8);
    const shift = 7 - ((end - 1) % 8);
    const count = Math.min(8 - shift, end - offset);
    const mask = (1 << count) - 1;
    bytes.setByte(at, (bytes.byteAt(at) & ~(mask << shift)) | ((left & mask) << shift));
    left = Math.floor(left / (mask + 1));
    end -= count;
  }
}
