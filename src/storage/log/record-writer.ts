// Writes the records of one append into segments: they are sealed first, then written in as few system calls as possible.

import { assert } from "../../base/assert.ts";
import { type Entry, followsInTime, type LogIndex } from "../../raft/types.ts";
import { logDiverged } from "../errors.ts";
import {
  type ChainPoint,
  crcAt,
  markDurable,
  previousCrcAt,
  recordHeaderBytes,
  sealRecord,
} from "./record.ts";
import type { SegmentRow } from "./segment-row.ts";
import { isControl, reservedBytesOf, type Segment } from "./segment.ts";

/** A buffer in which small records are joined, for one append at a time. */
const scratch = new Uint8Array(256 * 1024);

/** Serves one append after the other. */
export class RecordWriter {
  readonly #records: Uint8Array[] = [];

  /** Completes the headers, and proves that the entries follow `previous` and each other, before anything is changed. */
  seal(entries: readonly Entry[], previous: ChainPoint, directory: string): void {
    let { index, term, stampMs, crc } = previous;
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i] as Entry;
      assert(entry.index === index + 1, "entries without gaps");
      const record = sealRecord(entry, crc);
      const view = new DataView(record.buffer, record.byteOffset, recordHeaderBytes);
      if (previousCrcAt(view, 0) !== crc) throw logDiverged(directory, entry.index);
      assert(entry.term >= term && entry.term >= 1, "terms that never go back along the log");
      assert(followsInTime(entry, stampMs), "stamps that go back only at a reset");
      ({ index, term, stampMs } = entry);
      crc = crcAt(view, 0);
      this.#records.push(record);
    }
  }

  /** How much of a segment the entry at position `at` takes. */
  sizeBytesAt(at: number): number {
    return paddedBytes(this.#records[at] as Uint8Array);
  }

  /** Writes as many of the sealed `entries` from position `from` on as the active segment holds; returns the position of the next. */
  write(entries: readonly Entry[], from: number, row: SegmentRow, durableIndex: LogIndex): number {
    const segment = row.active;
    const startOffset = segment.endOffset;
    let offset = startOffset;
    let to = from;
    for (; to < entries.length; to++) {
      const record = this.#records[to] as Uint8Array;
      const keptBytes = isControl(entries[to] as Entry) ? 0 : reservedBytesOf(segment.sizeBytes);
      if (offset + paddedBytes(record) > segment.sizeBytes - keptBytes) break;
      markDurable(record, durableIndex, segment.seed, offset);
      offset += paddedBytes(record);
    }
    if (to === from + 1) segment.append(this.#records[from] as Uint8Array, segment.endOffset);
    else this.#writeTogether(segment, from, to);
    for (let i = from; i < to; i++) {
      segment.push(this.sizeBytesAt(i));
      const entry = entries[i] as Entry;
      row.note(entry, entry.membership);
    }
    row.noteTouched(segment.endOffset - startOffset);
    return to;
  }

  /** The append is over. */
  clear(): void {
    this.#records.length = 0;
  }

  /** Writes the records `[from, to)` in as few calls as fit the scratch buffer. */
  #writeTogether(segment: Segment, from: number, to: number): void {
    let offset = segment.endOffset;
    let filled = 0;
    for (let i = from; i < to; i++) {
      const record = this.#records[i] as Uint8Array;
      const sizeBytes = paddedBytes(record);
      if (filled + sizeBytes > scratch.length && filled > 0) {
        segment.append(scratch.subarray(0, filled), offset);
        offset += filled;
        filled = 0;
      }
      if (sizeBytes > scratch.length) {
        segment.append(record, offset);
        offset += sizeBytes;
      } else {
        scratch.set(record, filled);
        scratch.fill(0, filled + record.length, filled + sizeBytes);
        filled += sizeBytes;
      }
    }
    if (filled > 0) segment.append(scratch.subarray(0, filled), offset);
  }
}

/** The bytes that a record takes in a segment. */
export function paddedBytes(record: Uint8Array): number {
  return (record.length + 7) & ~7;
}
