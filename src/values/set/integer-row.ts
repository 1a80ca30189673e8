// A small set of integers as mere bytes: all as wide as the widest of them needs, in ascending order.
//
//   width 1   integer: width …                        lowest byte first; the width is 1 to 6, or 8
//
// In a set of ten numbers of six digits each takes three bytes, where a listpack has five.

/** A bigint only beyond 2^53. */
export type Integer = number | bigint;

const headBytes = 1;
/** Wider integers are written as bigints. */
const numberBytesMax = 6;
const widestBytes = 8;

/** Has space for no integer, so it is never written to. */
const emptyRow = Buffer.alloc(headBytes, 1);

export class IntegerRow {
  /** The row, and free space behind it. */
  bytes: Buffer = emptyRow;
  size = 0;

  /** How many of `bytes` are in use. */
  get usedBytes(): number {
    return headBytes + this.size * this.bytes[0]!;
  }

  /** Becomes the row in the first `length` bytes of `bytes`, or an empty one if that is 0. */
  load(bytes: Buffer, length: number): void {
    if (length === 0) bytes[0] = 1;
    this.bytes = bytes;
    this.size = length === 0 ? 0 : (length - headBytes) / bytes[0]!;
  }

  copy(): IntegerRow {
    const copy = new IntegerRow();
    copy.bytes = resized(this.bytes, this.usedBytes, this.usedBytes);
    copy.size = this.size;
    return copy;
  }

  /** `place` is in `[0, size)`. */
  at(place: number): Integer {
    return read(this.bytes, place, this.bytes[0]!);
  }

  /** The place of `integer`, or where it belongs. */
  placeOf(integer: Integer): number {
    let low = 0;
    let high = this.size;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.at(middle) < integer) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** `place` is the `placeOf` an integer that is not in the row. */
  insert(place: number, integer: Integer): void {
    const width = Math.max(this.bytes[0]!, widthOf(integer));
    const neededBytes = headBytes + (this.size + 1) * width;
    if (neededBytes > this.bytes.length)
      this.bytes = resized(this.bytes, this.usedBytes, neededBytes + (neededBytes >>> 1));
    this.#setWidth(width);
    const from = headBytes + place * width;
    this.bytes.copyWithin(from + width, from, this.usedBytes);
    write(this.bytes, place, width, integer);
    this.size++;
  }

  removeAt(place: number): void {
    const width = this.bytes[0]!;
    const from = headBytes + place * width;
    this.bytes.copyWithin(from, from + width, this.usedBytes);
    this.size--;
    this.#setWidth(this.size === 0 ? 1 : Math.max(widthOf(this.at(0)), widthOf(this.at(this.size - 1))));
  }

  /** Rewrites the integers in place, in the order in which none is overwritten before it is read. */
  #setWidth(width: number): void {
    const { bytes, size } = this;
    const old = bytes[0]!;
    if (width === old) return;
    for (let step = 0; step < size; step++) {
      const place = width > old ? size - 1 - step : step;
      write(bytes, place, width, read(bytes, place, old));
    }
    bytes[0] = width;
  }
}

function read(bytes: Buffer, place: number, width: number): Integer {
  const from = headBytes + place * width;
  if (width === widestBytes) {
    const wide = bytes.readBigInt64LE(from);
    return Number.isSafeInteger(Number(wide)) ? Number(wide) : wide;
  }
  let value = (bytes[from + width - 1]! << 24) >> 24;
  for (let at = from + width - 2; at >= from; at--) value = value * 0x100 + bytes[at]!;
  return value;
}

function write(bytes: Buffer, place: number, width: number, integer: Integer): void {
  const from = headBytes + place * width;
  if (width === widestBytes) bytes.writeBigInt64LE(BigInt(integer), from);
  else
    for (let at = from, rest = Number(integer); at < from + width; at++, rest = Math.floor(rest / 0x100))
      bytes[at] = rest & 0xff;
}

function widthOf(integer: Integer): number {
  let width = 1;
  for (let limit = 0x80; integer < -limit || integer >= limit; limit *= 0x100)
    if (++width > numberBytesMax) return widestBytes;
  return width;
}

function resized(bytes: Buffer, usedBytes: number, length: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(length);
  bytes.copy(copy, 0, 0, usedBytes);
  return copy;
}
