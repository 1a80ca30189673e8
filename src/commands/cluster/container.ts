// CLUSTER and its kin: the cluster in the form that Redis Cluster's clients know. One shard owns all slots, or several share them; the
// master of each is its Raft leader, its replicas are the other nodes. While no leader is known the last one stands in for it.

import { toolClientName } from "../../base/tool-client-name.ts";
import { errors } from "../../resp/errors.ts";
import type { Command, LocalCommand } from "../../engine/command.ts";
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

const help = helpSubcommand({
  container: "cluster",
  group: "cluster",
  lines: [
    "ADDSLOTS <slot> [<slot> ...]",
    "    Assign unowned slots to the shard of this node.",
    "ADDSLOTSRANGE <start-slot> <end-slot> [<start-slot> <end-slot> ...]",
    "    Assign ranges of unowned slots to the shard of this node.",
    "CANCELSLOTMIGRATIONS",
    "    Cancel this shard's outgoing slot migrations.",
    "COUNT-FAILURE-REPORTS <node-id>",
    "    Return 1 if this node does not reach <node-id>, else 0.",
    "COUNTKEYSINSLOT <slot>",
    "    Return the number of keys in <slot> that this node holds.",
    "FAILOVER [FORCE]",
    "    Make this node the leader; with FORCE, even if the current leader is unreachable.",
    "FORGET <node-id>",
    "    Permanently remove a node from the cluster, or a whole shard that has no slots.",
    "GETKEYSINSLOT <slot> <count>",
    "    Return names of keys in <slot> that this node holds.",
    "GETSLOTMIGRATIONS",
    "    Return this shard's incoming and outgoing slot migrations.",
    "INFO",
    "    Return information about the cluster.",
    "KEYSLOT <key>",
    "    Return the hash slot for <key>.",
    "LINKS",
    "    Return the links from this node to other nodes.",
    "MEET <ip> <port> [<bus-port>]",
    "    Join another cluster, which owns different slots or has no keys, to form a sharded cluster.",
    "MIGRATESLOTS SLOTSRANGE <start-slot> <end-slot> [...] NODE <node-id> [...]",
    "    Start migrating slots from this shard to other shards.",
    "MIGRATION IMPORT <start-slot> <end-slot> [<start-slot> <end-slot> ...] |",
    "          STATUS [ID <task-id> | ALL] | CANCEL [ID <task-id> | ALL]",
    "    Start, inspect or cancel the migration of slots from another shard to this shard.",
    "MYID",
    "    Return the node id.",
    "MYSHARDID",
    "    Return the id of the shard, the same on all nodes.",
    "NODES",
    "    Return cluster configuration seen by node. Output format:",
    "    <id> <ip:port> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...",
    "PINDB <index>",
    "    Put all keys of a database into one slot, and so on one shard.",
    "PINNEDDBS",
    "    Return the number and the slot of each pinned database.",
    "PINNEDPREFIXES",
    "    Return each pinned prefix with its slot.",
    "PINPREFIX <prefix>",
    "    Put all keys that begin with a prefix into one slot, and so on one shard.",
    "REPLICAS <node-id>",
    "    Return the replicas of the master <node-id>.",
    "REPLICATE <node-id>",
    "    Make this node, which must have no slots of its own, a replica in the shard of <node-id>.",
    "RESET [HARD|SOFT]",
    "    Remove this node from its cluster and reset it to a new, empty node.",
    "SAVECONFIG",
    "    Confirm that the configuration of the cluster is on disk.",
    "SET-CONFIG-EPOCH <epoch>",
    "    Has no effect; accepted on a node that knows no other nodes.",
    "SETSLOT <slot> NODE <node-id>",
    "    Move a slot, with its keys, to the shard of a node.",
    "SLOT-STATS SLOTSRANGE <start-slot> <end-slot> | ORDERBY <metric> [LIMIT <limit>] [ASC|DESC]",
    "    Return the number of keys and the traffic of this shard's slots.",
    "SLOTS",
    "    Return information about slots range mappings. Each range is made of:",
    "    start, end, master and replicas IP addresses, ports and ids",
    "SHARDS",
    "    Return information about slot range mappings and the nodes associated with them.",
    "UNPINDB <index>",
    "    Let the keys of a pinned database spread over all slots again.",
    "UNPINPREFIX <prefix>",
    "    Let the keys of a pinned prefix spread over all slots again.",
    "BUMPEPOCH, DELSLOTS, DELSLOTSRANGE, FLUSHSLOTS",
    "    Not supported: slots change owner only by migration.",
  ],
});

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
  {
    name: "cluster",
    summary: "A container for Redis Cluster commands.",
    since: "3.0.0",
    group: "cluster",
    complexity: "Depends on subcommand.",
    arity: -2,
    flags: [],
    keySpecs: [],
    arguments: [],
    scope: "container",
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
  },
  ...connectionModeCommands.map(whereEnabled),
];
