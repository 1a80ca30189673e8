// How many elements a HyperLogLog has seen, estimated from how many registers have which rank: the improved estimator of Otmar
// Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (arXiv:1702.01284), algorithm 6. The steps are in the
// order of Redis', as the sums are of floats.

import { int64Min } from "../../base/numbers/parse-integer.ts";
import { registerCount } from "./layout.ts";

/** Of an element's hash, 50 bits count for the rank. */
const rankBits = 50;
/** A register of 6 bits has one of so many. */
const ranks = 64;
/** 0.5 / ln 2 */
const alphaInfinity = 0.721_347_520_444_481_703_68;

const twoTo63 = 2 ** 63;

/** The estimate from all registers. What is too large for 64 bits, which only made up registers can be, is -2^63 as in Redis. */
export function estimateCardinality(registers: Uint8Array): number | bigint {
  const counts = rankCounts(registers);
  let z = registerCount * tau((registerCount - counts[rankBits + 1]!) / registerCount);
  for (let rank = rankBits; rank >= 1; rank--) z = (z + counts[rank]!) * 0.5;
  z += registerCount * sigma(counts[0]! / registerCount);
  const estimate = Math.round((alphaInfinity * registerCount * registerCount) / z);
  if (Number.isSafeInteger(estimate)) return estimate;
  return estimate < twoTo63 ? BigInt(estimate) : int64Min;
}

/**
 * How many registers have each rank. Neighbours count in tables of their own, or each would wait for the one before it: 10 us in
 * place of 19 to 35.
 */
function rankCounts(registers: Uint8Array): Int32Array {
  const counts = new Int32Array(ranks * 4);
  for (let index = 0; index < registerCount; index += 4) {
    counts[registers[index]!]!++;
    counts[ranks + registers[index + 1]!]!++;
    counts[2 * ranks + registers[index + 2]!]!++;
    counts[3 * ranks + registers[index + 3]!]!++;
  }
  for (let at = ranks; at < counts.length; at++) counts[at % ranks]! += counts[at]!;
  return counts;
}

/** x + Σ x^(2^k) · 2^(k-1), for the share of registers that saw nothing. */
function sigma(share: number): number {
  if (share === 1) return Infinity;
  let x = share;
  let weight = 1;
  let sum = x;
  for (let last = NaN; last !== sum;) {
    x *= x;
    last = sum;
    sum += x * weight;
    weight += weight;
  }
  return sum;
}

/** (1 - x - Σ (1 - x^(2^-k))² · 2^-k) / 3, for the share of registers that are not full. */
function tau(share: number): number {
  if (share === 0 || share === 1) return 0;
  let x = share;
  let weight = 1;
  let sum = 1 - x;
  for (let last = NaN; last !== sum;) {
    x = Math.sqrt(x);
    last = sum;
    weight *= 0.5;
    sum -= (1 - x) ** 2 * weight;
  }
  return sum / 3;
}
