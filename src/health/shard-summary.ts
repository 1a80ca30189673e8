// A one-line summary of a shard, for a list of all shards.

import type { NodeView } from "./node-view.ts";

export interface ShardSummary {
  /** From 1 on, in the order of the view. */
  readonly number: number;
  /** As `0-99,105`; "" for none. */
  readonly slots: string;
  /** Its address; null without one. */
  readonly leader: string | null;
  /** As the leader has them; null without one. */
  readonly keys: number | null;
  readonly memoryBytes: number | null;
  readonly answering: number;
  /** More than half of its nodes answer. */
  readonly hasMajority: boolean;
  /** All but the leader. */
  readonly others: readonly NodeView[];
}

/** Of all shards of a cluster. */
export function shardSummaries(
  shards: readonly { readonly slots: string; readonly nodes: readonly NodeView[] }[],
): readonly ShardSummary[] {
  return shards.map(({ slots, nodes }, at) => {
    const leader = nodes.find(({ role, problem }) => role === "leader" && problem === null);
    const answering = nodes.filter(({ problem }) => problem === null).length;
    const voters = nodes.filter(({ isNonVoting }) => !isNonVoting);
    return {
      number: at + 1,
      slots,
      leader: leader?.address ?? null,
      keys: leader?.keys ?? null,
      memoryBytes: leader?.memoryBytes ?? null,
      answering,
      hasMajority: voters.filter(({ problem }) => problem === null).length * 2 > voters.length,
      others: nodes.filter((node) => node !== leader),
    };
  });
}
