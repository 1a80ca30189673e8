// A HyperLogLog is a string in Redis' format:
//
//   HYLL  e  0 0 0  cccccccc  registers
//
//   e   0 = dense, 1 = sparse
//   c   the cardinality when it was last computed, lowest byte first; the highest bit says that registers have changed since
//
// Dense, the 16,384 registers take 6 bits each, the first one in the lowest bits of the first byte. Sparse, they are runs:
//
//   00nnnnnn            n + 1 registers of rank 0
//   01nnnnnn nnnnnnnn   the same, highest bits first
//   1rrrrrnn            n + 1 registers of rank r + 1
//
// Redis writes c at PFCOUNT. Here that is a read, which must leave no trace: c stays what the last writer made it, so only strings
// that come from Redis have a valid one.

import { byteAt } from "../string/string-bytes.ts";
import { StringBuffer } from "../string/string-buffer.ts";
import { type StringValue } from "../string/string-value.ts";

export const registerCount = 16_384;
export const headerLength = 16;
/** Length of a dense HyperLogLog. */
export const denseLength = headerLength + (registerCount * 6) / 8;

const magic = "HYLL";
export const encodingOffset = 4;
const cacheOffset = 8;
const cacheEnd = 16;

export const encodings = { dense: 0, sparse: 1 } as const;

/** Whether the string begins as a HyperLogLog does; a sparse one may be corrupt further on. */
export function isHyperLogLog(value: StringValue): value is string | StringBuffer {
  if (typeof value === "number" || value.length < headerLength) return false;
  for (let at = 0; at < magic.length; at++) if (byteAt(value, at) !== magic.charCodeAt(at)) return false;
  const encoding = byteAt(value, encodingOffset);
  return encoding === encodings.sparse || (encoding === encodings.dense && value.length === denseLength);
}

/** Whether the registers are runs. */
export function isSparse(hyperLogLog: string | StringBuffer): boolean {
  return byteAt(hyperLogLog, encodingOffset) === encodings.sparse;
}

/** One without elements. */
export function emptyHyperLogLog(): string {
  const zeros = registerCount - 1;
  const run = String.fromCharCode(0x40 | (zeros >>> 8), zeros & 0xff);
  return `${magic}${String.fromCharCode(encodings.sparse)}${"\0".repeat(headerLength - magic.length - 1)}${run}`;
}

/** The cardinality that the string tells of itself; null if registers have changed since. */
export function cachedCardinality(hyperLogLog: string | StringBuffer): bigint | null {
  if (byteAt(hyperLogLog, cacheEnd - 1) >= 0x80) return null;
  let cardinality = 0n;
  for (let at = cacheEnd - 1; at >= cacheOffset; at--)
    cardinality = (cardinality << 8n) | BigInt(byteAt(hyperLogLog, at));
  return cardinality;
}

/** To be called after a register has changed. */
export function invalidateCache(hyperLogLog: StringBuffer): void {
  hyperLogLog.setByte(cacheEnd - 1, hyperLogLog.byteAt(cacheEnd - 1) | 0x80);
}
