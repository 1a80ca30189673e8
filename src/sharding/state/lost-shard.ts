// What the other shards remember of a shard that is lost for good (takeover.ts).

import type { ShardNode } from "./remote-shard.ts";
import type { ShardId } from "./slot-table.ts";

/** Stands where a list of nodes must have one, and none is known. */
export const unknownNode: ShardNode = { id: 0, tlsPort: 0, address: "unknown:0" };

/** A shard that an operator has declared lost. */
export interface LostShard {
  /** The shard that has replaced it; "" until one has. */
  readonly successor: ShardId;
  /** Where its nodes were last; at least one. */
  readonly nodes: readonly ShardNode[];
}

/** The shard that stands for `id` now: the last of its successors, or itself. */
export function heirOf(lost: ReadonlyMap<ShardId, LostShard>, id: ShardId): ShardId {
  let heir = id;
  for (let steps = 0; steps < lost.size; steps++) heir = lost.get(heir)?.successor || heir;
  return heir;
}
