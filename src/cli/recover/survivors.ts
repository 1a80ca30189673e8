// The nodes that are left in a machine's directory, whether `vlot recover` can use them, and what it says of each.

import { basename, join } from "node:path";
import { commandExitStatus, startExitStatus, usageError } from "../../config/config-error.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { type CheckedNode, checkDirectory } from "../../storage/check/check-directory.ts";
import { nodeName } from "../../storage/data-directory.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { ApplyMarkerFile, noMarker } from "../../storage/notes/apply-marker.ts";
import { shardFolder, shardNumbersAmong } from "../../storage/shard-folders.ts";
import { statusOfFindings } from "../failures.ts";
import { indexFlag, numberFlag } from "../flags.ts";
import type { Destination } from "../founding-arguments.ts";
import { counted } from "../terminal.ts";

/** A node with data. */
export interface Survivor {
  readonly path: string;
  /** Its place among the nodes of the machine, from 0. */
  readonly at: number;
  readonly node: CheckedNode;
  /** The last entry to keep; null for all. */
  readonly toIndex: number | null;
}

export interface Machine {
  /** The directories of its nodes, with or without data. */
  readonly paths: readonly string[];
  /** At least one. */
  readonly survivors: readonly Survivor[];
}

export interface Refusal {
  readonly status: number;
  readonly text: string;
}

const disk = new ReadOnlyDisk();

/** Verifies all files, and changes none. Reads `--to-index` and `--shard`. Throws ConfigError, and as `checkDirectory`. */
export function machineIn(
  { path: root, config }: Destination,
  flags: ReadonlyMap<string, string>,
): Machine | Refusal {
  const names = disk.list(root);
  const own = checkDirectory(disk, root);
  // The folder of a removed shard stays, but its mark does not.
  const numbers = shardNumbersAmong(names).filter(
    (number) =>
      names.includes(`shard-${number}.member`) || disk.list(shardFolder(root, number)).includes(nodeName),
  );
  const count = Math.max(
    1,
    ...numbers,
    shardNumbersAmong([basename(root)]).length > 0 ? 1 : config.get("processes"),
  );
  const isInRoot = own.node !== null || numbers.length === 0 || statusOfFindings(own.findings) !== 0;
  const reports = Array.from({ length: count }, (_, at) =>
    at === 0 && isInRoot ? own : checkDirectory(disk, shardFolder(root, at + 1)),
  );
  for (const { path, findings } of reports) {
    const status = statusOfFindings(findings);
    const problem =
      status === startExitStatus ? "there is no readable node" : "there are corrupt or incompatible files";
    const without =
      count > 1
        ? ` To recover without the keys of that shard, move ${path === root ? join(root, nodeName) : path} away.`
        : "";
    if (status !== 0)
      return {
        status,
        text: `${problem} in ${path}; run vlot check for details. Use another node, or restore a backup.${without}`,
      };
  }
  const toIndex = indexFlag("to-index", flags);
  if (toIndex === null ? flags.has("shard") : !flags.has("shard") && !isInRoot && count > 1)
    throw usageError("each shard has its own log indexes: give --to-index and --shard together");
  const cutAt = numberFlag("shard", flags.get("shard") ?? "1", 1, count) - 1;
  const survivors = reports.flatMap(({ path, node }, at) =>
    node === null || lastOf(node).index === 0
      ? []
      : { path, at, node, toIndex: at === cutAt ? toIndex : null },
  );
  if (survivors.length === 0) return unusable("there is no node with data", root);
  if (new Set(survivors.map(({ node }) => node.identity?.clusterId)).size < survivors.length)
    return unusable("there are several nodes of one shard", root);
  const refusal = survivors.map((each) => refusalOf(each, count)).find((each) => each !== null);
  return refusal ?? { paths: reports.map(({ path }) => path), survivors };
}

function refusalOf({ path, at, node, toIndex }: Survivor, count: number): Refusal | null {
  const { identity, membership, snapshot } = node;
  const marker = identity === null ? noMarker : new ApplyMarkerFile(disk, path, "").open(identity);
  if (toIndex === null && marker.position > 0)
    return failureAt(
      marker.index,
      `the node has crashed twice in a command at log index ${marker.index}`,
      count > 1 ? `--shard ${at + 1} ` : "",
    );
  if (membership?.membership.members.some(({ id, isWitness }) => id === identity?.nodeId && isWitness))
    return unusable("there is only a witness, without data,", path);
  const [firstIndex, lastIndex] = [Math.max(1, snapshot?.point.index ?? 0), lastOf(node).index];
  if (toIndex === null || (toIndex >= firstIndex && toIndex <= lastIndex)) return null;
  return unusable(`--to-index must be from ${firstIndex} to ${lastIndex} for the snapshot and the log`, path);
}

/** For an entry that cannot be applied. `shardFlag` selects its log. */
export function failureAt(index: number, problem: string, shardFlag: string): Refusal {
  const advice = `${shardFlag}--to-index ${index - 1} keeps everything before that entry, and nothing after it.`;
  return { status: commandExitStatus, text: `${problem}. Nothing has been changed.\n${advice}` };
}

function unusable(finding: string, path: string): Refusal {
  return { status: startExitStatus, text: `${finding} in ${path}. Nothing has been changed.` };
}

/** Whether it needs no other node for a majority. */
export function isAlone({ node: { identity, membership } }: Survivor): boolean {
  const members = membership?.membership.members ?? [];
  return members.length === 1 && members[0]?.id === identity?.nodeId;
}

/** The last entry, in the log or only in the snapshot. */
export function lastOf({ log, snapshot }: CheckedNode): { readonly index: number; readonly stampMs: number } {
  if (log !== null && log.lastIndex > 0) return { index: log.lastIndex, stampMs: log.lastStampMs };
  return snapshot?.point ?? { index: 0, stampMs: 0 };
}

/** What the operator has to know before confirming. */
export function warningsOf({ node, toIndex }: Survivor): string[] {
  const { identity, hardState, membership, snapshot } = node;
  const { index, stampMs } = lastOf(node);
  const keptIndex = toIndex ?? index;
  const openCount = keptIndex - Math.max(hardState?.securedIndex ?? 0, snapshot?.point.index ?? 0);
  const members = membership?.membership.members ?? [];
  const others = members.filter(({ id }) => id !== identity?.nodeId);
  return [
    `Node ${identity?.nodeId} of cluster ${identity?.clusterId} has entries up to ${index}, the last written at ${new Date(stampMs).toISOString()}.`,
    keptIndex < index
      ? `Only the entries up to ${keptIndex} are kept. All writes after that are lost, acknowledged or not.`
      : "Any write that the other nodes acknowledged after that index is lost.",
    ...(members.some(({ id, staysLearner }) => id === identity?.nodeId && staysLearner === true)
      ? [
          "This node is a non-voting replica: no write waited for it, so it may lack acknowledged writes. Prefer a voter if one is left.",
        ]
      : []),
    ...(others.some(({ isWitness }) => isWitness === true)
      ? [
          "The witness may have such writes. Recover only if starting this node and the witness has not brought the cluster back.",
        ]
      : []),
    openCount > 0
      ? `This node does not know whether the last ${counted(openCount, "entry was", "entries were")} committed. They are kept: a write that failed may take effect.`
      : "All kept entries are known to be committed.",
    ...(others.length === 0
      ? []
      : [
          `The other members were: ${others.map(({ id, host, port }) => `${id} at ${formatAddress({ host, port })}`).join(", ")}.`,
          "Never restart those members with their old files: that would create two clusters.",
        ]),
  ];
}
