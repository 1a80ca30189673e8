// All of a cuckoo filter but its fingerprints. As bytes it is the first chunk of CF.SCANDUMP, in RedisBloom's layout, and snapshots hold it
// too. The lowest byte comes first.
//
//   items: 8   buckets: 8   deletions: 8   sub-filters: 8   bucket size: 2   kicks: 2   expansion: 2
//
// The limits decide the results of log entries: changing one needs a new feature level.

import { bytesOf } from "../../base/byte-strings.ts";
import { sketchBytesMax } from "../sketches/rows.ts";

export const headerBytes = 38;
export const bucketSizeMax = 255;
export const kickLimitMax = 65_535;
export const expansionMax = 32_768;
export const subFiltersMax = 65_535;
/** The objects of a filter and of each sub-filter, as `dataBytes` counts them. */
export const filterObjectBytes = 150;
export const subFilterObjectBytes = 400;

/** What never changes in a filter. */
export interface Settings {
  /** Of the first sub-filter; a power of two. */
  readonly bucketCount: number;
  /** The slots of a bucket. Each has one byte. */
  readonly bucketSize: number;
  /** How many fingerprints an insertion may move. */
  readonly kickLimit: number;
  /** Each sub-filter has so many times the buckets of the one before: a power of two, or 0 for a filter that does not grow. */
  readonly expansion: number;
}

export interface Header {
  readonly settings: Settings;
  readonly itemCount: number;
  /** Since the last compaction. */
  readonly deletionCount: number;
  readonly subFilterCount: number;
}

/** The `dataBytes` of a filter with `subFilterCount` sub-filters; Infinity if that is beyond the limits. */
export function dataBytesFor(settings: Settings, subFilterCount: number): number {
  if (subFilterCount > subFiltersMax) return Infinity;
  const { bucketCount, bucketSize, expansion } = settings;
  let slots = bucketCount * bucketSize;
  let bytes = filterObjectBytes + subFilterCount * subFilterObjectBytes;
  if (expansion === 1) bytes += subFilterCount * slots;
  else
    for (let left = subFilterCount; left > 0 && bytes <= sketchBytesMax; left--, slots *= expansion)
      bytes += slots;
  return bytes > sketchBytesMax ? Infinity : bytes;
}

/** Whether a header from outside describes a filter that works. It may be beyond the limit on the size. */
export function isSound({ deletionCount, itemCount, settings, subFilterCount }: Header): boolean {
  const { bucketCount, bucketSize, expansion, kickLimit } = settings;
  return (
    Number.isSafeInteger(itemCount) &&
    Number.isSafeInteger(deletionCount) &&
    isWithin(subFilterCount, expansion === 0 ? 1 : subFiltersMax) &&
    isWithin(bucketSize, bucketSizeMax) &&
    isWithin(kickLimit, kickLimitMax) &&
    bucketCount === powerOfTwoFrom(bucketCount) &&
    (expansion === 0 || (expansion <= expansionMax && expansion === powerOfTwoFrom(expansion)))
  );
}

/** The least power of two that is not below `number`. */
export function powerOfTwoFrom(number: number): number {
  let power = 1;
  while (power < number) power *= 2;
  return power;
}

/** As a byte string. */
export function encodeHeader({ deletionCount, itemCount, settings, subFilterCount }: Header): string {
  const bytes = Buffer.alloc(headerBytes);
  let at = 0;
  for (const count of [itemCount, settings.bucketCount, deletionCount, subFilterCount])
    at = bytes.writeBigUInt64LE(BigInt(count), at);
  for (const word of [settings.bucketSize, settings.kickLimit, settings.expansion])
    at = bytes.writeUInt16LE(word, at);
  return bytes.latin1Slice();
}

/** Null unless it is sound. */
export function decodeHeader(text: string): Header | null {
  if (text.length !== headerBytes) return null;
  const bytes = bytesOf(text);
  const countAt = (at: number): number => Number(bytes.readBigUInt64LE(at));
  const settings = {
    bucketCount: countAt(8),
    bucketSize: bytes.readUInt16LE(32),
    kickLimit: bytes.readUInt16LE(34),
    expansion: bytes.readUInt16LE(36),
  };
  const header = { settings, itemCount: countAt(0), deletionCount: countAt(16), subFilterCount: countAt(24) };
  return isSound(header) ? header : null;
}

function isWithin(count: number, max: number): boolean {
  return count >= 1 && count <= max;
}
