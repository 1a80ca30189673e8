// A filter's header as bytes: the first chunk of BF.SCANDUMP, in RedisBloom's layout. Snapshots hold it too. The lowest byte comes first.
//
//   items: 8   sub-filters: 4   options: 4   expansion: 4
//   for each   bytes: 8   bits: 8   items: 8   error rate: 8   bits per item: 8   hashes: 4   capacity: 8   exponent: 1

import { bytesOf } from "../../base/byte-strings.ts";
import { type Header, subFiltersMax } from "./sizing.ts";

const headBytes = 20;
const subFilterBytes = 53;

/** The count of the items in all sub-filters. */
export function itemCountOf({ subFilters }: Header): number {
  return subFilters.reduce((sum, { count }) => sum + count, 0);
}

/** As a byte string. */
export function encodeHeader(header: Header): string {
  const bytes = Buffer.alloc(headBytes + header.subFilters.length * subFilterBytes);
  let at = bytes.writeBigUInt64LE(BigInt(itemCountOf(header)));
  for (const word of [header.subFilters.length, header.options, header.expansion])
    at = bytes.writeUInt32LE(word, at);
  for (const { count, shape } of header.subFilters) {
    for (const word of [shape.bytes, 8 * shape.bytes, count]) at = bytes.writeBigUInt64LE(BigInt(word), at);
    at = bytes.writeDoubleLE(shape.errorRate, at);
    at = bytes.writeDoubleLE(shape.bitsPerItem, at);
    at = bytes.writeUInt32LE(shape.hashes, at);
    at = bytes.writeBigUInt64LE(BigInt(shape.capacity), at);
    at = bytes.writeUInt8(shape.exponent, at);
  }
  return bytes.latin1Slice();
}

/** Null if its length or its sums are wrong. The fields are not checked: see `isSound`. */
export function decodeHeader(text: string): Header | null {
  const length = (text.length - headBytes) / subFilterBytes;
  if (!Number.isInteger(length) || length < 1 || length > subFiltersMax) return null;
  const bytes = bytesOf(text);
  const countAt = (at: number): number => Number(bytes.readBigUInt64LE(at));
  const subFilters = [];
  for (let at = headBytes; at < bytes.length; at += subFilterBytes) {
    const shape = {
      capacity: countAt(at + 44),
      errorRate: bytes.readDoubleLE(at + 24),
      bitsPerItem: bytes.readDoubleLE(at + 32),
      hashes: bytes.readUInt32LE(at + 40),
      bytes: countAt(at),
      exponent: bytes[at + 52]!,
    };
    if (countAt(at + 8) !== 8 * shape.bytes) return null;
    subFilters.push({ shape, count: countAt(at + 16) });
  }
  const header = { options: bytes.readUInt32LE(12), expansion: bytes.readUInt32LE(16), subFilters };
  return bytes.readUInt32LE(8) === length && countAt(0) === itemCountOf(header) ? header : null;
}
