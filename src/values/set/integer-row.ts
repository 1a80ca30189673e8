// A small set of integers as mere bytes: all as wide as the widest of them needs, in ascending order.
//
//   width 1   integer: width …                        lowest byte first; the width is 1 to 6, or 8
//
// In a set of ten numbers of six digits each takes three bytes, where a listpack has five.

/** Bigints only for those beyond 2^53. */
export type Integers = (number | bigint)[];

const headBytes = 1;
/** What the runtime writes as a number; wider ones are bigints. */
const numberBytesMax = 6;
const widestBytes = 8;

/** How many bytes the row of `integers` has, which are ascending. O(1). */
export function integerRowBytes(integers: Readonly<Integers>): number {
  return headBytes + integers.length * widthOf(integers);
}

/** `integers`, which are ascending, as a row. */
export function integerRow(integers: Readonly<Integers>): Buffer {
  const width = widthOf(integers);
  const row = Buffer.allocUnsafeSlow(headBytes + integers.length * width);
  let at = row.writeUInt8(width, 0);
  for (const integer of integers)
    at =
      width === widestBytes
        ? row.writeBigInt64LE(BigInt(integer), at)
        : row.writeIntLE(Number(integer), at, width);
  return row;
}

/** What {@link integerRow} was given. */
export function integersIn(row: Buffer): Integers {
  const width = row[0]!;
  const integers: Integers = [];
  for (let at = headBytes; at < row.length; at += width)
    integers.push(width === widestBytes ? wideIntegerAt(row, at) : row.readIntLE(at, width));
  return integers;
}

function wideIntegerAt(row: Buffer, at: number): number | bigint {
  const value = row.readBigInt64LE(at);
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

/** So many bytes hold the first and the last, and with them all between. */
function widthOf(integers: Readonly<Integers>): number {
  const first = integers[0] ?? 0;
  const last = integers[integers.length - 1] ?? 0;
  let width = 1;
  for (let limit = 0x80; first < -limit || last >= limit; limit *= 0x100)
    if (++width > numberBytesMax) return widestBytes;
  return width;
}
