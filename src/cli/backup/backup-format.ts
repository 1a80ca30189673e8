// The format of a backup file, by its first bytes.

import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";

/** `tar` is the backup of several shards as one file; see shard-bundle.ts. `gzip` is recognized, but not read. */
export type BackupFormat = "snapshot" | "rdb" | "tar" | "gzip";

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
  if (text.startsWith("\x1f\x8b")) return "gzip";
  return text.startsWith("ustar", 257) ? "tar" : null;
}

/** The message for a file that `backupFormatOf` calls `gzip`. */
export function gzipText(name: string): string {
  return `${name} is compressed with gzip: unpack it first, for example with gunzip`;
}
