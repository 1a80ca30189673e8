// The follower mode that is in effect on a node.

import type { Config } from "../config/config.ts";
import type { FollowerMode } from "./ports/client-port.ts";
import type { ClusterPort } from "./ports/cluster-port.ts";

/**
 * Returns a function that gives the current mode. With `cluster-enabled no`, clients cannot learn that there are several shards, so the
 * shards act as one server whatever `follower-mode` is.
 */
export function watchFollowerMode(
  config: Config,
  cluster: Pick<ClusterPort, "keyspace">,
): () => FollowerMode {
  const configured = config.watch("follower-mode");
  if (config.get("cluster-enabled")) return configured;
  return () => ((cluster.keyspace?.shard?.remoteShards.size ?? 0) > 0 ? "standalone" : configured());
}
