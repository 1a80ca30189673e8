// CLUSTER and its kin: the cluster in the form that Redis Cluster's clients know. One shard owns all slots, or several share them; the
// master of each is its Raft leader, its replicas are the other nodes. While no leader is known the last one stands in for it.

import { toolClientName } from "../../base/tool-client-name.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, containerCommand, type LocalCommand } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { clusterAdministrationCommands } from "./administration.ts";
import { leavingCommands } from "./leaving.ts";
import { meetingCommands } from "./meeting.ts";
import { pinningCommands } from "./pinning.ts";
import { prefixPinningCommands } from "./prefix-pinning.ts";
import { slotClaimCommands } from "./slot-claims.ts";
import { slotMigrationCommands } from "./slot-migrations.ts";
import { slotStatsCommands } from "./slot-stats.ts";
import { migrationCommands } from "./migration.ts";
import { connectionModeCommands } from "./connection-mode.ts";
import { nodeCommands } from "./nodes.ts";
import { refusedClusterCommands } from "./refused.ts";
import { slotKeyCommands } from "./slot-keys.ts";
import { stateCommands } from "./state.ts";
import { topologyCommands } from "./topology.ts";

const help = helpSubcommand({ container: "cluster", group: "cluster" });

/** The subcommands by which a client finds out whether a server is a cluster, and where keys are. */
const discoveryNames: ReadonlySet<string> = new Set([
  "help",
  "info",
  "keyslot",
  "nodes",
  "replicas",
  "shards",
  "slaves",
  "slots",
]);

/** With `cluster-enabled no` the command is refused as by a standalone Redis, except on a connection with the name of vlot's tools. */
function whereEnabled(command: LocalCommand): LocalCommand {
  return {
    ...command,
    run(context, args) {
      if (context.config.get("cluster-enabled") || context.client.name === toolClientName)
        command.run(context, args);
      else context.reply.error(errors.clusterDisabled);
    },
  };
}

export const clusterCommands: readonly Command[] = [
  containerCommand({
    name: "cluster",
    summary: "Shows and changes the nodes, shards and slots of the cluster.",
    since: "3.0.0",
    group: "cluster",
    subcommands: [
      ...[
        ...clusterAdministrationCommands,
        help,
        ...leavingCommands,
        ...meetingCommands,
        ...migrationCommands,
        ...nodeCommands,
        ...refusedClusterCommands,
        ...slotClaimCommands,
        ...slotKeyCommands,
        ...slotMigrationCommands,
        ...slotStatsCommands,
        ...stateCommands,
        ...topologyCommands,
      ].map((command) => (discoveryNames.has(command.name) ? whereEnabled(command) : command)),
      ...pinningCommands,
      ...prefixPinningCommands,
    ],
  }),
  ...connectionModeCommands.map(whereEnabled),
];
