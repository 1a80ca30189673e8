// The bits of a filter as the chunks of BF.SCANDUMP and BF.LOADCHUNK. The bytes of all sub-filters are numbered in a row, from 1 on. A chunk
// lies within one sub-filter, and its iterator is the number of the byte behind it. The header has the iterator 1.

import type { BloomFilter } from "./bloom-filter.ts";
import type { PagedBytes } from "../pages/paged-bytes.ts";

export const headerIterator = 1;
const chunkBytesMax = 16 * 1024 * 1024;

/** The sub-filter's bits that hold the byte of this number, and its offset in them; null if there is no such byte. */
export function placeOfByte(
  filter: BloomFilter,
  number: number,
): { readonly bits: PagedBytes; readonly offset: number } | null {
  let offset = number - 1;
  for (const { bits } of filter.subFilters) {
    if (offset >= 0 && offset < bits.length) return { bits, offset };
    offset -= bits.length;
  }
  return null;
}

/** The chunk that follows the one with this iterator; "" behind the last. */
export function chunkAfter(filter: BloomFilter, iterator: number): string {
  const place = placeOfByte(filter, iterator);
  if (place === null) return "";
  const { bits, offset } = place;
  return bits.bytesIn(offset, Math.min(bits.length, offset + chunkBytesMax)).latin1Slice();
}
