// Reads committed entries out of a log whose node is at work in another process. What is committed and durable does not
// change any more, so the two need not know of each other; what lies behind is not looked at, for it may be half written.

import { completed } from "../../base/slices.ts";
import { assert } from "../../base/assert.ts";
import type { Entry, LogIndex } from "../../raft/types.ts";
import type { Disk } from "../disk/disk.ts";
import { LogDamagedError, logMissing } from "../errors.ts";
import type { Owner } from "../owner.ts";
import {
  bodyBytesAt,
  type ChainPoint,
  chainPointAt,
  entryAt,
  indexAt,
  linkProblem,
  recordHeaderBytes,
  type RecordProblem,
  recordProblem,
  recordSizeBytes,
} from "./record.ts";
import { openSegment, segmentFilesIn } from "./segment-files.ts";
import { type Segment, segmentHeaderBytes } from "./segment.ts";

export interface StoredEntriesOptions {
  readonly disk: Disk;
  /** The log's. */
  readonly directory: string;
  readonly owner: Owner;
  /** What the first entry follows. */
  readonly after: ChainPoint;
  /** The last entry, which is durable and committed. Infinity reads to the end, where a half-written entry counts as damaged. */
  readonly toIndex: LogIndex;
}

/** An entry, and how the next one has to follow it. */
export interface StoredEntry {
  readonly entry: Entry;
  readonly point: ChainPoint;
}

/**
 * The entries `(after.index, toIndex]`, verified, in order; each is valid until the next is asked for. Throws StorageError
 * when one is missing or damaged, DiskError when the disk refuses.
 */
export function* storedEntries(options: StoredEntriesOptions): Generator<StoredEntry, void, undefined> {
  const { disk, directory, owner, toIndex } = options;
  const files = segmentFilesIn(disk, directory, null).kept;
  let previous = options.after;
  for (let at = 0; at < files.length && previous.index < toIndex; at++) {
    const file = files[at];
    assert(file !== undefined, "a segment at each place");
    const isCovered = (files[at + 1]?.firstIndex ?? Infinity) <= previous.index + 1;
    if (isCovered) continue;
    const segment = completed(openSegment(disk, file, owner));
    try {
      for (const stored of entriesIn(segment, previous, toIndex)) {
        yield stored;
        previous = stored.point;
      }
    } finally {
      segment.file.close();
    }
  }
  if (previous.index < (toIndex === Infinity ? 1 : toIndex)) throw logMissing(directory);
}

/** The entries of one segment that follow `after`, up to `toIndex`. */
function* entriesIn(
  segment: Segment,
  after: ChainPoint,
  toIndex: LogIndex,
): Generator<StoredEntry, void, undefined> {
  const { bytes, view, sizeBytes } = segment;
  let previous = segment.before;
  let offset = segmentHeaderBytes;
  if (previous.index === after.index && previous.crc !== after.crc) throw damaged(segment, offset, after);
  while (previous.index < toIndex && offset + recordHeaderBytes <= sizeBytes) {
    // A record of zeros: the segment ends before its file does.
    if (indexAt(view, offset) === 0) return;
    const problem = recordProblem(bytes, view, offset) ?? linkProblem(view, offset, previous);
    if (problem !== null) throw damaged(segment, offset, previous, problem);
    previous = chainPointAt(view, offset);
    if (previous.index === after.index && previous.crc !== after.crc) throw damaged(segment, offset, after);
    if (previous.index > after.index) yield { entry: entryAt(bytes, view, offset), point: previous };
    offset += recordSizeBytes(bodyBytesAt(view, offset));
  }
}

function damaged(
  { path }: Segment,
  offset: number,
  previous: ChainPoint,
  problem: RecordProblem = "does not follow the record before it",
): LogDamagedError {
  return new LogDamagedError(
    { path, offset, index: previous.index + 1 },
    `differs from what was written (${problem})`,
  );
}
