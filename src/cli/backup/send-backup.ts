// Sends a backup to standard output or to an object store. The backup is first written to a temporary folder and verified, because its
// download starts over when a leader dies, and what has been sent cannot be taken back.

import { statSync } from "node:fs";
import { join } from "node:path";
import { usageError } from "../../config/config-error.ts";
import type { StoreOptions } from "../../object-store/open-store.ts";
import type { Progress } from "../progress.ts";
import { backupObject } from "./backup-url.ts";
import { withScratchFolder } from "./scratch-folder.ts";
import { shardFiles } from "./shard-backups.ts";
import { bundlePieces, filePieces, writePieces } from "./shard-bundle.ts";
import { DownloadError } from "./snapshot-download.ts";

/** Writes a backup to a local file or folder, and returns its description. */
export type BackupWriter = (path: string) => Promise<string>;

/** Returns the description of the backup. Throws ConfigError if standard output is a terminal. */
export function backupToStandardOutput(write: BackupWriter): Promise<string> {
  if (process.stdout.isTTY)
    throw usageError("standard output is a terminal: redirect the backup to a file or a pipe");
  return withScratchFolder(async (folder) => {
    const path = join(folder, "backup");
    const description = await write(path);
    for (const piece of statSync(path).isDirectory() ? bundleOf(path) : filePieces(path))
      await new Promise<void>((resolve, reject) => {
        process.stdout.write(piece, (error) => (error instanceof Error ? reject(error) : resolve()));
      });
    return description;
  });
}

/** Creates one object, and never replaces one. Returns the description of the backup. Throws ConfigError, StoreError or DownloadError. */
export async function backupToUrl(
  write: BackupWriter,
  url: string,
  options: StoreOptions,
  progress: Progress,
): Promise<string> {
  const object = backupObject(url, options);
  if (object === null)
    throw usageError(
      `the URL must end with the name of the backup, such as ${url.replace(/\/?$/, "/")}monday.vlot`,
    );
  const { store, key } = object;
  const exists = new DownloadError(`${url} already exists: choose another name`);
  // This finds wrong credentials too, before the cluster has done any work.
  if ((await store.sizeOf(key)) !== null) throw exists;
  return withScratchFolder(async (folder) => {
    const path = join(folder, "backup");
    const description = await write(path);
    const file = statSync(path).isDirectory() ? `${path}.tar` : path;
    if (file !== path) writePieces(file, bundleOf(path));
    try {
      if (!(await store.putFile(key, file, (done, total) => progress.show(done, total)))) throw exists;
    } finally {
      progress.clear();
    }
    return description;
  });
}

function bundleOf(folder: string): Iterable<Uint8Array> {
  return bundlePieces(shardFiles(folder).toSorted());
}
