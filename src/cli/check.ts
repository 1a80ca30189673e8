// `vlot check`: what a data directory holds and whether a node could start on it, told without changing a byte. The exit
// status is the one with which the server would refuse to start, so that a script can decide by it.

import { statSync } from "node:fs";
import { resolve } from "node:path";
import type { Environment } from "../base/environment.ts";
import { foreignExitStatus, startExitStatus } from "../config/config-error.ts";
import { storedSnapshot } from "../node/snapshots/held-checkpoint.ts";
import { StateLoader } from "../state-machine/state-loader.ts";
import { isStoreUrl } from "../object-store/open-store.ts";
import { checkDirectory, type CheckReport } from "../storage/check/check-directory.ts";
import { verifyChecksums } from "../storage/check/check-snapshots.ts";
import { nodeName } from "../storage/data-directory.ts";
import { DiskError } from "../storage/disk/disk.ts";
import { explainedMessage } from "../storage/disk/explanation.ts";
import { permissionProblemIn } from "../storage/disk/permissions.ts";
import { StorageError } from "../storage/errors.ts";
import { ReadOnlyDisk } from "../storage/disk/read-only-disk.ts";
import { shardFolder, shardNumbersAmong } from "../storage/shard-folders.ts";
import type { SnapshotReader } from "../storage/snapshots/snapshot-file.ts";
import { endpointUsage, storeOptionsOf } from "./backup/backup-url.ts";
import { backupReportText, checkBackup } from "./backup/check-backup.ts";
import { shardFiles } from "./backup/shard-backups.ts";
import { reportText, statusOf, wholeReport } from "./check-report.ts";
import { printUsage, subcommandFlags } from "./flags.ts";
import { requiredInstallation } from "./installation.ts";
import { Progress } from "./progress.ts";
import { keyText } from "../base/corrupt-value.ts";

const usage = `Usage: vlot check [DIRECTORY] [--json]
       vlot check FILE|FOLDER|URL|- [--json]

Verifies the data directory of a stopped node, by default the installed one, with all its shards: the snapshot, every log record,
term and vote, identity and metadata files. Changes nothing.
Also accepts one node's subdirectory (node, removed-<id>, diverged-<id>, ...).
It loads the snapshot, or the checkpoint with all its values in the tier, and names the keys whose values are corrupt.

Or verifies a backup by loading it: a snapshot, an RDB file, or the folder or tar archive of several shards, which together
must have all slots. It may be in an object store (s3://bucket/name, file:///path) or on standard input (-).

${endpointUsage}

Exit status:
  0  sound: a node can start on it, and makes any listed repairs at startup; a backup can be restored
  1  there is nothing to check, or it cannot be read
  2  invalid command line
  3  in use by a running server, owned by another cluster or node, or written by a newer version
  4  corrupt; each finding gives the file, the offset and how to recover`;

/** Prints what was found; the exit status as `usage` says. */
export async function check(args: readonly string[], env: Environment): Promise<number> {
  const { words, flags } = subcommandFlags("check", args, ["json", "archive-endpoint", "help"], 1);
  if (flags.has("help")) return printUsage(usage);
  const directory =
    words[0] ?? requiredInstallation(env, "vlot check takes a directory or a backup").directory;
  const json = flags.has("json");
  try {
    const isFile =
      directory === "-" ||
      isStoreUrl(directory) ||
      statSync(directory, { throwIfNoEntry: false })?.isFile() === true;
    const report = isFile ? null : checkDirectory(new ReadOnlyDisk(), resolve(directory), loadAsNode);
    if (report === null || isBackupFolder(report)) {
      const backup = await checkBackup(directory, {
        ...storeOptionsOf(flags, env),
        progress: new Progress(json),
      });
      console.log(json ? JSON.stringify(backup, null, 2) : backupReportText(backup));
      return backup.status;
    }
    const shards = shardReports(report);
    const whole = wholeReport(report, shards);
    const status = statusOf(whole);
    const described = { status, ...whole, ...(shards.length > 0 && { shards }) };
    console.log(json ? JSON.stringify(described, null, 2) : reportText(report, shards));
    const unchecked = [report, ...shards].find(({ findings }) =>
      findings.some(({ severity }) => severity === "unchecked"),
    );
    const problem = unchecked === undefined ? null : permissionProblemIn(unchecked.path, nodeName, directory);
    if (problem !== null) console.error(`vlot check: ${problem}`);
    return status;
  } catch (error) {
    if (!(error instanceof StorageError || error instanceof DiskError)) throw error;
    console.error(`vlot check: ${explainedMessage(error, directory)}`);
    return error instanceof StorageError ? foreignExitStatus : startExitStatus;
  }
}

/** Of the folders that `processes` has made. The first node needs none if it has the directory itself. */
function shardReports({ path, node }: CheckReport): readonly CheckReport[] {
  const disk = new ReadOnlyDisk();
  return shardNumbersAmong(disk.list(path)).flatMap((number) => {
    const report = checkDirectory(disk, shardFolder(path, number), loadAsNode);
    return number === 1 && node !== null && report.node === null ? [] : report;
  });
}

function isBackupFolder({ kind, path }: CheckReport): boolean {
  return (
    kind === "nothing" &&
    statSync(path, { throwIfNoEntry: false })?.isDirectory() === true &&
    shardFiles(path).length > 0
  );
}

/** Builds the keyspace with the loader of a node, and drops it. Returns the finding if values are corrupt. */
function loadAsNode(reader: SnapshotReader): StorageError | null | void {
  if (reader.head.kind === "witness") return verifyChecksums(reader);
  const loader = new StateLoader(storedSnapshot(new ReadOnlyDisk(), reader));
  while (loader.step());
  const { lostKeys } = loader.keyspace;
  if (lostKeys.length === 0) return null;
  const text = `${reader.path} has corrupt values; the keys are ${lostKeys.map(keyText).join(", ")}.`;
  return new StorageError("VALUES_CORRUPT", reader.path, text);
}
