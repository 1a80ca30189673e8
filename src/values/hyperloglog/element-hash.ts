// Where an element counts in a HyperLogLog: Redis' 64-bit hash of it (MurmurHash64A, by Austin Appleby) names one of 16,384
// registers by its lowest 14 bits, and the zero bits above them, up to the first one, give the rank that the register must have
// at least.

import { type Halves, murmurHash64 } from "../../base/murmur-hash.ts";

const seed: Halves = { high: 0, low: 0xadc8_3b19 | 0 };
const hash: Halves = { high: 0, low: 0 };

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
  murmurHash64(element, seed, hash);
  const { high, low } = hash;
  return (low & ((1 << indexBits) - 1)) * ranks + rankOf(high, low >>> indexBits);
}

/** One more than the zero bits below the first one, of `high` above the 18 bits of `low`. */
function rankOf(high: number, low: number): number {
  if (low !== 0) return 32 - Math.clz32(low & -low);
  return high === 0 ? rankMax : 32 - indexBits + 32 - Math.clz32(high & -high);
}
