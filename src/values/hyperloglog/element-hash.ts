// Where an element counts in a HyperLogLog: Redis' 64-bit hash of it (MurmurHash64A, by Austin Appleby) names one of 16,384
// registers by its lowest 14 bits, and the zero bits above them, up to the first one, give the rank that the register must have
// at least. The hash is computed in halves of 32 bits, in 20 to 40 ns where bigints take a microsecond.

const seed = 0xadc8_3b19;
/** The hash's multiplier. */
const factorHigh = 0xc6a4_a793;
const factorLow = 0x5bd1_e995;

const indexBits = 14;
/** Of the bits above the index there are so many. */
const rankMax = 64 - indexBits + 1;

/** Ranks are below this. */
const ranks = 64;

/** A register and the rank that an element gives it, in one number: see {@link indexIn} and {@link rankIn}. */
export type Place = number;

/** Below 16,384. */
export function indexIn(place: Place): number {
  return Math.floor(place / ranks);
}

/** 1 to 51. */
export function rankIn(place: Place): number {
  return place % ranks;
}

/** The place of an element. O(length). */
export function placeOf(element: string): Place {
  const { length } = element;
  let high = productHigh(0, length);
  let low = Math.imul(length, factorLow) ^ seed;
  const tail = length - (length % 8);
  for (let at = 0; at < tail; at += 8) {
    let wordLow = wordAt(element, at, 4);
    let wordHigh = productHigh(wordAt(element, at + 4, 4), wordLow);
    wordLow = Math.imul(wordLow, factorLow);
    wordLow ^= wordHigh >>> 15;
    wordHigh = productHigh(wordHigh, wordLow);
    high ^= wordHigh;
    low ^= Math.imul(wordLow, factorLow);
    high = productHigh(high, low);
    low = Math.imul(low, factorLow);
  }
  if (tail < length) {
    high ^= wordAt(element, tail + 4, length - tail - 4);
    low ^= wordAt(element, tail, Math.min(4, length - tail));
    high = productHigh(high, low);
    low = Math.imul(low, factorLow);
  }
  low ^= high >>> 15;
  high = productHigh(high, low);
  low = Math.imul(low, factorLow);
  low ^= high >>> 15;
  return (low & ((1 << indexBits) - 1)) * ranks + rankOf(high, low >>> indexBits);
}

/** One more than the zero bits below the first one, of `high` above the 18 bits of `low`. */
function rankOf(high: number, low: number): number {
  if (low !== 0) return 32 - Math.clz32(low & -low);
  return high === 0 ? rankMax : 32 - indexBits + 32 - Math.clz32(high & -high);
}

/** `count` chars from `at` on as a number, the first one lowest; 0 if `count` is not positive. */
function wordAt(text: string, at: number, count: number): number {
  let word = 0;
  for (let index = 0; index < count; index++) word |= text.charCodeAt(at + index) << (index * 8);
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
