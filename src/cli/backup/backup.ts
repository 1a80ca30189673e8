// `vlot backup`: all data of a running cluster, as they are at one moment, in a file. The file is complete or not there:
//
//   <file>.partial ──all received──► synced ──► read back ──► renamed to <file>

import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { Environment } from "../../base/environment.ts";
import { usageError } from "../../config/config-error.ts";
import { isStoreUrl } from "../../object-store/open-store.ts";
import { SystemDisk } from "../../storage/disk/system-disk.ts";
import { connectionFlags, connectionUsage, nodeTarget } from "../connection-flags.ts";
import { withFailuresTold } from "../failures.ts";
import { printUsage, subcommandFlags } from "../flags.ts";
import { megabytes, Progress } from "../progress.ts";
import { endpointUsage, storeOptionsOf } from "./backup-url.ts";
import { backupToStandardOutput, backupToUrl } from "./send-backup.ts";
import { backupShards, shardNodes } from "./shard-backups.ts";
import { type CopiedSnapshot, copySnapshot, type SnapshotSource } from "./snapshot-copy.ts";
import { DownloadError } from "./snapshot-download.ts";
import { counted } from "../terminal.ts";
import { reportLeftOut } from "./left-out-keys.ts";

const usage = `Usage: vlot backup NODE FILE|URL|- [--rdb] [--quiet]

Writes a snapshot of a running cluster to FILE. The snapshot includes every write acknowledged before the backup began, and
does not block clients. Give any node: vlot finds the leader, and resumes if the connection breaks. For a sharded cluster,
FILE is a directory with one snapshot per shard, and cross-shard writes wait for a moment while the snapshots begin.
Keys whose values are corrupt are left out. Each gets a line on standard error that begins with "left out:", also with --quiet.

With - the backup goes to standard output. With s3://bucket/name or file:///path it becomes one object, and never replaces an
existing one. In both cases it is first written under TMPDIR, and the snapshots of several shards are sent as one tar archive.

  --rdb        write an RDB file that Redis can load, instead of a vlot snapshot
  --quiet      print errors only
${endpointUsage}

${connectionUsage}`;

const partialEnd = ".partial";

/** Makes the backup; the exit status is one of the table in docs/reference/cli.md#exit-statuses. */
export async function backup(args: readonly string[], env: Environment): Promise<number> {
  const { words, flags } = subcommandFlags(
    "backup",
    args,
    ["rdb", "quiet", "archive-endpoint", ...connectionFlags, "help"],
    2,
  );
  if (flags.has("help")) return printUsage(usage);
  const [node, file] = words;
  if (node === undefined || file === undefined) throw usageError("vlot backup takes host:port and a file");
  const source = {
    ...nodeTarget(node, flags, env),
    format: flags.has("rdb") ? "rdb" : "snapshot",
  } as const;
  return withFailuresTold("backup", async () => {
    const progress = new Progress(flags.has("quiet"));
    const write = (path: string): Promise<string> => writeBackup(source, path, progress);
    let outcome: string;
    if (file === "-") outcome = await backupToStandardOutput(write);
    else if (isStoreUrl(file)) outcome = await backupToUrl(write, file, storeOptionsOf(flags, env), progress);
    else outcome = await write(file);
    if (flags.has("quiet")) return 0;
    if (file === "-") process.stderr.write(`standard output: ${outcome}\n`);
    else console.log(`${file}: ${outcome}`);
    return 0;
  });
}

/** Writes one file, or for several shards a folder with a snapshot of each. Returns a description of the backup. */
async function writeBackup(
  source: Omit<SnapshotSource, "progress">,
  file: string,
  progress: Progress,
): Promise<string> {
  const path = resolve(file);
  const { address, login, format } = source;
  if (!existsSync(dirname(path))) throw new DownloadError(`the directory ${dirname(path)} does not exist`);
  const nodes = await shardNodes(address, login);
  if (nodes.length > 0 && format === "rdb")
    throw new DownloadError(
      "an RDB file holds only one shard: back up without --rdb, restore into a single shard, then back up that cluster with --rdb",
    );
  if (nodes.length > 0 && existsSync(path)) throw new DownloadError(`${file} already exists`);
  try {
    if (nodes.length > 0) {
      const snapshots = await backupShards({ nodes, login, folder: path, progress });
      const bytes = snapshots.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
      return `all data of ${nodes.length} shards${leftOutText(snapshots, progress)}, ${megabytes(bytes)}`;
    }
    const partial = `${path}${partialEnd}`;
    const show = (received: number, total: number): void => progress.show(received, total);
    const snapshot = await copySnapshot({ ...source, progress: show }, partial);
    const disk = new SystemDisk();
    disk.rename(partial, path);
    disk.syncDirectory(dirname(path));
    return `all data up to index ${snapshot.index}${leftOutText([snapshot], progress)}, ${megabytes(snapshot.sizeBytes)}`;
  } finally {
    progress.clear();
  }
}

/** Reports the keys that the snapshots lack, and returns the words for them in the description. */
function leftOutText(snapshots: readonly CopiedSnapshot[], progress: Progress): string {
  const keys = snapshots.flatMap(({ leftOut }) => leftOut);
  progress.clear();
  reportLeftOut(keys);
  return keys.length === 0 ? "" : ` except ${counted(keys.length, "corrupt key", "corrupt keys")}`;
}
