// Balances the shards' leaders over the machines, because a leader does most of its shard's work.

import { addressParts, type ShardNode } from "./remote-shard.ts";
import type { ShardId } from "./slot-table.ts";

/** A shard with its nodes, the leader first. */
export interface LedShard {
  readonly id: ShardId;
  readonly nodes: readonly ShardNode[];
}

export interface Handover {
  readonly shard: ShardId;
  /** The node that is to become leader. */
  readonly node: ShardNode;
}

/**
 * The allowed leadership transfer that improves the balance most; null if none improves it. After a transfer, the old machine has
 * at least as many leaders as the new one, so a series of transfers terminates.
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
