// What the router needs of the process that it runs in: a node, or a gateway.

import type { ClusterNode } from "../node/cluster-node.ts";

/** A gateway is routed like a follower: its `disposition` is never `serve`, so it is never asked what only a leader is. */
export type RoutedNode = Pick<
  ClusterNode,
  | "answerAtOnce"
  | "answerStale"
  | "awaitsOwners"
  | "bootstrapWithoutSlots"
  | "catchUp"
  | "clusterId"
  | "crossShard"
  | "disposition"
  | "forget"
  | "holdRefusal"
  | "holds"
  | "isAwaitingCall"
  | "isClosing"
  | "isForOwnSlot"
  | "isWitness"
  | "keyspace"
  | "leading"
  | "limitRefusal"
  | "pauseExpiry"
  | "pins"
  | "prospect"
  | "refusal"
  | "remoteShards"
  | "shardRefusal"
  | "submitProxied"
  | "submitRead"
  | "submitWrite"
  | "unblock"
  | "waitRefusal"
  | "witnessRefusal"
  | "writeRefusal"
>;
