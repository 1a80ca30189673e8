// The cells of a count-min sketch or a Top-K sketch: `depth` rows of `width` cells, one row after the other. An item has one cell in each
// row, which a hash with the row's number as its seed chooses, as in RedisBloom.

import type { ByteString } from "../../base/byte-range.ts";
import { murmurHash32 } from "../../base/murmur-hash.ts";
import { scannedByte } from "../../base/step-costs.ts";

export interface Grid {
  readonly width: number;
  readonly depth: number;
}

/** Counts have 32 bits, and stop here. */
export const countMax = 0xffff_ffff;
/** In a large sketch, each cell is a cache miss. */
const stepsPerCell = 10;

/** The number of the item's cell in that row. */
export function cellOf({ width }: Grid, item: ByteString, row: number): number {
  return row * width + ((murmurHash32(item, row) >>> 0) % width);
}

/** The cost of visiting all cells of an item. */
export function stepsPerItem({ depth }: Grid, item: ByteString): number {
  return depth * (stepsPerCell + item.length * scannedByte);
}
