// `vlot check`: what a data directory holds and whether a node could start on it, told without changing a byte. The exit
// status is the one with which the server would refuse to start, so that a script can decide by it.

import { statSync } from "node:fs";
import { resolve } from "node:path";
import type { Environment } from "../base/environment.ts";
import { damagedExitStatus, foreignExitStatus, startExitStatus, usageError } from "../config/config-error.ts";
import { formatAddress } from "../config/parse-value.ts";
import { storedSnapshot } from "../node/snapshots/held-checkpoint.ts";
import { StateLoader } from "../node/replica/state-loader.ts";
import { isStoreUrl } from "../object-store/open-store.ts";
import { type CheckedNode, checkDirectory, type CheckReport } from "../storage/check/check-directory.ts";
import type { Finding, Severity } from "../storage/check/check-finding.ts";
import { verifyChecksums } from "../storage/check/check-snapshots.ts";
import { nodeName } from "../storage/data-directory.ts";
import { DiskError } from "../storage/disk/disk.ts";
import { explainedMessage } from "../storage/disk/explanation.ts";
import { permissionProblemIn } from "../storage/disk/permissions.ts";
import { StorageError } from "../storage/errors.ts";
import { ReadOnlyDisk } from "../storage/disk/read-only-disk.ts";
import type { SnapshotReader } from "../storage/snapshots/snapshot-file.ts";
import { endpointUsage, storeOptionsOf } from "./backup/backup-url.ts";
import { backupReportText, checkBackup } from "./backup/check-backup.ts";
import { shardFiles } from "./backup/shard-backups.ts";
import { statusOfFindings } from "./failures.ts";
import { printUsage, subcommandFlags } from "./flags.ts";
import { Progress } from "./progress.ts";
import { counted } from "./terminal.ts";
import { keyText } from "../base/corrupt-value.ts";

const usage = `Usage: vlot check <directory> [--json]
       vlot check FILE|FOLDER|URL|- [--json]

Verifies the data directory of a stopped node: the snapshot, every log record, term and vote, identity and
metadata files. Changes nothing. Also accepts one node's subdirectory (node, removed-<id>, diverged-<id>, ...).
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
  const [directory] = words;
  if (directory === undefined) {
    throw usageError("vlot check takes a directory or a backup");
  }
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
    const status = statusOf(report);
    console.log(json ? JSON.stringify({ status, ...report }, null, 2) : textOf(report));
    const isUnchecked = report.findings.some(({ severity }) => severity === "unchecked");
    const problem = isUnchecked ? permissionProblemIn(directory, nodeName) : null;
    if (problem !== null) console.error(`vlot check: ${problem}`);
    return status;
  } catch (error) {
    if (!(error instanceof StorageError || error instanceof DiskError)) throw error;
    console.error(`vlot check: ${explainedMessage(error, directory)}`);
    return error instanceof StorageError ? foreignExitStatus : startExitStatus;
  }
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

/** The exit status for what was found. */
export function statusOf({ kind, findings }: CheckReport): number {
  return kind === "nothing" ? startExitStatus : statusOfFindings(findings);
}

// ── For people ──────────────────────────────────────────────────────────────────────────────────────────────────────

function textOf(report: CheckReport): string {
  const { path, kind, node, founderPromise, findings } = report;
  if (kind === "nothing")
    return `${path}: no vlot data found. With --processes, check each shard-N directory.`;
  const lines = [`${path}: ${kind === "node" ? "the files of a node" : "a data directory"}`];
  if (node === null) lines.push("  no node: it belongs to no cluster");
  else lines.push(...nodeLines(node).map((line) => `  ${line}`));
  if (founderPromise !== "") lines.push(`  gave its bootstrap vote to ${founderPromise}`);
  lines.push(...findings.map(findingLine), verdictOf(report));
  return lines.join("\n");
}

function nodeLines({ identity, hardState, snapshot, log, membership }: CheckedNode): string[] {
  const lines: string[] = [];
  if (identity !== null) {
    const { nodeId, clusterId, address } = identity;
    lines.push(`node ${nodeId} of cluster ${clusterId}, at ${formatAddress(address)}`);
    if (membership?.membership.members.some(({ id, isWitness }) => id === nodeId && isWitness))
      lines.push("a witness: it has the end of the log, and no data");
  }
  if (hardState !== null) {
    const { currentTerm, votedFor, securedIndex } = hardState;
    const vote = votedFor === 0 ? "no vote" : `vote for node ${votedFor}`;
    lines.push(`term ${currentTerm}, ${vote}; known to be committed up to index ${securedIndex}`);
  }
  if (snapshot !== null) {
    const { point, sizeBytes } = snapshot;
    lines.push(`snapshot: up to index ${point.index} of term ${point.term}, in ${sizeBytes} bytes`);
  }
  if (log !== null) {
    const { entryCount, firstIndex, lastIndex, lastTerm, segmentCount, sizeBytes } = log;
    const entries =
      entryCount === 0
        ? "no entries"
        : `${counted(entryCount, "entry", "entries")}, ${firstIndex} to ${lastIndex}, the last of term ${lastTerm}`;
    lines.push(`log: ${entries}, in ${counted(segmentCount, "segment", "segments")} of ${sizeBytes} bytes`);
  }
  if (membership !== null) {
    const members = membership.membership.members.map(({ id, host, isWitness, port, voting }) => {
      const notes = [...(isWitness ? ["witness"] : []), ...(voting ? [] : ["not voting"])];
      return `${id} at ${formatAddress({ host, port })}${notes.length === 0 ? "" : ` (${notes.join(", ")})`}`;
    });
    const since = membership.index === 0 ? "since bootstrap" : `since index ${membership.index}`;
    lines.push(`members, ${since}: ${members.length === 0 ? "none" : members.join(", ")}`);
  }
  return lines;
}

function findingLine({ severity, path, offset, text }: Finding): string {
  // The messages of errors name their places themselves.
  if (text.includes(path)) return `${severity}: ${text}`;
  return `${severity}: ${path}${offset === null ? "" : ` at offset ${offset}`}: ${text}`;
}

function verdictOf(report: CheckReport): string {
  const count = (severity: Severity): number =>
    report.findings.filter((finding) => finding.severity === severity).length;
  const repairs = count("repair");
  switch (statusOf(report)) {
    case damagedExitStatus:
      if (count("damage") === 1 && report.findings.some(({ code }) => code === "VALUES_CORRUPT"))
        return "DAMAGED (1 finding): the other keys are intact. Start the node, and delete, overwrite or restore the corrupt keys unless it repairs them.";
      if (
        report.node !== null &&
        count("damage") === 1 &&
        report.findings.some(({ code }) => code === "VALUE_UNDECODABLE")
      )
        return "DAMAGED (1 finding): keep these files, as the other nodes may have the same value. Start the node: it halts, and vlot doctor shows how to continue.";
      return `DAMAGED (${counted(count("damage"), "finding", "findings")}): do not start a node on these corrupt files.`;
    case foreignExitStatus:
      return "NOT USABLE HERE: some files belong to another node or were written by a newer version; nothing else is wrong.";
    case startExitStatus:
      return `UNKNOWN: ${counted(count("unchecked"), "file", "files")} could not be read; run vlot check as the server's user.`;
    default:
      return repairs === 0 ? "SOUND." : `SOUND: the next start fixes what is marked "repair" (${repairs}).`;
  }
}
