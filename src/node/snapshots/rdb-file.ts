// Writes a keyspace into a file on disk that Redis loads.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { writeRdb } from "../../rdb/rdb-writer.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import type { SnapshotSize } from "../../storage/snapshots/snapshot-file.ts";

/**
 * Writes the RDB file at `path`, whole and durable at the end but for its name. Pauses after each chunk; the keyspace must not
 * change meanwhile. Throws DiskError.
 */
export function* writeRdbFile(
  disk: Disk,
  path: string,
  keyspace: Keyspace,
): Generator<void, SnapshotSize, undefined> {
  const file = disk.create(path, 0);
  let sizeBytes = 0;
  let checksum = 0;
  const origin = { nowMs: keyspace.clockMs, usedMemoryBytes: process.memoryUsage.rss() };
  const chunks = writeRdb(keyspace, origin);
  // A Redis replica needs the expired keys that are still stored: a cross-shard transaction may yet use one. Their DEL follows.
  const atMs = keyspace.replicationStream === null ? keyspace.clockMs : 0;
  for (;;) {
    const { done, value: chunk } = keyspace.atTime(atMs, () => chunks.next());
    if (done === true) break;
    file.write(chunk, sizeBytes);
    sizeBytes += chunk.length;
    checksum = Bun.hash.crc32(chunk, checksum);
    yield;
  }
  file.sync();
  file.close();
  return { sizeBytes, checksum };
}
