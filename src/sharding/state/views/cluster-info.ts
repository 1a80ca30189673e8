// The state of the whole cluster in the terms of Redis Cluster, for CLUSTER INFO and the metrics.

import { slotCount } from "../slots.ts";
import type { ViewedCluster } from "./node-view.ts";
import { shardsAround } from "./shard-views.ts";

interface ReportedCluster extends ViewedCluster {
  readonly currentTerm: number;
  stateError(): string | null;
}

/** The fields of CLUSTER INFO. */
export function clusterFields(cluster: ReportedCluster): readonly (readonly [string, string | number])[] {
  const members = cluster.clusterId === "" ? [] : cluster.slots();
  const shards = members.length === 0 ? [] : shardsAround(cluster, members, {});
  const assigned = shards.reduce(
    (sum, { slots }) => slots.reduce((ofShard, { first, last }) => ofShard + last - first + 1, sum),
    0,
  );
  // Redis' meaning of ok: this node can take queries for every slot, here or by sending the client on.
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
