// Opens the files of a checkpoint in the tier, and says what is wrong with them.

import { keyText } from "../../base/corrupt-value.ts";
import type { DatabaseKey } from "../../keyspace/keyspace.ts";
import type { Sliced } from "../../base/slices.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import { checkpointAdvice, StorageError } from "../../storage/errors.ts";
import { type ReadFile, type SnapshotHead, SnapshotReader } from "../../storage/snapshots/snapshot-file.ts";
import type { TierFiles } from "../../storage/tier/tier-files.ts";

const shownKeysMax = 100;

/** Reads a file from its start. Closing the reader leaves the file open. */
export function readerOf(file: ReadFile): SnapshotReader {
  const shared: ReadFile = {
    path: file.path,
    sizeBytes: file.sizeBytes,
    read: (into, offset) => file.read(into, offset),
    readInBackground: (into, offset, done) => file.readInBackground(into, offset, done),
    close: () => undefined,
  };
  return new SnapshotReader({ open: () => shared }, file.path, true);
}

/** As `TierFiles.restore`, for the checkpoint with that head. Throws StorageError or DiskError. */
export function* readManifest(
  store: TierFiles,
  manifest: number,
  { point }: SnapshotHead,
): Sliced<Uint32Array[]> {
  const path = store.directory.pathOf(manifest);
  let file: ReadFile;
  try {
    file = store.directory.open(manifest);
  } catch (error) {
    throw error instanceof DiskError && !error.leavesOpen
      ? lostFile(path, `cannot be opened (${error.code})`)
      : error;
  }
  const reader = readerOf(file);
  const { head } = reader;
  if (head.kind !== "manifest" || head.point.index !== point.index || head.point.crc !== point.crc)
    throw lostFile(path, "is not its manifest");
  return yield* store.restore(reader);
}

/** Throws StorageError if a segment that the manifest names is missing. One that is too short only has corrupt pages. */
export function checkSegmentFiles({ directory, segments }: TierFiles): void {
  for (const { file, number, path, sizeBytes } of segments.all) {
    if (file === null) throw lostFile(path, "cannot be opened");
    if (file.sizeBytes < sizeBytes) directory.suspect(number);
  }
}

function lostFile(path: string, finding: string): StorageError {
  const text = `the checkpoint needs ${path}, which ${finding}; vlot check names the keys that this concerns. ${checkpointAdvice}`;
  return new StorageError("SNAPSHOT_DAMAGED", path, text);
}

/** Keys as a message lists them. */
export function keysText(keys: readonly DatabaseKey[]): string {
  const more = keys.length > shownKeysMax ? `, and ${keys.length - shownKeysMax} more` : "";
  return keys.slice(0, shownKeysMax).map(keyText).join(", ") + more;
}
