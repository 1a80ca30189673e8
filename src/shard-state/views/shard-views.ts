// The shards as cluster clients are shown them, on any node: its own shard from the membership, and remote shards from
// their gossip.

import { announcedIn, type ClientLink } from "../client-address.ts";
import { addressParts } from "../remote-shard.ts";
import { slotCount, type SlotRange } from "../slots.ts";
import { type ClusterNodeView, dataNodes, nameIn, type ViewedCluster, viewFor } from "./node-view.ts";

export interface ShardView {
  /** 32 characters, of which the names of its nodes are made. */
  readonly id: string;
  /** The one to show as master first; at least one. */
  readonly nodes: readonly ClusterNodeView[];
  readonly slots: readonly SlotRange[];
}

/** All shards, this one first; `members` are its nodes. */
export function shardsAround(
  cluster: ViewedCluster,
  members: readonly ClusterNodeView[],
  link: ClientLink,
): readonly ShardView[] {
  const { keyspace } = cluster;
  const shard = keyspace?.shard ?? null;
  if (keyspace === null || shard === null)
    return [{ id: cluster.clusterId, nodes: dataNodes(members), slots: [{ first: 0, last: slotCount - 1 }] }];
  const slotsOf = (id: string): readonly SlotRange[] =>
    joined(shard.table.runs().filter(({ owner }) => owner === id));
  const others = [...shard.remoteShards].map(([id, { nodes }]) => ({
    id,
    nodes: nodes.map((node, at): ClusterNodeView => {
      const { host, port } = addressParts(node.address);
      const announced = announcedIn(keyspace.settings, id, node.id);
      const own = { host, port, tlsPort: node.tlsPort, peerPort: port, announced };
      return viewFor(link, { ...remoteNodeDefaults, ...own, id: node.id, leader: at === 0 });
    }),
    slots: slotsOf(id),
  }));
  return [{ id: shard.id, nodes: dataNodes(members), slots: slotsOf(shard.id) }, ...others];
}

/** Name of the node that leads a shard, as far as is known; "" for an unknown shard. */
export function leaderName(cluster: ViewedCluster, shardId: string): string {
  const shards = shardsAround(cluster, cluster.slots(), {});
  const node = shards.find(({ id }) => id === shardId)?.nodes[0];
  return node === undefined ? "" : nameIn(shardId, node.id);
}

/** Id of the shard that has a node of this name; undefined when none has. */
export function shardWithNode(cluster: ViewedCluster, name: string): string | undefined {
  const wanted = name.toLowerCase();
  const shards = shardsAround(cluster, cluster.slots(), {});
  return shards.find(({ id, nodes }) => nodes.some((node) => nameIn(id, node.id).toLowerCase() === wanted))
    ?.id;
}

/** This node does not know the health of the nodes of other shards. */
const remoteNodeDefaults = {
  myself: false,
  connected: true,
  voting: true,
  staysLearner: false,
  connectedForMs: 0,
  queuedBytes: 0,
  matchIndex: 0,
} as const;

/** Runs of different epochs are one range to clients. */
function joined(ranges: readonly SlotRange[]): readonly SlotRange[] {
  const whole: { first: number; last: number }[] = [];
  for (const { first, last } of ranges) {
    const before = whole.at(-1);
    if (before !== undefined && before.last + 1 === first) before.last = last;
    else whole.push({ first, last });
  }
  return whole;
}

interface ReportedCluster extends ViewedCluster {
  readonly currentTerm: number;
  stateError(): string | null;
}

/** The fields of CLUSTER INFO, which the metrics show too. */
export function clusterFields(cluster: ReportedCluster): readonly (readonly [string, string | number])[] {
  const members = cluster.clusterId === "" ? [] : cluster.slots();
  const shards = members.length === 0 ? [] : shardsAround(cluster, members, {});
  const assigned = shards.reduce(
    (sum, { slots }) => slots.reduce((ofShard, { first, last }) => ofShard + last - first + 1, sum),
    0,
  );
  // As in Redis, "ok" means that this node can serve or redirect a command for every slot.
  const isWhole = assigned === slotCount;
  const ok = isWhole && cluster.stateError() === null && members.some((member) => member.leader);
  const known = shards.reduce((sum, { nodes }) => sum + nodes.length, 0);
  return [
    ["cluster_enabled", 1],
    ["cluster_state", ok ? "ok" : "fail"],
    ["cluster_slots_assigned", assigned],
    ["cluster_slots_ok", ok ? assigned : 0],
    ["cluster_slots_pfail", 0],
    ["cluster_slots_fail", ok ? 0 : assigned],
    ["cluster_known_nodes", Math.max(1, known)],
    ["cluster_size", shards.filter(({ slots }) => slots.length > 0).length],
    ["cluster_current_epoch", cluster.currentTerm],
    ["cluster_my_epoch", cluster.currentTerm],
  ];
}
