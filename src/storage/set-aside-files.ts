// Reads and deletes the files of a folder that has been set aside (set-aside.ts). They can be large, so that is done in small steps.

import { orNull } from "../base/or-null.ts";
import type { Sliced } from "../base/slices.ts";
import type { LogIndex, NodeId, Term } from "../raft/types.ts";
import { hardStatePath, snapshotsPath } from "./data-directory.ts";
import { type Disk, DiskError, type DiskFile } from "./disk/disk.ts";
import { RemovedFiles } from "./disk/removed-files.ts";
import { StorageError } from "./errors.ts";
import {
  bodyBytesAt,
  type ChainPoint,
  chainPointAt,
  chainStart,
  indexAt,
  previousCrcAt,
  recordHeaderBytes,
  recordSizeBytes,
} from "./log/record.ts";
import { firstIndexOfName, readSegmentHeader, segmentHeaderBytes } from "./log/segment.ts";
import { readHardState } from "./notes/hard-state.ts";
import { readIdentity } from "./notes/identity.ts";
import { type TermStarts, TermsFile } from "./notes/terms-note.ts";
import type { Owner } from "./owner.ts";
import { discardedName } from "./set-aside.ts";
import { SnapshotReader } from "./snapshots/snapshot-file.ts";
import { installingName, snapshotIndexOfName, snapshotName } from "./snapshots/snapshot-store.ts";

/** The last entry that a former node knew to be committed. Its checksum covers all entries before it. */
export interface FormerHistory {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly index: LogIndex;
  readonly term: Term;
  readonly crc: number;
  /** The last ones may be missing. */
  readonly terms: TermStarts;
}

const readBytes = 256 * 1024;
/** A node's folder has files, and folders of files. */
const depthMax = 3;

/** Null if the files do not tell, because they are corrupt or missing. Reads at most one segment of the log. */
export function* readFormerHistory(disk: Disk, folder: string): Sliced<FormerHistory | null> {
  try {
    const identity = readIdentity(disk, folder);
    const { securedIndex } = readHardState(disk, hardStatePath(folder), identity);
    const snapshots = disk.list(snapshotsPath(folder));
    if (snapshots.includes(installingName)) return null;
    const coveredIndex = Math.max(0, ...snapshots.map((name) => snapshotIndexOfName(name) ?? 0));
    const index = Math.max(securedIndex, coveredIndex);
    const point =
      (index === coveredIndex ? snapshotPoint(disk, folder, index) : null) ??
      (yield* loggedPoint(disk, `${folder}/log`, identity, index));
    const { clusterId, nodeId } = identity;
    const terms = new TermsFile(disk, folder).read();
    return point === null ? null : { clusterId, nodeId, index, term: point.term, crc: point.crc, terms };
  } catch (error) {
    if (error instanceof DiskError || error instanceof StorageError) return null;
    throw error;
  }
}

function snapshotPoint(disk: Disk, folder: string, index: LogIndex): ChainPoint | null {
  if (index === 0) return chainStart;
  const path = `${snapshotsPath(folder)}/${snapshotName(index)}`;
  const reader = orNull(() => new SnapshotReader(disk, path, true), DiskError, StorageError);
  reader?.close();
  return reader?.head.point ?? null;
}

function* loggedPoint(
  disk: Disk,
  directory: string,
  owner: Owner,
  index: LogIndex,
): Sliced<ChainPoint | null> {
  const name = disk.list(directory).findLast((each) => (firstIndexOfName(each) ?? Infinity) <= index + 1);
  if (name === undefined) return null;
  const file = disk.open(`${directory}/${name}`);
  try {
    const header = new Uint8Array(segmentHeaderBytes);
    file.read(header, 0);
    return yield* pointAfter(file, readSegmentHeader(header, file, owner).before, index);
  } finally {
    file.close();
  }
}

/** Follows the chain of record headers, which begins at `first`, to `index`. Corrupt bodies do not matter. */
function* pointAfter(file: DiskFile, first: ChainPoint, index: LogIndex): Sliced<ChainPoint | null> {
  const bytes = new Uint8Array(readBytes);
  const view = new DataView(bytes.buffer);
  let point = first;
  for (let start = segmentHeaderBytes; point.index < index; yield) {
    const count = start < file.sizeBytes ? file.read(bytes, start) : 0;
    if (count < recordHeaderBytes) return null;
    let offset = 0;
    while (point.index < index && offset + recordHeaderBytes <= count) {
      if (indexAt(view, offset) !== point.index + 1 || previousCrcAt(view, offset) !== point.crc) return null;
      point = chainPointAt(view, offset);
      offset += recordSizeBytes(bodyBytesAt(view, offset));
    }
    start += offset;
  }
  return point;
}

/** The space that the folder takes. */
export function* measureFolder(disk: Disk, folder: string): Sliced<number> {
  let sizeBytes = 0;
  for (const path of yield* filesIn(disk, folder)) sizeBytes += disk.allocatedBytes(path);
  return sizeBytes;
}

/** Deletes the folder `name` of the data directory. Its space is freed as in removed-files.ts. Throws DiskError. */
export function* deleteFolder(disk: Disk, directory: string, name: string): Sliced {
  const discarded = `${directory}/${discardedName}`;
  disk.remove(discarded);
  disk.rename(`${directory}/${name}`, discarded);
  disk.syncDirectory(directory);
  const removed = new RemovedFiles();
  try {
    for (const path of yield* filesIn(disk, discarded)) {
      const file = orNull(() => disk.open(path), DiskError);
      if (file !== null) removed.add(file);
      disk.remove(path);
      while (removed.step()) yield;
    }
  } finally {
    removed.close();
  }
  disk.remove(discarded);
}

/** A symbolic link counts as a file: its target may be in use. */
function* filesIn(disk: Disk, path: string, depth = 0): Sliced<readonly string[]> {
  const names =
    depth === depthMax || disk.isLink?.(path) === true ? null : orNull(() => disk.list(path), DiskError);
  if (names === null) return [path];
  yield;
  const files: string[] = [];
  for (const name of names) files.push(...(yield* filesIn(disk, `${path}/${name}`, depth + 1)));
  return files;
}
