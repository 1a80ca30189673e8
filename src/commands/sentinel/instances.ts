// Master, replicas and Sentinels with the fields that a Sentinel shows of each, in its order. Those are left out that tell when
// it last sent or heard what: nodes do not ping each other, and no client goes by it.

import { formatAddress } from "../../config/parse-value.ts";
import type { LocalContext } from "../../engine/context.ts";
import { isDown, type WatchedMaster } from "./watched-master.ts";
import { type ClusterNodeView, nodeName } from "../../sharding/state/views/node-view.ts";

type Field = readonly [name: string, value: string | number];

/** `name` is the one by which the client knows it. */
export function writeMaster(context: LocalContext, name: string, watched: WatchedMaster): void {
  const { master, isLost, replicas, sentinels } = watched;
  writeFields(context, [
    ...commonFields(context, master, name, flagsOf(master, "master", isLost)),
    ["role-reported", "master"],
    ["config-epoch", context.cluster.currentTerm],
    ["num-slaves", replicas.length],
    ["num-other-sentinels", sentinels.length],
    ["quorum", majorityOf([master, ...replicas])],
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
    // By 0 Redis says that a replica must not become master.
    ["slave-priority", replica.voting ? 100 : 0],
    ["slave-repl-offset", replica.matchIndex],
    ["replica-announced", 1],
  ]);
}

/** Another node as the Sentinel that it is as well. */
export function writeSentinel(context: LocalContext, node: ClusterNodeView): void {
  const name = nodeName(context.cluster, node.id);
  writeFields(context, commonFields(context, node, name, flagsOf(node, "sentinel")));
}

/** How many of the nodes that vote are a majority. */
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

/** Clients leave alone what is `s_down` (not heard of by this node), `o_down` (nor by others) or `disconnected`. */
function flagsOf(node: ClusterNodeView, role: "master" | "slave" | "sentinel", isLost = false): string {
  const isAway = isDown(node);
  const flags = [...(isAway || isLost ? ["s_down"] : []), ...(isLost ? ["o_down"] : []), role];
  return (isAway ? [...flags, "disconnected"] : flags).join(",");
}

/** All values are texts, numbers too. */
function writeFields({ reply }: LocalContext, fields: readonly Field[]): void {
  reply.map(fields.length);
  for (const [name, value] of fields) {
    reply.bulk(name);
    reply.bulk(String(value));
  }
}
