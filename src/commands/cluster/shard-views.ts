// The shards as cluster clients are shown them, whichever of their nodes is asked: this one as its members know it, the others by what
// they have said of themselves.

import { announcedIn, type ClientLink } from "../../sharding/state/client-address.ts";
import { addressParts } from "../../sharding/state/remote-shard.ts";
import { slotCount, type SlotRange } from "../../sharding/state/slots.ts";
import type { ClusterNodeView, ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import { membersOf, nameIn, viewFor } from "./members.ts";

export interface ShardView {
  /** 32 characters, of which the names of its nodes are made. */
  readonly id: string;
  /** The one to show as master first; at least one. */
  readonly nodes: readonly ClusterNodeView[];
  readonly slots: readonly SlotRange[];
}

/** All shards, this one first; empty after an error reply when there is no cluster yet. */
export function shardsOf(context: LocalContext): readonly ShardView[] {
  const members = membersOf(context);
  return members.length === 0 ? [] : shardsAround(context.cluster, members, context.client.link);
}

/** The same, around the `members` of this shard. */
export function shardsAround(
  cluster: ClusterPort,
  members: readonly ClusterNodeView[],
  link: ClientLink,
): readonly ShardView[] {
  const { keyspace } = cluster;
  const shard = keyspace?.shard ?? null;
  if (keyspace === null || shard === null)
    return [{ id: cluster.clusterId, nodes: members, slots: [{ first: 0, last: slotCount - 1 }] }];
  const slotsOf = (id: string): readonly SlotRange[] =>
    joined(shard.table.runs().filter(({ owner }) => owner === id));
  const others = [...shard.remoteShards].map(([id, { nodes }]) => ({
    id,
    nodes: nodes.map((node, at): ClusterNodeView => {
      const { host, port } = addressParts(node.address);
      const announced = announcedIn(keyspace.settings, id, node.id);
      const own = { host, port, tlsPort: node.tlsPort, peerPort: port, announced };
      return viewFor(link, { ...strangerView, ...own, id: node.id, leader: at === 0 });
    }),
    slots: slotsOf(id),
  }));
  return [{ id: shard.id, nodes: members, slots: slotsOf(shard.id) }, ...others];
}

/** Name of the node that leads a shard, as far as is known; "" for an unknown shard. */
export function leaderName(cluster: ClusterPort, shardId: string): string {
  const shards = shardsAround(cluster, cluster.slots(), {});
  const node = shards.find(({ id }) => id === shardId)?.nodes[0];
  return node === undefined ? "" : nameIn(shardId, node.id);
}

/** Id of the shard that has a node of this name; undefined when none has. */
export function shardWithNode(cluster: ClusterPort, name: string): string | undefined {
  const wanted = name.toLowerCase();
  const shards = shardsAround(cluster, cluster.slots(), {});
  return shards.find(({ id, nodes }) => nodes.some((node) => nameIn(id, node.id).toLowerCase() === wanted))
    ?.id;
}

/** Nobody here has links to nodes of other shards, or knows how they do. */
const strangerView = {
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
