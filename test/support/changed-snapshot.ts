// Changes bytes of a snapshot and repairs its checksums, as if a bug had written it.

import { SnapshotReader, SnapshotWriter } from "../../src/storage/snapshots/snapshot-file.ts";

/** Replaces the first `before` with `after`, a text of the same length. Returns the size and checksum of the file. */
export function changeSnapshot(disk, path, before, after) {
  const reader = new SnapshotReader(disk, path);
  const chunks = [];
  for (let chunk = reader.next(); chunk !== null; chunk = reader.next()) chunks.push(Buffer.from(chunk));
  reader.close();
  const found = chunks.find((chunk) => chunk.includes(before));
  found.write(after, found.indexOf(before));
  disk.remove(path);
  const writer = new SnapshotWriter(disk, path, reader.head);
  for (const chunk of chunks) writer.write(chunk);
  return writer.finish();
}
