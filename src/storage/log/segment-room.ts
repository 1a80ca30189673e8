// Which entries a segment has space for, and how large a segment is when the disk has little.

import { assert } from "../../base/assert.ts";
import type { Entry, LogIndex } from "../../raft/types.ts";
import { paddedBytes } from "./record-writer.ts";
import type { SegmentRow } from "./segment-row.ts";
import { isControl, reservedBytesOf, segmentHeaderBytes, segmentSizeBytesMin } from "./segment.ts";

/** As `Log.fitting`. */
export function fittingCount(row: SegmentRow, entries: readonly Entry[]): number {
  const first = entries[0];
  if (first === undefined) return 0;
  let { roomBytes, reservedBytes } = roomFrom(row, first.index);
  for (let at = 0; at < entries.length; at++) {
    const entry = entries[at] as Entry;
    assert(entry.record !== null, "entries with their records");
    roomBytes -= paddedBytes(entry.record);
    if (roomBytes < (isControl(entry) ? 0 : reservedBytes)) return at;
  }
  return entries.length;
}

/** Room for the entries from `index` on, in the segment where the first of them would go. */
function roomFrom(row: SegmentRow, index: LogIndex): { roomBytes: number; reservedBytes: number } {
  let segment = row.active;
  let { endOffset } = segment;
  if (index <= row.lastIndex) {
    // The segments without an entry before `index` will be gone, but for the first one.
    const isFirst = index === row.firstIndex;
    segment = row.segmentOf(isFirst ? index : index - 1);
    endOffset = isFirst ? segmentHeaderBytes : segment.endOf(index - 1);
  }
  return { roomBytes: segment.sizeBytes - endOffset, reservedBytes: reservedBytesOf(segment.sizeBytes) };
}

/** `sizeBytes`, or a valid size of a segment that is not above `limitBytes`, or the smallest. */
export function limitedSize(sizeBytes: number, limitBytes: number): number {
  const count = Math.max(1, Math.floor(limitBytes / segmentSizeBytesMin));
  return Math.min(sizeBytes, count * segmentSizeBytesMin);
}

/** The first segments grow to the full size, so that a new node is ready at once: 64 MiB of zeros take up to 0.6 s. */
export function firstSizeWithin(limitBytes: number): number {
  return Math.min(limitBytes, 4 * 1024 * 1024);
}
