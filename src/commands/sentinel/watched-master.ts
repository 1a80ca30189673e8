// The cluster as a Sentinel shows it: one master, its replicas, and a Sentinel at each node's own address. Which node is the
// master is the cluster's decision and not a Sentinel's, so every node can tell.

import type { Config } from "../../config/config.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { ClientLink } from "../../shard-state/client-address.ts";
import { type ClusterNodeView, dataNodes } from "../../shard-state/views/node-view.ts";

/** The master name in Redis' example configuration, which most deployments keep. */
const usualName = "mymaster";

export interface WatchedMaster {
  readonly master: ClusterNodeView;
  /** This node knows no leader. It shows the last known one as master, as a Sentinel does until a failover ends. */
  readonly isLost: boolean;
  readonly nodes: readonly ClusterNodeView[];
  /** All data nodes but the master. */
  readonly replicas: readonly ClusterNodeView[];
  /** All members but this node. */
  readonly sentinels: readonly ClusterNodeView[];
}

/**
 * Null while this node belongs to no cluster, or has heard of no leader since it was started. The addresses are those for
 * `link`, or without it the nodes' own.
 */
export function watchedMaster(cluster: ClusterPort, link?: ClientLink): WatchedMaster | null {
  if (cluster.clusterId === "") return null;
  const nodes = cluster.slots(link);
  const leader = nodes.find((node) => node.leader);
  const master = leader ?? nodes.find(({ id }) => id === cluster.lastLeaderId);
  if (master === undefined) return null;
  return {
    master,
    isLost: leader === undefined,
    nodes,
    replicas: dataNodes(nodes).filter((node) => node !== master),
    sentinels: nodes.filter(({ myself }) => !myself),
  };
}

/** Whether this node has no connection to the other node. */
export function isDown({ connected, myself }: ClusterNodeView): boolean {
  return !connected && !myself;
}

/** The master's name in listings and events, unless a client has used another name. */
export function masterName(config: Config): string {
  return config.get("cluster-name") || usualName;
}

/** A cluster without a name accepts every master name, so that applications can keep the one from their Sentinel configuration. */
export function isNameOfMaster(config: Config, name: string): boolean {
  const own = config.get("cluster-name");
  return own === "" || own === name;
}
