// The checksum at the end of an RDB file and of a DUMP payload: CRC-64 with the polynomial of Jones, 0xad93d23594c935a9,
// bits reflected, starting from 0 and not inverted at the end.
//
// The 64 bits are two numbers of 32, as a `bigint` costs an allocation a step. Eight bytes are taken at a time ("slicing
// by 8"): table k tells what a byte does to the checksum when k more bytes follow it. That makes 1.4 GB/s here; one byte
// at a time made 0.14 (test/bench/rdb.ts).

import { lazily } from "../../base/lazily.ts";

const slices = 8;

/** The polynomial with its bits reversed. */
const polynomialHigh = 0x95ac9329 | 0;
const polynomialLow = 0xac4bc9b5 | 0;

interface Tables {
  readonly lowTable: Int32Array;
  readonly highTable: Int32Array;
}

const tables = lazily(filledTables);

/** A checksum of all the bytes that it was given. */
export class Crc64 {
  /** The two halves, as signed 32-bit integers. */
  high = 0;
  low = 0;

  /** Adds the bytes `[from, to)`. */
  update(bytes: Buffer, from = 0, to = bytes.length): void {
    const { lowTable, highTable } = tables();
    let high = this.high;
    let low = this.low;
    let at = from;
    for (; at + slices <= to; at += slices) {
      const a = low ^ bytes.readInt32LE(at);
      const b = high ^ bytes.readInt32LE(at + 4);
      const a0 = 0x700 | (a & 0xff);
      const a1 = 0x600 | ((a >>> 8) & 0xff);
      const a2 = 0x500 | ((a >>> 16) & 0xff);
      const a3 = 0x400 | (a >>> 24);
      const b0 = 0x300 | (b & 0xff);
      const b1 = 0x200 | ((b >>> 8) & 0xff);
      const b2 = 0x100 | ((b >>> 16) & 0xff);
      const b3 = b >>> 24;
      low =
        lowTable[a0]! ^
        lowTable[a1]! ^
        lowTable[a2]! ^
        lowTable[a3]! ^
        lowTable[b0]! ^
        lowTable[b1]! ^
        lowTable[b2]! ^
        lowTable[b3]!;
      high =
        highTable[a0]! ^
        highTable[a1]! ^
        highTable[a2]! ^
        highTable[a3]! ^
        highTable[b0]! ^
        highTable[b1]! ^
        highTable[b2]! ^
        highTable[b3]!;
    }
    for (; at < to; at++) {
      const index = (low ^ bytes[at]!) & 0xff;
      low = ((low >>> 8) | (high << 24)) ^ lowTable[index]!;
      high = (high >>> 8) ^ highTable[index]!;
    }
    this.high = high;
    this.low = low;
  }
}

function filledTables(): Tables {
  const lowTable = new Int32Array(slices * 256);
  const highTable = new Int32Array(slices * 256);
  for (let byte = 0; byte < 256; byte++) {
    let low = byte;
    let high = 0;
    for (let bit = 0; bit < 8; bit++) {
      const carry = low & 1;
      low = (low >>> 1) | (high << 31);
      high >>>= 1;
      if (carry === 1) {
        low ^= polynomialLow;
        high ^= polynomialHigh;
      }
    }
    lowTable[byte] = low;
    highTable[byte] = high;
  }
  for (let index = 256; index < slices * 256; index++) {
    const low = lowTable[index - 256]!;
    const high = highTable[index - 256]!;
    lowTable[index] = ((low >>> 8) | (high << 24)) ^ lowTable[low & 0xff]!;
    highTable[index] = (high >>> 8) ^ highTable[low & 0xff]!;
  }
  return { lowTable, highTable };
}
