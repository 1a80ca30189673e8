// A node as cluster clients are shown it: its name, its role and its address.

import { addressFor, type Announced, type ClientLink } from "../client-address.ts";
import type { Shard } from "../shard.ts";

/** One node of the cluster as CLUSTER SLOTS and its kin show it. */
export interface ClusterNodeView {
  readonly id: number;
  readonly host: string;
  /** The TLS port if the asking client uses TLS, and otherwise the plain port. */
  readonly port: number;
  /** 0 when there is none, or none is known. */
  readonly tlsPort: number;
  /** Where other nodes reach it. */
  readonly peerPort: number;
  readonly announced: Announced;
  readonly leader: boolean;
  readonly myself: boolean;
  readonly connected: boolean;
  /** Votes, and may be elected; else it has yet to catch up, or is a non-voting replica. */
  readonly voting: boolean;
  /** It is a non-voting replica. */
  readonly staysLearner: boolean;
  readonly isSpare?: true | undefined;
  /** It has no data, and clients are not told of it. */
  readonly isWitness?: true | undefined;
  /** How long the link to the node has been open, and how many bytes wait to be sent on it. */
  readonly connectedForMs: number;
  readonly queuedBytes: number;
  /** Last log index that this node knows to be on that node's disk; 0 when it cannot tell. */
  readonly matchIndex: number;
}

/** What the views need of the node that answers; `ClusterPort` has it. */
export interface ViewedCluster {
  readonly clusterId: string;
  readonly keyspace: { readonly shard: Shard | null; readonly settings: ReadonlyMap<string, string> } | null;
  slots(link?: ClientLink): readonly ClusterNodeView[];
}

/** Those of `nodes` that clients may be sent to. */
export function dataNodes(nodes: readonly ClusterNodeView[]): readonly ClusterNodeView[] {
  return nodes.filter(({ isWitness }) => !isWitness);
}

const nodeIdHexDigits = 8;

/** A node's name of 40 hex digits: the cluster's id and the node's, as RedisRaft composes it. */
export function nodeName(cluster: ViewedCluster, id: number): string {
  return nameIn(shardIdOf(cluster), id);
}

/** The id of this node's shard. It is the cluster's id, unless the cluster was bootstrapped from the data of a shard. */
export function shardIdOf({ clusterId, keyspace }: ViewedCluster): string {
  return keyspace?.shard?.id ?? clusterId;
}

/** The name of node `id` of shard `shardId`. */
export function nameIn(shardId: string, id: number): string {
  return shardId + id.toString(16).padStart(nodeIdHexDigits, "0");
}

/** `view`, which has the node's own address, with the address for a client that is connected by `link`. */
export function viewFor(link: ClientLink, view: ClusterNodeView): ClusterNodeView {
  return { ...view, ...addressFor(link, view, view.announced) };
}
