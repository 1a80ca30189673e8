// The format of a backup file, by its first bytes.

import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";

/** `tar` is the backup of several shards as one file; see shard-bundle.ts. */
export type BackupFormat = "snapshot" | "rdb" | "tar";

/** Null for any other file. Throws DiskError. */
export function backupFormatOf(path: string): BackupFormat | null {
  const file = new ReadOnlyDisk().open(path);
  const start = Buffer.alloc(512);
  try {
    file.read(start, 0);
  } finally {
    file.close();
  }
  const text = start.toString("latin1");
  if (text.startsWith("vlotsnap")) return "snapshot";
  if (/^(REDIS|VALKEY)/.test(text)) return "rdb";
  return text.startsWith("ustar", 257) ? "tar" : null;
}
