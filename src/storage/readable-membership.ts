// Who else belongs to the cluster, read out of files that cannot be used: the newest membership among all records of the log
// that check out by themselves, before the damage and after it, and at the head of the snapshots. Good enough to know whom to
// ask, and for nothing else: it proves nothing about what was committed, or about what lies between.

import { orNull } from "../base/or-null.ts";
import type { LogIndex, MembershipRecord } from "../raft/types.ts";
import { type Disk, DiskError, type DiskFile } from "./disk/disk.ts";
import { StorageError } from "./errors.ts";
import {
  bodyBytesAt,
  durableIndexAt,
  entryAt,
  kindAt,
  recordFormatVersion,
  recordHeaderBytes,
  recordProblem,
  recordSizeBytes,
} from "./log/record.ts";
import { firstIndexOfName, segmentHeaderBytes, segmentSizeBytesMax } from "./log/segment.ts";
import { SnapshotReader } from "./snapshots/snapshot-file.ts";
import { unfinishedEnd } from "./snapshots/snapshot-store.ts";

/** Null when no membership can be read. Throws DiskError if the files cannot be listed. */
export function readableMembership(
  disk: Disk,
  logDirectory: string,
  snapshotDirectory: string,
): MembershipRecord | null {
  const logged = loggedMembership(disk, logDirectory);
  const covered = coveredMembership(disk, snapshotDirectory);
  return covered !== null && covered.index >= (logged?.index ?? 0) ? covered : logged;
}

/** That of the newest snapshot whose head can be read. */
function coveredMembership(disk: Disk, directory: string): MembershipRecord | null {
  const names = disk.list(directory).filter((name) => !name.endsWith(unfinishedEnd));
  for (const name of names.reverse()) {
    const reader = unlessUnreadable(() => new SnapshotReader(disk, `${directory}/${name}`, true));
    reader?.close();
    if (reader !== null) return reader.head.membership;
  }
  return null;
}

/** Reads the files from the newest back. */
function loggedMembership(disk: Disk, logDirectory: string): MembershipRecord | null {
  const names = disk.list(logDirectory).filter((name) => firstIndexOfName(name) !== null);
  for (const name of names.reverse()) {
    const found = newestMembership(readWhatCanBe(disk, `${logDirectory}/${name}`));
    if (found !== null) return found;
  }
  return null;
}

function newestMembership(bytes: Uint8Array): MembershipRecord | null {
  if (bytes.length < segmentHeaderBytes) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const seed = view.getUint32(segmentHeaderBytes - 4, true);
  let newest: MembershipRecord | null = null;
  let newestIndex: LogIndex = 0;
  // Records follow each other; behind a bad one the next may begin anywhere, also inside what a client has written.
  let inStep = true;
  for (let offset = segmentHeaderBytes; offset + recordHeaderBytes <= bytes.length;) {
    const isRecord: boolean =
      view.getUint8(offset + 16) === recordFormatVersion &&
      (inStep || durableIndexAt(view, offset, seed) >= 0) &&
      recordProblem(bytes, view, offset) === null;
    inStep = isRecord;
    if (!isRecord) {
      offset += 8;
      continue;
    }
    const entry = kindAt(view, offset) === "membership" ? entryAt(bytes, view, offset) : null;
    if (entry !== null && entry.membership !== null && entry.index > newestIndex) {
      newest = { index: entry.index, membership: entry.membership };
      newestIndex = entry.index;
    }
    offset += recordSizeBytes(bodyBytesAt(view, offset));
  }
  return newest;
}

const pieceBytes = 4096;

/** The file's bytes, zeros where it cannot be read; empty when it cannot be opened. */
function readWhatCanBe(disk: Disk, path: string): Uint8Array {
  const file = unlessUnreadable(() => disk.open(path));
  if (file === null) return new Uint8Array();
  try {
    // Somebody may have made it any size.
    const bytes = new Uint8Array(Math.min(file.sizeBytes, segmentSizeBytesMax));
    const count = unlessUnreadable(() => file.read(bytes, 0));
    if (count !== null) return bytes.subarray(0, count);
    readInPieces(file, bytes);
    return bytes;
  } finally {
    file.close();
  }
}

function readInPieces(file: DiskFile, bytes: Uint8Array): void {
  for (let offset = 0; offset < bytes.length; offset += pieceBytes) {
    const piece = bytes.subarray(offset, offset + pieceBytes);
    if (unlessUnreadable(() => file.read(piece, offset)) === null) piece.fill(0);
  }
}

function unlessUnreadable<Result>(action: () => Result): Result | null {
  return orNull(action, DiskError, StorageError);
}
