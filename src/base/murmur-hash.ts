// MurmurHash64A and MurmurHash2, by Austin Appleby, of byte strings. 64 bits are computed in halves, in 20 to 40 ns where bigints take a
// microsecond.

import type { ByteString } from "./byte-range.ts";

/** The multiplier of the 64-bit hash. Its lower half is that of the 32-bit one. */
const factorHigh = 0xc6a4_a793;
const factorLow = 0x5bd1_e995;

/** 64 bits as two signed integers of 32 bits. */
export interface Halves {
  high: number;
  low: number;
}

/** Writes the hash of `text` into `result`, which may be `seed`. O(length). */
export function murmurHash64(text: ByteString, seed: Readonly<Halves>, result: Halves): void {
  const { length } = text;
  let high = productHigh(0, length) ^ seed.high;
  let low = Math.imul(length, factorLow) ^ seed.low;
  const tail = length - (length % 8);
  for (let at = 0; at < tail; at += 8) {
    let wordLow = wordAt(text, at, 4);
    let wordHigh = productHigh(wordAt(text, at + 4, 4), wordLow);
    wordLow = Math.imul(wordLow, factorLow);
    wordLow ^= wordHigh >>> 15;
    wordHigh = productHigh(wordHigh, wordLow);
    high ^= wordHigh;
    low ^= Math.imul(wordLow, factorLow);
    high = productHigh(high, low);
    low = Math.imul(low, factorLow);
  }
  if (tail < length) {
    high ^= wordAt(text, tail + 4, length - tail - 4);
    low ^= wordAt(text, tail, Math.min(4, length - tail));
    high = productHigh(high, low);
    low = Math.imul(low, factorLow);
  }
  low ^= high >>> 15;
  result.high = productHigh(high, low);
  result.low = Math.imul(low, factorLow) ^ (result.high >>> 15);
}

/** The 32-bit hash of `text`, signed. O(length). */
export function murmurHash32(text: ByteString, seed: number): number {
  const { length } = text;
  const tail = length - (length % 4);
  let hash = seed ^ length;
  for (let at = 0; at < tail; at += 4) {
    const word = Math.imul(wordAt(text, at, 4), factorLow);
    hash = Math.imul(hash, factorLow) ^ Math.imul(word ^ (word >>> 24), factorLow);
  }
  if (tail < length) hash = Math.imul(hash ^ wordAt(text, tail, length - tail), factorLow);
  hash = Math.imul(hash ^ (hash >>> 13), factorLow);
  return hash ^ (hash >>> 15);
}

/** `count` chars from `at` on as a number, the first one lowest; 0 if `count` is not positive. */
function wordAt(text: ByteString, at: number, count: number): number {
  let word = 0;
  if (typeof text === "string")
    for (let index = 0; index < count; index++) word |= text.charCodeAt(at + index) << (index * 8);
  else for (let index = 0; index < count; index++) word |= text.bytes[text.from + at + index]! << (index * 8);
  return word;
}

/** The upper 32 of the lower 64 bits of (high, low) × factor. The lower ones are `Math.imul(low, factorLow)`. */
function productHigh(high: number, low: number): number {
  const lowest = Math.imul(low & 0xffff, factorLow & 0xffff) >>> 16;
  const middle = Math.imul(low >>> 16, factorLow & 0xffff) + lowest;
  const other = Math.imul(low & 0xffff, factorLow >>> 16) + (middle & 0xffff);
  const carried = Math.imul(low >>> 16, factorLow >>> 16) + (middle >>> 16) + (other >>> 16);
  return (carried + Math.imul(high, factorLow) + Math.imul(low, factorHigh)) | 0;
}
