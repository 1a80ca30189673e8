// What the subcommands of CLUSTER share: their common facts, and finding the members and shards that a reply needs.

import { errorFor, errors } from "../../resp/errors.ts";
import type { LocalContext } from "../../engine/context.ts";
import { type ClusterNodeView, nodeName } from "../../shard-state/views/node-view.ts";
import { shardsAround, type ShardView } from "../../shard-state/views/shard-views.ts";

/** What subcommands without arguments and flags of their own have in common. */
export const clusterFacts = {
  group: "cluster",
  since: "3.0.0",
  flags: ["stale"],
} as const;

/** The same for those that steer the cluster. */
export const steeringFacts = { ...clusterFacts, flags: ["admin", "stale", "no_async_loading"] } as const;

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

/** All shards, this one first; empty after an error reply when there is no cluster yet. */
export function shardsOf(context: LocalContext): readonly ShardView[] {
  const members = membersOf(context);
  return members.length === 0 ? [] : shardsAround(context.cluster, members, context.client.link);
}
