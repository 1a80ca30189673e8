// Planted bugs of clusters that become one: each a protection without which two shards of a sharded cluster would own one slot.

import type { Mutant } from "./mutant.ts";

export const shardedClusters: readonly Mutant[] = [
  {
    name: "slot-granted-twice",
    summary: "the founder of a sharded cluster gives slots away that have an owner",
    histories: "shardedClusters",
    edits: [
      {
        file: "shard-state/sharded-cluster.ts",
        find: 'if (owner !== "" && owner !== to) return slot;',
        replace: 'if (owner === "?") return slot;',
      },
    ],
  },
  {
    name: "admitted-by-hearsay",
    summary: "gossip of a sharded cluster is taken for its word that the slots are there for the joiner",
    histories: "shardedClusters",
    edits: [
      {
        file: "shard-state/shard.ts",
        find: "if (!isPledged(this)) this.meet(gossip);",
        replace: "this.meet(gossip);",
      },
    ],
  },
  {
    name: "admitted-by-departure",
    summary: "a joiner that hears of a shard which has left takes itself for admitted",
    histories: "shardedClusters",
    edits: [
      {
        file: "shard-state/sharded-cluster.ts",
        find: "if (shard.departed.has(id) || isPledged(shard)) return true;",
        replace: "if (shard.departed.has(id)) return true;",
      },
    ],
  },
];
