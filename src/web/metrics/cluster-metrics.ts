// Which cluster and shard a node belongs to, and CLUSTER INFO under the names that redis_exporter gives it.

import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import { clusterFields } from "../../sharding/state/views/shard-views.ts";
import type { MetricText } from "./metric-text.ts";

const helpByField: ReadonlyMap<string, string> = new Map([
  ["cluster_state", "1 while every slot has an owner and the node knows its leader."],
  ["cluster_slots_assigned", "Slots that have an owner."],
  ["cluster_slots_ok", "Slots for which the node serves or redirects."],
  ["cluster_slots_pfail", "Always 0: Raft has no suspected failures."],
  ["cluster_slots_fail", "Slots that have an owner, while the state is not ok."],
  ["cluster_known_nodes", "Nodes of all shards."],
  ["cluster_size", "Shards that own slots."],
]);

/** Adds them all. */
export function addClusterMetrics(text: MetricText, cluster: ClusterPort): void {
  const { clusterId, keyspace, nodeId } = cluster;
  if (clusterId !== "") {
    const help = "Always 1; the labels name the cluster, the shard and the node, to join other metrics with.";
    const labels = {
      cluster_id: keyspace?.shard?.shardedClusterId || clusterId,
      shard: clusterId,
      node: nodeId,
    };
    text.single({ name: "vlot_raft_info", kind: "gauge", help }, 1, labels);
  }
  for (const [field, value] of clusterFields(cluster)) {
    const help = helpByField.get(field);
    const number = typeof value === "number" ? value : Number(value === "ok");
    if (help !== undefined) text.single({ name: `redis_${field}`, kind: "gauge", help }, number);
  }
}
