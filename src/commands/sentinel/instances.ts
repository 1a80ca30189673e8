// Master, replicas and Sentinels with the fields that a Sentinel shows of each, in its order. The fields with the times of
// pings and replies are left out: nodes do not ping each other, and no client uses those fields.

import { formatAddress } from "../../config/parse-value.ts";
import type { LocalContext } from "../../engine/context.ts";
import { isDown, type WatchedMaster } from "./watched-master.ts";
import { type ClusterNodeView, nodeName } from "../../shard-state/views/node-view.ts";

type Field = readonly [name: string, value: string | number];

/** `name` is the master name that the client uses. */
export function writeMaster(context: LocalContext, name: string, watched: WatchedMaster): void {
  const { master, isLost, replicas, sentinels } = watched;
  writeFields(context, [
    ...commonFields(context, master, name, flagsOf(master, "master", isLost)),
    ["role-reported", "master"],
    ["config-epoch", context.cluster.currentTerm],
    ["num-slaves", replicas.length],
    ["num-other-sentinels", sentinels.length],
    ["quorum", majorityOf(watched.nodes)],
  ]);
}

/** One of the nodes that follow `master`. */
export function writeReplica(
  context: LocalContext,
  replica: ClusterNodeView,
  { master, isLost }: WatchedMaster,
): void {
  writeFields(context, [
    ...commonFields(context, replica, formatAddress(replica), flagsOf(replica, "slave")),
    ["role-reported", "slave"],
    ["master-link-status", isLost || isDown(replica) ? "err" : "ok"],
    ["master-host", master.host],
    ["master-port", master.port],
    // In Redis, priority 0 means that a replica is never promoted.
    ["slave-priority", replica.voting ? 100 : 0],
    ["slave-repl-offset", replica.matchIndex],
    ["replica-announced", 1],
  ]);
}

/** Describes another node in its role as a Sentinel. */
export function writeSentinel(context: LocalContext, node: ClusterNodeView): void {
  const name = nodeName(context.cluster, node.id);
  writeFields(context, commonFields(context, node, name, flagsOf(node, "sentinel")));
}

/** The size of a majority of the voting nodes. */
export function majorityOf(nodes: readonly ClusterNodeView[]): number {
  return Math.floor(nodes.filter(({ voting }) => voting).length / 2) + 1;
}

function commonFields(
  { cluster, config }: LocalContext,
  node: ClusterNodeView,
  name: string,
  flags: string,
): readonly Field[] {
  return [
    ["name", name],
    ["ip", node.host],
    ["port", node.port],
    ["runid", nodeName(cluster, node.id)],
    ["flags", flags],
    ["link-pending-commands", 0],
    ["link-refcount", 1],
    ["down-after-milliseconds", config.get("election-timeout")],
  ];
}

/** Clients avoid an instance that is `s_down` (unreachable from this node), `o_down` (from the others too) or `disconnected`. */
function flagsOf(node: ClusterNodeView, role: "master" | "slave" | "sentinel", isLost = false): string {
  const isAway = isDown(node);
  const flags = [...(isAway || isLost ? ["s_down"] : []), ...(isLost ? ["o_down"] : []), role];
  return (isAway ? [...flags, "disconnected"] : flags).join(",");
}

/** All values are written as strings, including numbers. */
function writeFields({ reply }: LocalContext, fields: readonly Field[]): void {
  reply.map(fields.length);
  for (const [name, value] of fields) {
    reply.bulk(name);
    reply.bulk(String(value));
  }
}
