// What the subcommands of CLUSTER share: their common facts, and the members under the names that cluster clients know.

import { errorFor, errors } from "../../resp/errors.ts";
import type { ClusterNodeView, ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import { addressFor, type ClientLink } from "../../sharding/state/client-address.ts";

export const slotCount = 16384;
const nodeIdHexDigits = 8;

/** What subcommands without arguments and flags of their own have in common. */
export const clusterFacts = {
  group: "cluster",
  since: "3.0.0",
  complexity: "O(1)",
  arity: 2,
  flags: ["stale"],
  keySpecs: [],
  arguments: [],
  scope: "local",
} as const;

/** The same for those that steer the cluster. */
export const steeringFacts = { ...clusterFacts, flags: ["admin", "stale", "no_async_loading"] } as const;

export const nodeIdArgument = [{ name: "node-id", type: "string" }] as const;

/** A node's name of 40 hex digits: the cluster's id and the node's, as RedisRaft composes it. */
export function nodeName(cluster: ClusterPort, id: number): string {
  return nameIn(shardIdOf(cluster), id);
}

/** Of this node: that of its cluster, unless the cluster was founded anew with the data of a shard. */
export function shardIdOf({ clusterId, keyspace }: ClusterPort): string {
  return keyspace?.shard?.id ?? clusterId;
}

/** The same in the shard `shardId`. */
export function nameIn(shardId: string, id: number): string {
  return shardId + id.toString(16).padStart(nodeIdHexDigits, "0");
}

/** `view`, which has the node's own address, with the address for a client that is connected by `link`. */
export function viewFor(link: ClientLink, view: ClusterNodeView): ClusterNodeView {
  return { ...view, ...addressFor(link, view, view.announced) };
}

/** The members, the one to show as master first; empty after an error reply when there is no cluster yet. */
export function membersOf(context: LocalContext): readonly ClusterNodeView[] {
  const { client, cluster, reply } = context;
  const members = cluster.clusterId === "" ? [] : cluster.slots(client.link);
  if (members.length === 0) reply.error(cluster.stateError() ?? errors.noCluster);
  return members;
}

/** The members and the one of them called `name`; null after an error reply. */
export function memberNamed(context: LocalContext, name: string): NamedMember | null {
  const members = membersOf(context);
  const master = members[0];
  if (master === undefined) return null;
  const wanted = name.toLowerCase();
  const member = members.find(({ id }) => nodeName(context.cluster, id).toLowerCase() === wanted);
  if (member === undefined) {
    context.reply.error(errorFor.unknownNode(name));
    return null;
  }
  return { members, master, member };
}

export interface NamedMember {
  readonly members: readonly ClusterNodeView[];
  readonly master: ClusterNodeView;
  readonly member: ClusterNodeView;
}
