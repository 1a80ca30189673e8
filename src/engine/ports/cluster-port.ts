// The cluster as a local command sees it. The node implements this port.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { ClientLink } from "../../shard-state/client-address.ts";
import type { ShardGossip } from "../../shard-state/remote-shard.ts";
import type { Problem } from "../../base/problems.ts";
import type { ClientPort, PeerHello } from "./client-port.ts";
import type { DiagnosticsPort } from "./diagnosis-ports.ts";
import type { HaltPort } from "./halt-port.ts";
import type { LifePort, MembershipPort } from "./membership-port.ts";
import type { ShardsPort } from "./shards-port.ts";
import type { SnapshotsPort } from "./snapshots-port.ts";
import type { CallsPort } from "./calls-port.ts";
import type { ClusterNodeView } from "../../shard-state/views/node-view.ts";

/** What a witness needs of the state after the entry at `index`, as JSON (node/witness/witness-state.ts). */
export interface WitnessState {
  readonly index: number;
  readonly text: string;
}

/** What both a node and a gateway know of the cluster. The commands that run on a gateway may use only this. */
export type CommonClusterPort = Pick<
  ClusterPort,
  | "afterEviction"
  | "afterOwnParts"
  | "afterPrepared"
  | "afterRelay"
  | "catchUp"
  | "clusterId"
  | "isBehind"
  | "isLoading"
  | "isWitness"
  | "keyspace"
  | "leading"
  | "nowMs"
  | "pushUsers"
  | "slots"
  | "stateError"
  | "waitForCopies"
  | "hasNewestState"
  | "hasShards"
>;

/** The cluster as a command may see and steer it; implemented by the node. Error texts come without a dash. */
export interface ClusterPort {
  readonly life: LifePort;
  readonly membership: MembershipPort;
  readonly snapshots: SnapshotsPort;
  readonly calls: CallsPort;
  readonly diagnostics: DiagnosticsPort;
  /** 32 characters, or "" before INIT and JOIN. */
  readonly clusterId: string;
  /** 0 before INIT and JOIN. */
  readonly nodeId: number;
  readonly currentTerm: number;
  /** Never true on a witness, which serves no client. */
  readonly leading: boolean;
  /** It leads, has applied the entries of earlier terms, and no follower can have acknowledged an entry before it. Otherwise it needs `catchUp` for that. */
  readonly hasNewestState: boolean;
  readonly isWitness: boolean;
  /** Null unless this node leads and serves. O(users + slots). */
  readonly stateForWitness: WitnessState | null;
  /** The leader of now, or the last one known to this process; 0 for none. */
  readonly lastLeaderId: number;
  /** This node is still loading its data, from its disk or from other nodes. */
  readonly isLoading: boolean;
  /** This node is loading or catching up, so it may lack users and passwords. Not so if it merely has no leader. */
  readonly isBehind: boolean;
  /** This node has applied what its leader has committed, except for the newest entries. */
  readonly hasCaughtUp: boolean;
  /** Empty while this node is healthy. */
  readonly problems: readonly Problem[];
  /** The time by which keys expire, in milliseconds since 1970. It may differ from this machine's, and also advances without a leader. */
  nowMs(): number;
  /** `NOCLUSTER …` or `LOADING …` while this node can take no part in the cluster's work, else null. */
  stateError(): string | null;
  /** `CLUSTERDOWN …` or `MOVED 0 host:port` unless this node leads, else null. It is the address for nodes; with `isEncrypted` the port for TLS. */
  leaderError(isEncrypted?: boolean): string | null;
  /** The ids that a cluster bootstrapped by this node would have; null once the node is joining or a member. */
  readonly prospect: { readonly clusterId: string; readonly nodeId: number } | null;
  /** Null before INIT and JOIN. */
  readonly halts: HaltPort | null;
  /**
   * Calls `done` with the number of other nodes that have the client's writes on disk, as soon as there are `wanted`, and after `timeoutMs`
   * (0: never) at the latest. A client has one such wait at a time.
   */
  waitForCopies(who: ClientPort, wanted: number, timeoutMs: number, done: (count: number) => void): void;
  /** Why this connection must not become a peer link (wrong cluster, wrong node, version), or null to let it in. */
  peerError(hello: PeerHello): string | null;
  /**
   * Calls `done` once the users and cluster-wide settings on this node have all changes that were acknowledged before, or after a short
   * time if the leader does not answer. False, without a call, if there is nothing to wait for.
   */
  catchUp(done: (hasCaughtUp: boolean) => void): boolean;
  /** Sends these users to the other shards. `done` is told whether all have them. False, without a call, if there is nothing to send. */
  pushUsers(names: readonly string[], done: (isEverywhere: boolean) => void): boolean;
  /**
   * Calls `done` once the other shards have the messages and subscriber counts up to the entry at `index` of that shard, or with null up to
   * the one that this node has applied last. The result is as for `catchUp`.
   */
  afterRelay(shardId: string, index: number | null, done: () => void): boolean;
  /** Waits until the shards have finished the cross-shard transactions that they have prepared. The result is as for `catchUp`. */
  afterPrepared(done: () => void): boolean;
  /** The same for the own shard alone. `haveRun` is false if that is not certain after `election-timeout`. */
  afterOwnParts(done: (haveRun: boolean) => void): boolean;
  /** On a leader: waits for the eviction that the applied writes have made due. The result is as for `catchUp`. */
  afterEviction(done: () => void): boolean;
  /** Whether cluster-wide options are replicated: this node is a member, and all members support that. See settings.ts. */
  readonly sharesSettings: boolean;
  /** Null while the cluster is the only shard, or below the feature level of cross-shard commands. */
  readonly shards: ShardsPort | null;
  readonly hasShards: boolean;
  /** This shard's gossip about itself, also while it is the only shard; null before INIT and JOIN. */
  readonly shardGossip: ShardGossip | null;
  /** The state that this node has applied, for diagnosis only; null before INIT and JOIN. */
  readonly keyspace: Keyspace | null;
  /** Of the entry that is being applied, or else of the last one that was. */
  readonly begunIndex: number;
  /** This process has applied only the entries after this one. */
  readonly restoredIndex: number;
  /**
   * All members. The leader comes first; while none is known, the one that led last if it is there, or else this node: a
   * cluster client that is shown no node at all gives up. The addresses are those for `link`, or without it the nodes' own.
   */
  slots(link?: ClientLink): readonly ClusterNodeView[];
}
