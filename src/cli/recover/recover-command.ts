// `vlot recover`: when a majority of a cluster is gone for good, nobody can tell any more what it had acknowledged. This makes a
// new cluster out of what one machine has: the snapshot and the whole log of each shard, also entries of which it never heard that they were
// committed. The old files are kept. It is said before what may be lost, and nothing is done without a yes.

import { basename, dirname, join } from "node:path";
import type { Environment } from "../../base/environment.ts";
import { startExitStatus, usageError } from "../../config/config-error.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { CommandFailure } from "../../state-machine/command-failure.ts";
import { countOfSlots, formatSlots, slotCount } from "../../shard-state/slots.ts";
import { shardNumbersAmong } from "../../storage/shard-folders.ts";
import { withScratchFolder } from "../backup/scratch-folder.ts";
import { checkedBootstrapLevel } from "../bootstrap-level.ts";
import { printUsage } from "../flags.ts";
import {
  type Destination,
  destinationOf,
  type FoundingArguments,
  foundingArguments,
} from "../founding-arguments.ts";
import { foundersAt, inDataDirectory, keyCountText, openDirectories, writeNodes } from "../founding.ts";
import { isConfirmed, printable } from "../terminal.ts";
import { type RecoveredData, recoveredData } from "./recovered-data.ts";
import {
  failureAt,
  isAlone,
  lastOf,
  type Machine,
  machineIn,
  type Refusal,
  warningsOf,
} from "./survivors.ts";

const usage = `Usage: vlot recover --force-new-cluster [--dir DIRECTORY] [--to-index N] [--yes] [--addr host:port]

Bootstraps a new cluster from all shards on this machine, after a cluster has permanently lost a majority of its machines. Choose the
machine with the newest last log entries (vlot check), and stop vlot first. Writes that only the lost machines had are lost. The old
files are kept, as recovered-<id>. If the command is interrupted, run it again.

It also makes a separate cluster out of a copy of a machine's directory: give the copy's address with --addr. If the shards have
machines of their own, put their copies into one folder as shard-1, shard-2 and so on, and run vlot restore on that folder.

Never restart other nodes of the old cluster with their old files: join them to the new cluster with empty directories.

  --dir            the data directory; by default that of the installed node
  --to-index       keep the log only up to this index, to leave out a command that crashes the node and all writes after it.
                   While a majority of the nodes runs, vlot skip leaves out that command alone.
  --shard N        with several shards, --to-index is for the log in the folder shard-N
  --allow-partial  continue even if a snapshot has transactions or migrations that another shard has not received
  --yes            do not ask for confirmation
  --addr           the first node's new address, if it has changed`;

/** Recovers; the exit status is one of the table in docs/reference/cli.md#exit-statuses. */
export async function recover(args: readonly string[], env: Environment): Promise<number> {
  const given = foundingArguments("recover", args, env, [
    "force-new-cluster",
    "to-index",
    "shard",
    "allow-partial",
    "yes",
  ]);
  if (given.flags.has("help")) return printUsage(usage);
  if (given.words[0] !== undefined) throw usageError("vlot recover takes the directory with --dir");
  if (!given.flags.has("force-new-cluster"))
    throw usageError(
      "vlot recover requires --force-new-cluster, because it replaces the old cluster; see --help",
    );
  const destination = destinationOf(given);
  checkedBootstrapLevel(destination.config);
  return inDataDirectory("recover", destination, async () => {
    const machine = machineIn(destination, given.flags);
    const refusal = "survivors" in machine ? await recoverMachine(machine, destination, given) : machine;
    if (refusal !== null) console.error(`vlot recover: ${refusal.text}`);
    return refusal?.status ?? 0;
  });
}

async function recoverMachine(
  machine: Machine,
  destination: Destination,
  { config, flags }: FoundingArguments,
): Promise<Refusal | null> {
  const { paths, survivors } = machine;
  const { path } = destination;
  if (
    survivors.length === paths.length &&
    survivors.every(isAlone) &&
    !flags.has("to-index") &&
    config.get("addr") === null
  )
    return refused(
      `${path} has the only node of its cluster, which can be started as it is. To make a separate cluster of a copy, give --addr.`,
    );
  for (const line of survivors.flatMap(warningsOf)) console.log(line);
  let data: RecoveredData;
  try {
    data = await withScratchFolder((scratch) => recoveredData(survivors, paths.length, scratch), path);
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    return failureAt(error.command.index, error.message, paths.length > 1 ? "--shard N " : "");
  }
  for (const line of lossesOf(data, machine, path)) console.log(printable(line));
  if (data.faults.length > 0 && !flags.has("allow-partial"))
    return refused(
      "the shards on this machine have no consistent state. Use another machine, restore the archive, or accept that with --allow-partial.",
    );
  if (!flags.has("yes") && !isConfirmed("recover", `Bootstrap a new cluster with ${keyCountText(data)}?`))
    return refused("not confirmed.");
  return bootstrap(machine, destination, data);
}

function refused(text: string): Refusal {
  return { status: startExitStatus, text: `${text} Nothing has been changed.` };
}

function lossesOf(
  { lostSlots, faults }: RecoveredData,
  { paths, survivors }: Machine,
  root: string,
): readonly string[] {
  const lines = faults.map((fault) => `INCOMPLETE: ${fault}.`);
  if (lostSlots.length === 0) return lines;
  const empty = paths.filter((path) => survivors.every((each) => each.path !== path));
  return [
    ...lines,
    ...empty.map((path) => `${path} has no data.`),
    `LOST: all keys of ${countOfSlots(lostSlots)} of the ${slotCount} slots (${formatSlots(lostSlots)}), with their parts of cross-shard transactions. They are not in ${root}.`,
    shardNumbersAmong([basename(root)]).length > 0
      ? `To recover all shards of this machine, give --dir ${dirname(root)} instead.`
      : "To keep those keys, restore the archive instead. If their shards still run, use vlot restore --rejoin.",
  ];
}

function bootstrap(
  { paths, survivors }: Machine,
  destination: Destination,
  data: RecoveredData,
): Refusal | null {
  const { config, installation } = destination;
  const directories = openDirectories(paths, config);
  // The directories were not locked while the operator read the report.
  if (survivors.some(({ at, node }) => directories[at]!.files?.log.lastIndex !== lastOf(node).index))
    return refused("a node has run in the meantime: run the command again.");
  const { at, node } = survivors[0]!;
  const { host, port } = node.identity!.address;
  const founders = foundersAt(config.get("addr") ?? { host, port: port - at }, paths.length, config);
  writeNodes(destination, directories, founders, data);
  const { clusterId, nodeId, address } = founders[0]!;
  console.log(
    `Bootstrapped cluster ${clusterId}, with node ${nodeId} at ${formatAddress(address)} and ${keyCountText(data)}.`,
  );
  const kept = survivors.map((each) => join(each.path, `recovered-${each.node.identity?.nodeId}`));
  const start =
    installation !== null
      ? "Run systemctl start vlot"
      : paths.length > 1
        ? `Start vlot with processes ${paths.length}`
        : "Start the node as before";
  console.log(`The old files are in ${kept.join(", ")}.`);
  console.log(
    `${start}; restart the gateways, with this machine in their join; then join other machines with empty directories.`,
  );
  return null;
}
