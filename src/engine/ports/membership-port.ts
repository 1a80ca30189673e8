// Changes of membership and leadership, as local commands request them.

import type { SlotRange } from "../../shard-state/slots.ts";

/** The id of the member and of its cluster, or the error reply. */
export type AddResult = { readonly id: number; readonly clusterId: string } | { readonly error: string };

export interface MembershipPort {
  /** Only on a member of a cluster. */
  readonly administration: AdministrationPort;
  /**
   * Makes this node leave its cluster, whose data are lost if there is no other node. `done` gets null once the node has no cluster, or the
   * reason why it stays.
   */
  leave(done: (error: string | null) => void): void;
  /** Why a node whose build has feature level `level` cannot become a member; null when it can. */
  levelError(level: number): string | null;
  /** `id` 0 picks a random one. To be asked of any node; the error of one that does not lead says why. */
  addNode(newcomer: NewNode, done: (result: AddResult) => void): void;
  /**
   * For a node that asks for a place at `address`: `done` gets null if it and the members reach each other, and otherwise the error reply.
   * It gets null at once if this node does not lead, or a member has that address.
   */
  admitNode(
    address: { readonly host: string; readonly port: number },
    done: (error: string | null) => void,
  ): void;
  /** The same for this member alone, at the leader's request. */
  checkNode(
    address: { readonly host: string; readonly port: number },
    done: (error: string | null) => void,
  ): void;
  /** Records a new address of member `id`. A node that does not lead answers with an error, but uses the new address from now on. */
  moveNode(
    id: number,
    address: { readonly host: string; readonly port: number },
    asker: "node" | "operator",
    done: (result: AddResult) => void,
  ): void;
  /**
   * Why a node at `address` may not ask for the place of member `id`: that member still answers, or the node is a copy with another
   * `clusterName`. Null if it may.
   */
  claimError(
    id: number,
    address: { readonly host: string; readonly port: number },
    clusterName?: string,
  ): string | null;
  /** Why the former member `id` may not join again by itself; null if it was removed for `dead-member-timeout`. */
  rejoinError(id: number): string | null;
  usedNodeIds(): readonly number[];
  /** Node `id` is shutting down. `done` gets null if it may exit, because a spare has its vote or none can take it. A follower asks its leader. */
  handOverVote(id: number, done: (error: string | null) => void): void;
}

export interface AdministrationPort {
  /** Makes a member a non-voting replica, or lets it vote as soon as it has caught up. */
  setVoting(id: number, mayVote: boolean, done: (error: string | null) => void): void;
  removeNode(id: number, done: (error: string | null) => void): void;
  /** Replaces member `id` by the node `by`, which begins as a learner. Its id 0 picks a random one. */
  replaceNode(id: number, by: NewNode, done: (result: AddResult) => void): void;
  /** `target` 0 picks the most caught-up voter. */
  transferLeadership(target: number, done: (error: string | null) => void): void;
  timeoutNow(): string | null;
  /** Sets the cluster's time back to the clocks. `done` gets an error reply, or by how many milliseconds. */
  resetTime(keepsTtls: boolean, done: (result: string | number) => void): void;
}

/** A node that is to become a member. */
export interface NewNode {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  /** It is to be a non-voting replica. */
  readonly staysLearner?: true;
  readonly isWitness?: true;
}

/** The id of the new cluster, or the error reply. */
export type InitResult = { readonly clusterId: string } | { readonly error: string };

/** How a node without a cluster bootstraps or joins one. */
export interface LifePort {
  /** RAFT.CLUSTER INIT: bootstraps a cluster. `clusterId` is undefined for a random one. */
  init(clusterId: string | undefined): InitResult;
  /** Bootstraps a shard that owns `slots`, for a command that needs one. A former member refuses that until it has been reset. */
  initShard(slots: readonly SlotRange[]): InitResult;
  /** For CLUSTER RESET on a node that is leaving or has no cluster: it forgets its former cluster. False on any other node. */
  reset(): boolean;
  /** `replacedId` is the member whose place this node is to take; 0 for a place of its own. */
  join(
    addresses: readonly { host: string; port: number }[],
    replacedId: number,
    done: (error: string | null) => void,
  ): void;
  /** Names this process to other nodes; "" below feature level 17. */
  readonly process: string;
  /** RAFT.CLUSTER REJOIN: a node that has diverged, or is a second cluster, keeps its files and joins as a new node. */
  rejoin(done: (error: string | null) => void): void;
  /** This node's state, for nodes that search for a cluster or want to bootstrap one (RAFT.BOOTSTRAP STATE). */
  bootstrapFields(): readonly string[];
  /** Whether this node has the committed entries of a former member, up to the given one: `covered`, or why its files should be kept. */
  compareHistory(former: {
    clusterId: string;
    nodeId: number;
    index: number;
    term: number;
    crc: number;
    terms: readonly (readonly [term: number, firstIndex: number, crc: number])[];
  }): string;
  /** `done` gets null if the process with this nonce answers at `address`, and otherwise the error reply. */
  reach(
    address: { readonly host: string; readonly port: number },
    nonce: string,
    done: (error: string | null) => void,
  ): void;
  /** Another empty node names itself. Returns the addresses and nonces, in turn, of the empty nodes that this one has heard of. */
  meet(address: string, nonce: string): readonly string[];
  /**
   * Asks for this node's bootstrap vote: whether it will join the cluster that the node at `address` bootstraps, and no other.
   * `gaveWay` are the addresses of nodes that have voted for a node with a lower address than their own.
   */
  promiseFounder(address: string, gaveWay: readonly string[]): boolean;
}
