// What the other shards remember of a shard that is permanently lost (takeover.ts).

import type { ShardNode } from "./remote-shard.ts";
import type { ShardId } from "./slot-table.ts";

/** A placeholder for a list of nodes that must not be empty, when no node is known. */
export const unknownNode: ShardNode = { id: 0, tlsPort: 0, address: "unknown:0" };

/** A shard that an operator has declared lost. */
export interface LostShard {
  /** The shard that has replaced it; "" until one has. */
  readonly successor: ShardId;
  /** The last known nodes; at least one. */
  readonly nodes: readonly ShardNode[];
}

/** The shard that now stands for `id`: the last in its chain of successors, or `id` itself if it has none. */
export function finalSuccessorOf(lost: ReadonlyMap<ShardId, LostShard>, id: ShardId): ShardId {
  let successor = id;
  for (let steps = 0; steps < lost.size; steps++) successor = lost.get(successor)?.successor || successor;
  return successor;
}
