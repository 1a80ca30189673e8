// Makes a backup available as local files, wherever it is: on standard input, in an object store, or in a tar archive of shards.

import { mkdirSync, rmSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { usageError } from "../../config/config-error.ts";
import { asyncFs } from "../../object-store/async-fs.ts";
import { StoreDeniedError } from "../../object-store/bulk-store.ts";
import { isStoreUrl, openStore, type StoreOptions } from "../../object-store/open-store.ts";
import type { Progress } from "../progress.ts";
import { backupFormatOf } from "./backup-format.ts";
import { backupObject } from "./backup-url.ts";
import { unpackBundle } from "./shard-bundle.ts";
import { DownloadError } from "./snapshot-download.ts";

export interface FetchOptions extends StoreOptions {
  readonly progress: Progress;
}

/**
 * The local path of the backup at `source`: a snapshot, an RDB file, or a folder with a snapshot of each shard. Null if `source` is
 * a URL that holds no backup. `source` is `-`, a URL, or a local path, which is returned unchanged but absolute unless it is a tar
 * archive. What has to be downloaded or unpacked goes into `folder`, which must exist; the caller removes it.
 * Throws ConfigError, StoreError, DownloadError, StorageError or DiskError.
 */
export async function fetchBackup(
  source: string,
  folder: string,
  options: FetchOptions,
): Promise<string | null> {
  const isLocal = source !== "-" && !isStoreUrl(source);
  const copy = join(folder, "backup");
  try {
    if (source === "-") await readStandardInput(copy, options.progress);
    else if (!isLocal && !(await download(source, copy, options))) return null;
  } finally {
    options.progress.clear();
  }
  const path = isLocal ? resolve(source) : copy;
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true || backupFormatOf(path) !== "tar")
    return path;
  const shards = join(folder, "shards");
  mkdirSync(shards, { mode: 0o700 });
  unpackBundle(path, shards, source === "-" ? "the backup on standard input" : source);
  rmSync(copy, { force: true });
  return shards;
}

async function readStandardInput(path: string, progress: Progress): Promise<void> {
  if (process.stdin.isTTY) throw usageError("standard input is a terminal: pipe a backup into this command");
  await using file = await asyncFs().open(path, "w", 0o600);
  let sizeBytes = 0;
  for await (const piece of Bun.stdin.stream()) {
    await file.appendFile(piece);
    sizeBytes += piece.length;
    progress.show(sizeBytes, null);
  }
  if (sizeBytes === 0) throw new DownloadError("standard input is empty: there is no backup");
}

/** Downloads an object as a file, or the copy of a backup folder (1.vlot, 2.vlot and so on) as a folder. False if there is neither. */
async function download(url: string, path: string, options: FetchOptions): Promise<boolean> {
  const show = (doneBytes: number, totalBytes: number): void => options.progress.show(doneBytes, totalBytes);
  const object = backupObject(url, options);
  const inside = openStore(url, options);
  const sizeBytes = await object?.store.sizeOf(object.key).catch(async (error: unknown) => {
    // A policy for an archive may allow `prefix/*` and deny the object `prefix`.
    if (!(error instanceof StoreDeniedError)) throw error;
    const [probe] = await Promise.allSettled([inside.sizeOf("1.vlot")]);
    if (probe.status === "rejected") throw error;
    return null;
  });
  if (object !== null && typeof sizeBytes === "number") return object.store.getFile(object.key, path, show);
  if ((await inside.sizeOf("1.vlot")) === null) return false;
  mkdirSync(path, { mode: 0o700 });
  for (let shard = 1; await inside.getFile(`${shard}.vlot`, join(path, `${shard}.vlot`), show); shard++);
  return true;
}
