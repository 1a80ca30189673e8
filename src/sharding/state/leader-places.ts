// On which machines the leaders of the shards are: each leader does most of its shard's work, so no machine is to have many while another has
// few.

import { addressParts, type ShardNode } from "./remote-shard.ts";
import type { ShardId } from "./slot-table.ts";

/** A shard with its nodes, the leader first. */
export interface LedShard {
  readonly id: ShardId;
  readonly nodes: readonly ShardNode[];
}

export interface Handover {
  readonly shard: ShardId;
  /** Who is to lead it. */
  readonly node: ShardNode;
}

/**
 * The handover that evens out most, of those that `isAllowed`; null when none does. Each one takes a leader from a machine that keeps at least
 * as many as the other then has, so one after the other they come to an end.
 */
export function nextHandover(
  shards: readonly LedShard[],
  isAllowed: (handover: Handover) => boolean,
): Handover | null {
  const counts = new Map<string, number>();
  for (const { nodes } of shards) {
    const host = hostOf(nodes[0]);
    counts.set(host, (counts.get(host) ?? 0) + 1);
  }
  let best: Handover | null = null;
  let bestGain = 1;
  for (const { id, nodes } of shards)
    for (const node of nodes.slice(1)) {
      const gain = (counts.get(hostOf(nodes[0])) ?? 0) - (counts.get(hostOf(node)) ?? 0);
      const handover = { shard: id, node };
      if (gain <= bestGain || !isAllowed(handover)) continue;
      best = handover;
      bestGain = gain;
    }
  return best;
}

function hostOf(node: ShardNode | undefined): string {
  return node === undefined ? "" : addressParts(node.address).host;
}
