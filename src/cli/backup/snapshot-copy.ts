// One snapshot of a running cluster, in a file that is complete, on disk and read back when this is done.

import type { DiskFile } from "../../storage/disk/disk.ts";
import { SystemDisk } from "../../storage/disk/system-disk.ts";
import { StorageError } from "../../storage/errors.ts";
import { downloadSnapshot, type LentSnapshot, type SnapshotDownload } from "./snapshot-download.ts";
import { verifiedSize } from "./snapshot-files.ts";

export interface SnapshotSource extends Pick<SnapshotDownload, "address" | "login" | "format"> {
  readonly progress: SnapshotDownload["progress"];
}

/** Writes the file at `path`; removes it again when that fails. */
export async function copySnapshot(source: SnapshotSource, path: string): Promise<LentSnapshot> {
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
    const checksum = source.format === "rdb" ? checksumOf(file) : verifiedSize(path).checksum;
    if (checksum !== snapshot.checksum) throw notAsSent(path);
    return snapshot;
  } catch (error) {
    disk.remove(path);
    throw error;
  } finally {
    file.close();
  }
}

function checksumOf(file: DiskFile): number {
  const buffer = new Uint8Array(1024 * 1024);
  let checksum = 0;
  for (let offset = 0; offset < file.sizeBytes; offset += buffer.length)
    checksum = Bun.hash.crc32(buffer.subarray(0, file.read(buffer, offset)), checksum);
  return checksum;
}

function notAsSent(path: string): StorageError {
  return new StorageError(
    "SNAPSHOT_DAMAGED",
    path,
    `${path} does not match the snapshot that was sent: run the command again`,
  );
}
