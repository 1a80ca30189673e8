// What `vlot restore` reads: a backup, wherever it is, or a point in the history of an archive or of a stopped node.

import { statSync } from "node:fs";
import { ArchiveError } from "../../archive/archive-error.ts";
import { usageError } from "../../config/config-error.ts";
import { leaveOthers } from "../../shard-entries/shard-entries.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { DirectoryHistory, nodeDirectoriesIn } from "../archive/directory-history.ts";
import { historiesIn, selectionFlags } from "../archive/history-source.ts";
import type { NamedSource } from "../archive/named-source.ts";
import type { LostPart } from "../archive/open-transactions.ts";
import { PointInTime, targetFlags } from "../archive/point-in-time.ts";
import type { Target } from "../archive/restore-plan.ts";
import { importFile } from "../import/file-import.ts";
import type { Progress } from "../progress.ts";
import { printable } from "../terminal.ts";
import { type BackupFormat, backupFormatOf, gzipText } from "./backup-format.ts";
import { fetchBackup } from "./fetch-backup.ts";
import { shardFiles } from "./shard-backups.ts";
import { oneShardText, slotSources } from "./slot-sources.ts";
import { type ClusterData, mergedData } from "./merged-data.ts";
import { loadedSnapshot } from "./snapshot-files.ts";

export interface RestoredData extends ClusterData {
  /** The time of the data, if that is not the time of `point`; null if the source does not tell. */
  readonly asOfMs?: number | null;
}

/** Either method may be called, once. */
export interface RestoreSource {
  /** Local files: one, or one or more snapshots per shard. */
  files(): Promise<readonly string[]>;
  /** The data of all shards in up to `shardCount` keyspaces. Null, after an error message, if vlot does not support all of it. */
  data(shardCount: number): Promise<RestoredData | null>;
  /** After either: the parts of committed transactions that the source lacks; null if it cannot tell. */
  lostParts(): readonly LostPart[] | null;
}

export interface SourceOptions {
  /** Its `url` is the source as the user gave it. */
  readonly settings: NamedSource;
  readonly flags: ReadonlyMap<string, string>;
  readonly target: Target;
  /** A temporary folder. */
  readonly scratch: string;
  readonly progress: Progress;
}

/** Finds out what the source is, and downloads it if it is a backup. */
export async function openSource(options: SourceOptions): Promise<RestoreSource> {
  const { settings, flags, scratch, progress } = options;
  if (settings.installation !== undefined) return historySource(options);
  const path = await fetchBackup(settings.url, scratch, { ...settings, progress });
  const isDirectory = path !== null && statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  const shards = isDirectory && nodeDirectoriesIn(path).length === 0 ? shardFiles(path) : [];
  if (path === null || (isDirectory && shards.length === 0)) return historySource(options);
  const isRdb = !isDirectory && readableFormatOf(path, settings.url) === "rdb";
  const misplaced = [...targetFlags, ...selectionFlags].find((flag) => flags.has(flag));
  if (misplaced !== undefined) {
    const text = `--${misplaced} needs an archive or the directory of a stopped node; ${settings.url} is a backup of one moment`;
    throw usageError(text);
  }
  return {
    files: () => Promise.resolve(isDirectory ? shards : [path]),
    data: (shardCount) =>
      Promise.resolve(
        isDirectory
          ? mergedData(shards, progress, { shardCount })
          : (isRdb ? dataOfRdb : dataOfSnapshot)(path, progress),
      ),
    lostParts: () => null,
  };
}

/** Throws ArchiveError for a file that is no backup. `source` is the file as the user named it. */
function readableFormatOf(path: string, source: string): BackupFormat {
  const format = backupFormatOf(path);
  if (format !== null && format !== "gzip") return format;
  const name = source === "-" ? "standard input" : printable(source);
  const unknown = `${name} is not a backup: it does not begin like a snapshot, an RDB file or a tar archive`;
  throw new ArchiveError("CORRUPT", format === null ? unknown : gzipText(name));
}

async function historySource(options: SourceOptions): Promise<RestoreSource> {
  const { settings, flags, target, progress } = options;
  const histories = await historiesIn(settings, flags, target, "backup or archive");
  const isOneShard =
    flags.has("from-shard") || (histories.length === 1 && histories[0] instanceof DirectoryHistory);
  // The other shards keep what they have, so a successor gains nothing from an earlier state.
  const checked = flags.has("rejoin") ? "listed" : "whole";
  const mode = flags.has("allow-partial") ? "unchecked" : checked;
  const restore = new PointInTime({ ...options, histories, isOneShard, mode, isShare: flags.has("shard") });
  return {
    lostParts: () => (mode === "unchecked" ? null : restore.lostParts),
    files: () => restore.files(),
    data: async (shardCount) => {
      const result = await restore.read();
      if (!("keyspace" in result)) return mergedData(result, progress, { shardCount });
      makeStandalone(result.keyspace);
      return result;
    },
  };
}

function dataOfSnapshot(path: string, progress: Progress): RestoredData {
  const { keyspace, head } = loadedSnapshot(path, progress);
  progress.clear();
  makeStandalone(keyspace);
  return { keyspace, point: head.point };
}

/** Turns the data of one shard into those of an unsharded cluster. Prints a warning if the keys of other shards' slots are missing. */
function makeStandalone(keyspace: Keyspace): void {
  const missing = keyspace.shard === null ? null : slotSources([keyspace.shard]);
  if (typeof missing === "string") console.log(oneShardText(missing));
  leaveOthers(keyspace);
}

/** Reads an RDB file. Returns null, after an error message, if the file has data that vlot does not support. */
function dataOfRdb(path: string, progress: Progress): RestoredData | null {
  const { findings, leftOut, keyspace, point, asOfMs } = importFile(path, {
    progress,
    skipsCorruption: false,
  });
  for (const finding of findings) console.log(finding);
  if (leftOut === "") return { keyspace, point, asOfMs };
  console.error(`vlot restore: vlot does not support ${leftOut}. Nothing has been changed; see vlot import.`);
  return null;
}
