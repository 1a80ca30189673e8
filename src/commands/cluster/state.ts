// The state of the cluster and the names of this node and its shard.

import { errors } from "../../resp/errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { clusterFields } from "../../shard-state/views/shard-views.ts";
import { clusterFacts } from "./members.ts";
import { nameIn, shardIdOf } from "../../shard-state/views/node-view.ts";

const info = localCommand({
  ...clusterFacts,
  name: "cluster|info",
  summary: "Tells whether the cluster serves, and counts its slots and nodes.",
  tips: ["nondeterministic_output"],
  run({ cluster, reply }) {
    reply.verbatim(
      "txt",
      clusterFields(cluster)
        .map(([name, value]) => `${name}:${value}\r\n`)
        .join(""),
    );
  },
});

const myId = localCommand({
  ...clusterFacts,
  name: "cluster|myid",
  summary: "Returns this node's id in the form that CLUSTER NODES shows.",
  run: (context) => writeName(context, (id, nodeId) => nameIn(id, nodeId)),
});

const myShardId = localCommand({
  ...clusterFacts,
  name: "cluster|myshardid",
  summary: "Returns the ID of the shard that a node belongs to, the same on all nodes.",
  since: "7.2.0",
  run: (context) => writeName(context, (id) => nameIn(id, 0)),
});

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
