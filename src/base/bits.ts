// Bits in arrays of bytes, four bytes at a time: so the arrays begin at a multiple of four in their buffer. Bit 0 is the highest
// of the first byte, as in Redis' bitmaps.

import { assert } from "./assert.ts";

const pairs = 0x5555_5555;
const nibbles = 0x3333_3333;
const bytewise = 0x0f0f_0f0f;

/** More could make a sum that is no 32-bit integer. */
const countedBytesMax = 0x0800_0000;

/**
 * How many bits are set. Three words are added up before their halves are: 1.6 GB/s, and 0.7 with a word at a time. At most
 * 128 MB.
 */
export function countBits(bytes: Uint8Array): number {
  assert(bytes.length <= countedBytesMax, "bytes to count in one go");
  const words = wordsOf(bytes);
  const wordCount = words.length - (words.length % 3);
  let count = 0;
  for (let at = 0; at < wordCount; at += 3) {
    const a = inPairs(words[at]!);
    const b = inPairs(words[at + 1]!);
    const c = inPairs(words[at + 2]!);
    const inNibbles =
      ((a & nibbles) +
        ((a >>> 2) & nibbles) +
        (b & nibbles) +
        ((b >>> 2) & nibbles) +
        (c & nibbles) +
        ((c >>> 2) & nibbles)) |
      0;
    const inBytes = ((inNibbles & bytewise) + ((inNibbles >>> 4) & bytewise)) | 0;
    count = (count + (Math.imul(inBytes, 0x0101_0101) >>> 24)) | 0;
  }
  for (let at = wordCount * 4; at < bytes.length; at++) count += bitsOfByte(bytes[at]!);
  return count;
}

/** How many bits of `byte`, which is below 256, are set. */
export function bitsOfByte(byte: number): number {
  const inPairsOfByte = inPairs(byte);
  const inNibbles = (inPairsOfByte & nibbles) + ((inPairsOfByte >>> 2) & nibbles);
  return (inNibbles + (inNibbles >>> 4)) & 0x0f;
}

/** The position of the first bit that is `bit`; -1 without one. */
export function findBit(bytes: Uint8Array, bit: 0 | 1): number {
  const passed = bit === 1 ? 0 : -1;
  const words = wordsOf(bytes);
  let wordAt = 0;
  while (wordAt < words.length && words[wordAt] === passed) wordAt++;
  for (let at = wordAt * 4; at < bytes.length; at++) {
    const candidates = bit === 1 ? bytes[at]! : ~bytes[at]! & 0xff;
    if (candidates !== 0) return at * 8 + Math.clz32(candidates) - 24;
  }
  return -1;
}

export type BitOperation = "and" | "or" | "xor";

/** `target` becomes `target` combined with `source`, which is as long or shorter; what is behind its end stays. */
export function combineBits(target: Uint8Array, source: Uint8Array, operation: BitOperation): void {
  const to = wordsOf(target);
  const from = wordsOf(source);
  const wordCount = Math.min(to.length, from.length);
  // A loop each: a choice in the midst of one would take as long as the operation.
  if (operation === "and") for (let at = 0; at < wordCount; at++) to[at]! &= from[at]!;
  else if (operation === "or") for (let at = 0; at < wordCount; at++) to[at]! |= from[at]!;
  else for (let at = 0; at < wordCount; at++) to[at]! ^= from[at]!;
  for (let at = wordCount * 4; at < source.length; at++) {
    if (operation === "and") target[at]! &= source[at]!;
    else if (operation === "or") target[at]! |= source[at]!;
    else target[at]! ^= source[at]!;
  }
}

/** Sets in `once` the bits of `source`, and in `twice` those of them that were set there before. All three have one length. */
export function tallyBits(once: Uint8Array, twice: Uint8Array, source: Uint8Array): void {
  const [onceWords, twiceWords, from] = [wordsOf(once), wordsOf(twice), wordsOf(source)];
  for (let at = 0; at < from.length; at++) {
    twiceWords[at]! |= onceWords[at]! & from[at]!;
    onceWords[at]! |= from[at]!;
  }
  for (let at = from.length * 4; at < source.length; at++) {
    twice[at]! |= once[at]! & source[at]!;
    once[at]! |= source[at]!;
  }
}

/** Turns every bit over. */
export function invertBits(bytes: Uint8Array): void {
  const words = wordsOf(bytes);
  for (let at = 0; at < words.length; at++) words[at] = ~words[at]!;
  for (let at = words.length * 4; at < bytes.length; at++) bytes[at] = ~bytes[at]!;
}

/** The same bytes as 32-bit words, without the last one to three. */
function wordsOf({ buffer, byteOffset, length }: Uint8Array): Int32Array {
  return new Int32Array(buffer, byteOffset, length >>> 2);
}

/** Of each pair of bits in `word`, how many are set. */
function inPairs(word: number): number {
  return (word - ((word >>> 1) & pairs)) | 0;
}
