// How the increments of one item wear down the count of another in a bucket of a Top-K sketch: each unit lowers the count by 1 with the
// probability decay^count. Only the basic operations of doubles are used, which give the same bits on every processor.

import type { Budget } from "../../base/budget.ts";
import type { Random } from "../../base/random.ts";

/** Of one increment. */
export const incrementMax = 100_000;
const stepsPerDraw = 20;
const drawRange = 0x20_0000_0000_0000;
/** e^-38 is too small to change 1 when it is subtracted. */
const negligibleExponent = 38;

/** The random numbers and the budget of a command. */
export interface Chance {
  readonly random: Random;
  readonly budget: Budget;
}

/** One for each bit of `incrementMax`. */
const squares = new Float64Array(17);

/**
 * What is left of `count`, which is positive, after `increment` units of another item. If it has reached 0, the result is negative: minus
 * the count with which the other item takes the bucket. Throws BudgetError.
 */
export function decayed(count: number, increment: number, decay: number, chance: Chance): number {
  if (decay === 1) return count > increment ? count - increment : count - increment - 1;
  let left = count;
  for (let units = increment; units > 0; units--) {
    chance.budget.spend(stepsPerDraw);
    units -= missesOf(1 - powerOf(decay, left), units, chance.random);
    if (units > 0 && --left === 0) return -units;
  }
  return left;
}

/** The most steps that `decayed` can spend. */
export function decayStepsMax(increment: number, decay: number): number {
  return stepsPerDraw * Math.min(increment, 1 + negligibleExponent / (1 - decay));
}

/** How many of `trials` fail before the first succeeds, if each fails with the probability `miss`. It takes one random number. */
function missesOf(miss: number, trials: number, random: Random): number {
  if (miss === 1) return trials;
  const draw = random.below(drawRange) / drawRange;
  const highestBit = 31 - Math.clz32(trials);
  squares[0] = miss;
  for (let bit = 1; bit <= highestBit; bit++) squares[bit] = squares[bit - 1]! * squares[bit - 1]!;
  // The largest count whose probability of failing in a row is above the draw.
  let misses = 0;
  let probability = 1;
  for (let bit = highestBit; bit >= 0; bit--) {
    if (probability * squares[bit]! <= draw) continue;
    probability *= squares[bit]!;
    misses += 1 << bit;
  }
  return Math.min(misses, trials);
}

/** `exponent` is an integer of 32 bits. */
function powerOf(base: number, exponent: number): number {
  let result = 1;
  for (let bits = exponent, square = base; bits !== 0; bits >>>= 1, square *= square)
    if ((bits & 1) !== 0) result *= square;
  return result;
}
