// The past of one shard, as snapshots and log entries, wherever they are stored: in an archive or in a stopped node's directory.

import { ArchiveError } from "../../archive/archive-error.ts";
import type { Catalog } from "../../archive/catalog.ts";
import { type ArchivedEntry, checkLink } from "../../archive/log-objects.ts";
import type { IndexRange, LogObject, SnapshotObject } from "../../archive/object-names.ts";
import type { Task } from "../../base/task.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import { checksumOf } from "../../storage/log/record.ts";

/** Where to store a downloaded snapshot, and the callback for progress. */
export interface SnapshotDestination {
  readonly disk: Disk;
  readonly path: string;
  readonly passed: (sizeBytes: number) => void;
}

/** Methods throw ArchiveError, and the errors of the store or the disk. */
export interface History {
  readonly shardId: string;
  /** For messages. */
  readonly where: string;
  readonly catalog: Catalog;
  /** Renews `catalog`: a running leader merges and removes objects. */
  relist(): Task<void>;
  /** The path of a file with the snapshot; null for the empty state before the first entry. */
  snapshotFile(snapshot: SnapshotObject, destination: SnapshotDestination): Task<string | null>;
  /** Null if the object no longer exists. `next` will be asked for after it. */
  entries(log: LogObject, next: readonly LogObject[]): Task<readonly ArchivedEntry[] | null>;
  /** For messages. */
  nameOf(log: LogObject): string;
}

/** Where to read on: after the entry at `index`, whose record has the checksum `crc` if that is known. */
export interface ReadPosition {
  readonly index: LogIndex;
  readonly crc: number | null;
}

/** Objects that are downloaded while one is being read. */
export const prefetchCount = 3;
const relistsMax = 3;

/**
 * Calls `visit` with each entry after `from`, in order, until it returns false or the next entry is not in the history. Returns
 * whether `visit` ended it.
 */
export function* forEachEntry(
  history: History,
  from: ReadPosition,
  visit: (entry: ArchivedEntry) => boolean,
): Task<boolean> {
  let { index, crc } = from;
  for (let relists = 0; ;) {
    const { catalog } = history;
    const at = catalog.positionAfter(index);
    const log = catalog.logs[at];
    if (log === undefined || log.first > index + 1) return false;
    const entries = yield* history.entries(log, catalog.logs.slice(at + 1, at + 1 + prefetchCount));
    if (entries === null) {
      if (++relists > relistsMax)
        throw new ArchiveError("MISSING", `${history.nameOf(log)} is listed, but cannot be read`);
      yield* history.relist();
      continue;
    }
    relists = 0;
    const wanted = entries.slice(index + 1 - log.first);
    if (crc !== null) checkLink(wanted[0]!, { index, crc }, history.nameOf(log));
    for (const entry of wanted) if (!visit(entry)) return true;
    index = log.last;
    crc = checksumOf(wanted.at(-1)!.record);
  }
}

/** Whether the entries of `hole` should be in the history: they are not a recorded gap, and later log entries exist. */
export function isMissing({ catalog }: History, hole: IndexRange): boolean {
  return !catalog.isRecordedGap(hole.first) && catalog.positionAfter(hole.last) < catalog.logs.length;
}

/** Names the object that should contain the entries of `hole`. */
export function missingError({ where }: History, { first, last }: IndexRange): ArchiveError {
  return new ArchiveError(
    "MISSING",
    `the log object with entries ${first} to ${last} is missing from ${where}`,
  );
}
