// One snapshot of a running cluster, in a file that is complete, on disk and read back when this is done.

import type { DiskFile } from "../../storage/disk/disk.ts";
import { SystemDisk } from "../../storage/disk/system-disk.ts";
import { StorageError } from "../../storage/errors.ts";
import { filePieces } from "./shard-bundle.ts";
import { downloadSnapshot, type LentSnapshot, type SnapshotDownload } from "./snapshot-download.ts";
import { lostKeysOfFile, verifiedSize } from "./snapshot-files.ts";
import type { DatabaseKey } from "../../keyspace/keyspace.ts";

export interface SnapshotSource extends Pick<SnapshotDownload, "address" | "login" | "format"> {
  readonly progress: SnapshotDownload["progress"];
}

/** What was copied. */
export interface CopiedSnapshot extends LentSnapshot {
  /** The keys whose values are corrupt. */
  readonly leftOut: readonly DatabaseKey[];
}

/** Writes the file at `path`; removes it again when that fails. */
export async function copySnapshot(source: SnapshotSource, path: string): Promise<CopiedSnapshot> {
  const disk = new SystemDisk();
  let file: DiskFile = disk.create(path, 0);
  try {
    const snapshot = await downloadSnapshot({
      ...source,
      begin: () => {
        file.close();
        file = disk.create(path, 0);
      },
      receive: (bytes) => file.write(bytes, file.sizeBytes),
    });
    file.sync();
    const checksum =
      source.format === "rdb"
        ? filePieces(path).reduce((crc, piece) => Bun.hash.crc32(piece, crc), 0)
        : verifiedSize(path).checksum;
    if (checksum !== snapshot.checksum) throw notAsSent(path);
    return { ...snapshot, leftOut: snapshot.mayLackValues === true ? lostKeysOfFile(path) : [] };
  } catch (error) {
    disk.remove(path);
    throw error;
  } finally {
    file.close();
  }
}

function notAsSent(path: string): StorageError {
  return new StorageError(
    "SNAPSHOT_DAMAGED",
    path,
    `${path} does not match the snapshot that was sent: run the command again`,
  );
}
