// The state of the cluster and the names of this node and its shard.

import { errors } from "../../resp/errors.ts";
import type { LocalCommand } from "../../engine/command.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import { clusterFacts, nameIn, shardIdOf, slotCount } from "./members.ts";
import { shardsAround } from "./shard-views.ts";

const info: LocalCommand = {
  ...clusterFacts,
  name: "info",
  summary: "Returns information about the state of a node.",
  tips: ["nondeterministic_output"],
  run({ cluster, reply }) {
    reply.verbatim(
      "txt",
      clusterFields(cluster)
        .map(([name, value]) => `${name}:${value}\r\n`)
        .join(""),
    );
  },
};

/** The fields of CLUSTER INFO. */
export function clusterFields(cluster: ClusterPort): readonly (readonly [string, string | number])[] {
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

const myId: LocalCommand = {
  ...clusterFacts,
  name: "myid",
  summary: "Returns the ID of a node.",
  run: (context) => writeName(context, (id, nodeId) => nameIn(id, nodeId)),
};

const myShardId: LocalCommand = {
  ...clusterFacts,
  name: "myshardid",
  summary: "Returns the ID of the shard that a node belongs to, the same on all nodes.",
  since: "7.2.0",
  run: (context) => writeName(context, (id) => nameIn(id, 0)),
};

/** A node without cluster has the names that it would have in one of its own. */
function writeName(
  { reply, cluster }: LocalContext,
  name: (shardId: string, nodeId: number) => string,
): void {
  const { clusterId, nodeId, prospect } = cluster;
  if (clusterId !== "") reply.bulk(name(shardIdOf(cluster), nodeId));
  else if (prospect !== null) reply.bulk(name(prospect.clusterId, prospect.nodeId));
  else reply.error(cluster.stateError() ?? errors.noCluster);
}

export const stateCommands: readonly LocalCommand[] = [info, myId, myShardId];
