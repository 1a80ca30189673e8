// `vlot recover`: when a majority of a cluster is gone for good, nobody can tell any more what it had acknowledged. This makes a
// new cluster out of what one node has: its snapshot and its whole log, also entries of which it never heard that they were
// committed. The old files are kept. It is said before what may be lost, and nothing is done without a yes.

import type { Environment } from "../base/environment.ts";

import { completed } from "../base/slices.ts";
import { commandExitStatus, startExitStatus, usageError } from "../config/config-error.ts";
import { leaveOthers } from "../shard-entries/shard-entries.ts";
import { allCommands } from "../commands/all-commands.ts";
import { CommandTable } from "../engine/table.ts";
import { formatAddress } from "../config/parse-value.ts";
import { segmentSizeOf } from "../node/configured.ts";
import { CommandFailure } from "../node/replica/command-failure.ts";
import { replayedState, type ReplayedState, storedStateIn } from "../node/snapshots/stored-state.ts";
import { type CheckedNode, checkDirectory } from "../storage/check/check-directory.ts";
import { DataDirectory, type NodeFiles } from "../storage/data-directory.ts";
import { ApplyMarkerFile, noMarker } from "../storage/notes/apply-marker.ts";
import type { Identity } from "../storage/notes/identity.ts";
import { ReadOnlyDisk } from "../storage/disk/read-only-disk.ts";
import { SystemDisk } from "../storage/disk/system-disk.ts";
import { statusOf } from "./check.ts";
import { indexFlag, printUsage } from "./flags.ts";
import {
  founderAt,
  foundingArguments,
  inDataDirectory,
  namedDirectory,
  sizeOf,
  stateOf,
} from "./founding.ts";
import { checkedBootstrapLevel } from "./bootstrap-level.ts";
import { counted, isConfirmed } from "./terminal.ts";
import { leaveOutLostKeys } from "./backup/left-out-keys.ts";

const usage = `Usage: vlot recover --dir DIRECTORY --force-new-cluster [--to-index N] [--yes] [--addr host:port]

Bootstraps a new cluster from this node's data, after a cluster has permanently lost a majority of its nodes. Choose the node
with the newest last log entry (vlot check), and stop it first. Writes that only the lost nodes had are lost. The node's old files
are kept in the directory, as recovered-<id>.

It also makes a separate cluster out of a copy of a node's directory: give the copy's address with --addr. That has the keys of one
shard. For all shards, put their copies into one folder as shard-1, shard-2 and so on, and run vlot restore on that folder.

Never restart other nodes of the old cluster with their old files: join them to the new cluster with empty directories.

  --to-index  keep the log only up to this index, to leave out a command that crashes the node and all writes after it.
              While a majority of the nodes runs, vlot skip leaves out that command alone.
  --yes       do not ask for confirmation
  --addr      the node's new address, if it has changed`;

/** Recovers; the exit status is one of the table in docs/reference/cli.md#exit-statuses. */
export async function recover(args: readonly string[], env: Environment): Promise<number> {
  const { words, flags, config } = foundingArguments("recover", args, env, [
    "force-new-cluster",
    "to-index",
    "yes",
  ]);
  if (flags.has("help")) return printUsage(usage);
  if (words[0] !== undefined || !flags.has("force-new-cluster")) {
    const text =
      "vlot recover requires --dir and --force-new-cluster, because it replaces the old cluster; see --help";
    throw usageError(text);
  }
  const path = namedDirectory("recover", config);
  const toIndex = indexFlag("to-index", flags);
  const level = checkedBootstrapLevel(config);
  return inDataDirectory("recover", path, async () => {
    const report = checkDirectory(new ReadOnlyDisk(), path);
    const status = statusOf(report);
    if (status !== 0) {
      const problem =
        status === startExitStatus ? "there is no readable node" : "there are corrupt or incompatible files";
      console.error(
        `vlot recover: ${problem} in ${path}; run vlot check for details. Use another node, or restore a backup.`,
      );
      return status;
    }
    const haltIndex = toIndex === null && report.node !== null ? haltIndexOf(report.node, path) : null;
    if (haltIndex !== null)
      return failAt(haltIndex, `the node has crashed twice in a command at log index ${haltIndex}`);
    const refusal =
      report.node === null
        ? "there is no node"
        : refusalOf(report.node, toIndex, config.get("addr") !== null);
    if (report.node === null || refusal !== null) {
      console.error(`vlot recover: ${refusal} in ${path}. Nothing has been changed.`);
      return startExitStatus;
    }
    for (const line of warningsOf(report.node, toIndex)) console.log(line);
    if (!flags.has("yes") && !isConfirmed("recover", "Bootstrap a new cluster from the data of this node?")) {
      console.error("vlot recover: nothing has been changed.");
      return startExitStatus;
    }
    const address = config.get("addr");
    const segmentSizeBytes = segmentSizeOf(config);
    const directory = DataDirectory.open({ disk: new SystemDisk(), path, segmentSizeBytes });
    const { files } = directory;
    if (files === null) throw new Error("a directory with a node, as the check has found");
    const state = stateIn(files, toIndex ?? files.log.lastIndex);
    if (state instanceof CommandFailure) return failAt(state.command.index, state.message);
    // It may lack the end of the log, and with that the word that slots have gone to other shards.
    leaveOthers(state.keyspace);
    leaveOutLostKeys(state.keyspace);
    const identity = founderAt(address ?? files.identity.address, config);
    const { keptAt } = directory.supersede(identity, level, stateOf(state.keyspace, state.point, level));
    directory.close();
    tellOutcome(identity, sizeOf(state.keyspace), keptAt);
    return 0;
  });
}

/** The entry at which the node has halted, or would at its next start; null when there is none. */
function haltIndexOf({ identity }: CheckedNode, path: string): number | null {
  const marker =
    identity === null ? noMarker : new ApplyMarkerFile(new ReadOnlyDisk(), path, "").open(identity);
  return marker.position > 0 ? marker.index : null;
}

function failAt(index: number, problem: string): number {
  console.error(`vlot recover: ${problem}. Nothing has been changed.`);
  console.error(`--to-index ${index - 1} keeps everything before that entry, and nothing after it.`);
  return commandExitStatus;
}

/** Why there is nothing to do here; null when there is. */
function refusalOf(node: CheckedNode, toIndex: number | null, hasAddress: boolean): string | null {
  const lastIndex = lastOf(node).index;
  if (lastIndex === 0) return "there is no data";
  const own = node.membership?.membership.members.find(({ id }) => id === node.identity?.nodeId);
  if (own?.isWitness === true) return "there is only a witness, without data,";
  if (toIndex !== null) {
    const firstIndex = Math.max(1, node.snapshot?.point.index ?? 0);
    return toIndex >= firstIndex && toIndex <= lastIndex
      ? null
      : `--to-index must be from ${firstIndex} to ${lastIndex} for the snapshot and the log`;
  }
  const { identity, membership } = node;
  const members = membership?.membership.members ?? [];
  const isAlone = members.length === 1 && members[0]?.id === identity?.nodeId;
  return isAlone && !hasAddress
    ? "this is the only node of its cluster and can be started as it is. To make a separate cluster of a copy, give --addr"
    : null;
}

/** The last entry, in the log or only in the snapshot. */
function lastOf({ log, snapshot }: CheckedNode): { readonly index: number; readonly stampMs: number } {
  if (log !== null && log.lastIndex > 0) return { index: log.lastIndex, stampMs: log.lastStampMs };
  return snapshot?.point ?? { index: 0, stampMs: 0 };
}

function warningsOf(node: CheckedNode, toIndex: number | null): string[] {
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

function stateIn(files: NodeFiles, toIndex: number): ReplayedState | CommandFailure {
  const steps = replayedState(new SystemDisk(), new CommandTable(allCommands), storedStateIn(files, toIndex));
  try {
    return completed(steps);
  } catch (error) {
    if (error instanceof CommandFailure) return error;
    throw error;
  }
}

function tellOutcome({ clusterId, nodeId, address }: Identity, keys: number, keptAt: string): void {
  console.log(
    `Bootstrapped cluster ${clusterId}, with node ${nodeId} at ${formatAddress(address)} and ${counted(keys, "key", "keys")}.`,
  );
  console.log(
    `The old files are in ${keptAt}. Start the node as before; join other nodes to it with empty directories; then restart the gateways, which stay with the old cluster while they reach one of its members.`,
  );
}
