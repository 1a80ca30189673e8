// The parameters of a Bloom filter, and how they follow from a capacity and an error rate: as in RedisBloom, so that a filter grows alike
// on both servers. A filter is a chain of sub-filters. When the last one has its capacity, a larger one with half its error rate is added.
//
// The limits decide the results of log entries: changing one needs a new feature level.

import { logarithm } from "../../base/numbers/powers.ts";

/** Of sub-filters, and of the bits of one item in a sub-filter. Commands reach neither: an error rate can be halved only 1,074 times. */
export const subFiltersMax = 2048;
const hashesMax = 2048;
/** Of the counts in a header, so that their sums are exact. */
const countMax = 2 ** 41;

/** The bits of `Settings.options`. Without `exactSize` a sub-filter has a power of two of bits, as before RedisBloom 2. */
export const optionBits = { exactSize: 1, wideHash: 4, nonScaling: 8 } as const;
const knownOptions = optionBits.exactSize | optionBits.wideHash | optionBits.nonScaling;

/** RedisBloom's digits of ln 2 and its square, which are not the nearest doubles. */
// oxlint-disable-next-line approx-constant
const logOfTwo = 0.693147180559945;
const logOfTwoSquared = 0.480453013918201;

export interface Settings {
  readonly options: number;
  /** Each sub-filter has so many times the capacity of the one before. */
  readonly expansion: number;
}

/** Of one sub-filter. */
export interface Shape {
  readonly capacity: number;
  readonly errorRate: number;
  readonly bitsPerItem: number;
  /** The number of bits that an item sets. */
  readonly hashes: number;
  readonly bytes: number;
  /** If it is not 0, only the first 2^`exponent` bits are used. */
  readonly exponent: number;
}

/** All of a filter but its bits. */
export interface Header extends Settings {
  readonly subFilters: readonly { readonly shape: Shape; readonly count: number }[];
}

/** The first sub-filter of a filter with this error rate in all; null if there is none. */
export function firstShape(capacity: number, errorRate: number, { options }: Settings): Shape | null {
  return shapeOf(capacity, options & optionBits.nonScaling ? errorRate : errorRate / 2, options);
}

/** The sub-filter that follows `last`; null if there is none. It may be beyond the limit on the size. */
export function nextShape(last: Shape, { expansion, options }: Settings): Shape | null {
  return shapeOf(last.capacity * expansion, last.errorRate / 2, options);
}

/** Whether a header from outside describes a filter that works. It may be beyond the limit on the size. */
export function isSound({ expansion, options, subFilters }: Header): boolean {
  return (
    options === (options & knownOptions) &&
    expansion < 2 ** 32 &&
    subFilters.length > 0 &&
    subFilters.length <= subFiltersMax &&
    subFilters.every(({ count, shape }) => count <= countMax && isSoundShape(shape))
  );
}

/** The size of the bits of all sub-filters. */
export function bitBytesOf({ subFilters }: Header): number {
  return subFilters.reduce((sum, { shape }) => sum + shape.bytes, 0);
}

/** The number of bits among which an item's are chosen. */
export function usedBitsOf({ bytes, exponent }: Shape): number {
  return exponent === 0 ? 8 * bytes : Number(1n << BigInt(exponent));
}

function isSoundShape(shape: Shape): boolean {
  const { bitsPerItem, bytes, capacity, errorRate, exponent, hashes } = shape;
  if (!(errorRate > 0 && errorRate < 1) || capacity > countMax || bytes < 1 || exponent > 63) return false;
  if (hashes < 1 || hashes > hashesMax || hashes !== Math.ceil(logOfTwo * bitsPerItem)) return false;
  return usedBitsOf(shape) <= 8 * bytes;
}

/** Most filters are created with the same few error rates, and a logarithm takes 10 µs. */
const recent = { errorRate: 0, bitsPerItem: 0 };

function shapeOf(wanted: number, errorRate: number, options: number): Shape | null {
  if (wanted < 1 || errorRate <= 0) return null;
  if (recent.errorRate !== errorRate) recent.bitsPerItem = -logarithm(errorRate) / logOfTwoSquared;
  recent.errorRate = errorRate;
  const { bitsPerItem } = recent;
  const neededBits = wanted * bitsPerItem;
  let bits = Math.max(1, Math.floor(neededBits));
  let capacity = wanted;
  let exponent = 0;
  if ((options & optionBits.exactSize) === 0) {
    for (bits = 1; bits <= neededBits; bits *= 2) exponent++;
    capacity += Math.floor(Math.floor(bits - neededBits) / bitsPerItem);
  }
  const hashes = Math.ceil(logOfTwo * bitsPerItem);
  return { capacity, errorRate, bitsPerItem, hashes, bytes: 8 * Math.ceil(bits / 64), exponent };
}
