// The cluster as a local command sees it. The node implements this port.

import type { Address } from "../../config/option.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Announced, ClientLink } from "../../sharding/state/client-address.ts";
import type { ShardGossip } from "../../sharding/state/remote-shard.ts";
import type { SlotRange } from "../../sharding/state/slots.ts";
import type { ClientPort, PeerHello } from "./client-port.ts";
import type { HaltPort } from "./halt-port.ts";
import type { ShardsPort } from "./shards-port.ts";

/** What became of commands for another server. */
export interface SentElsewhere {
  /** As far as they came. */
  readonly answers: readonly ReplyValue[];
  /** At what it has failed; null when all answers are there. Only time makes `connecting` fail: who is refused cannot write. */
  readonly problem: "connecting" | "writing" | "reading" | null;
}

/** The cluster as a command may see and steer it; implemented by the node. Error texts come without a dash. */
export interface ClusterPort {
  /** 32 characters, or "" before INIT and JOIN. */
  readonly clusterId: string;
  /** 0 before INIT and JOIN. */
  readonly nodeId: number;
  readonly currentTerm: number;
  readonly leading: boolean;
  /** The leader of now, or the last one known to this process; 0 for none. */
  readonly lastLeaderId: number;
  /** This node was removed from its cluster: it puts its files aside and ends. */
  readonly isLeaving: boolean;
  /** This node has yet to get its data from its disk or from the others: it can say nothing of them. */
  readonly isLoading: boolean;
  /** `NOCLUSTER …` or `LOADING …` while this node can take no part in the cluster's work, else null. */
  stateError(): string | null;
  /** `CLUSTERDOWN …` or `MOVED 0 host:port` unless this node leads, else null. It is the address for nodes; with `isEncrypted` the port for TLS. */
  leaderError(isEncrypted?: boolean): string | null;
  /** The names that a cluster founded by this node would have; null once it belongs to one, or is about to. */
  readonly prospect: { readonly clusterId: string; readonly nodeId: number } | null;
  /**
   * Founds a cluster that owns `slots`, all if there are none named. `clusterId` is undefined for a random one. Answers with the
   * cluster's id or an error text.
   */
  init(
    clusterId: string | undefined,
    slots?: readonly SlotRange[] | null,
  ): { readonly clusterId: string } | { readonly error: string };
  /** `replacedId` is the member whose place this node is to take; 0 for a place of its own. */
  join(
    addresses: readonly { host: string; port: number }[],
    replacedId: number,
    done: (error: string | null) => void,
  ): void;
  /**
   * Has this node leave its cluster, which loses its data if there is no other node; `done` is told when it is one without cluster again,
   * or why it stays.
   */
  leave(done: (error: string | null) => void): void;
  /** Why a node whose build has feature level `level` cannot become a member; null when it can. */
  levelError(level: number): string | null;
  /** `id` 0 picks a random one. To be asked of any node; the error of one that does not lead says why. */
  addNode(
    newcomer: NewNode,
    done: (result: { readonly id: number; readonly clusterId: string } | { readonly error: string }) => void,
  ): void;
  /** Makes a member a non-voting replica, or lets it vote as soon as it has caught up. */
  setVoting(id: number, mayVote: boolean, done: (error: string | null) => void): void;
  removeNode(id: number, done: (error: string | null) => void): void;
  /** Node `id` goes and node `by` comes in its place, as a learner; `by` 0 picks a random id. */
  replaceNode(
    id: number,
    by: NewNode,
    done: (result: { readonly id: number; readonly clusterId: string } | { readonly error: string }) => void,
  ): void;
  /**
   * Lists member `id` at the address where it is reached now. To be asked of any node: one that does not lead answers with
   * an error, but tries to reach `id` there from now on.
   */
  moveNode(
    id: number,
    address: { readonly host: string; readonly port: number },
    done: (result: { readonly id: number; readonly clusterId: string } | { readonly error: string }) => void,
  ): void;
  /** `target` 0 picks the most caught-up voter. */
  transferLeadership(target: number, done: (error: string | null) => void): void;
  timeoutNow(): string | null;
  /** Null before INIT and JOIN. */
  readonly halts: HaltPort | null;
  /**
   * Tells `done` on how many other nodes' disks everything is that is committed now, when there are `wanted`, and after
   * `timeoutMs` (0: never) at the latest. `who` waits once at a time.
   */
  waitForCopies(who: ClientPort, wanted: number, timeoutMs: number, done: (count: number) => void): void;
  /** Has a snapshot made of all that is applied here; `done` is told when it is in force. */
  save(done: (error: string | null) => void): void;
  /** A snapshot is being made. */
  readonly isSaving: boolean;
  /** When the last one was made, in seconds since 1970; null when this process has made none. */
  readonly lastSaveSeconds: number | null;
  /** Lends a snapshot that covers every write acknowledged before now, on a leader; see RAFT.SNAPSHOT. */
  lendSnapshot(
    format: "snapshot" | "rdb",
    done: (result: ExportedSnapshot | { readonly error: string }) => void,
  ): void;
  /** Up to `count` bytes of it from `offset` on, "" at the end; null when it is not lent any more. */
  readSnapshot(id: string, offset: number, count: number): string | null;
  /** False when it was not lent. */
  giveBackSnapshot(id: string): boolean;
  usedNodeIds(): readonly number[];
  /** What this node is, for nodes that look for a cluster or want to found one (RAFT.BOOTSTRAP STATE). */
  bootstrapFields(): readonly string[];
  /**
   * Whether this node, still without cluster, will join the one that the node at `address` founds, and no other;
   * `gaveWay` are the addresses of nodes that have promised to join one with a lower address than their own.
   */
  promiseFounder(address: string, gaveWay: readonly string[]): boolean;
  /** Why this connection must not become a peer link (wrong cluster, wrong node, version), or null to let it in. */
  peerError(hello: PeerHello): string | null;
  /** Runs a data command on this node's own keyspace, past the log; for diagnosis only. */
  executeLocally(args: readonly string[], reply: Reply): void;
  /**
   * Calls `done` once the users and cluster-wide settings on this node have all changes that were acknowledged before, or after a short
   * time if the leader does not answer. False, without a call, if there is nothing to wait for.
   */
  catchUp(done: (hasCaughtUp: boolean) => void): boolean;
  /** Sends these users to the other shards. `done` is told whether all have them. False, without a call, if there is nothing to send. */
  pushUsers(names: readonly string[], done: (isEverywhere: boolean) => void): boolean;
  /** Calls `done` once the other shards have the messages up to the entry at `index` of that shard; the result is as for `catchUp`. */
  afterRelay(shardId: string, index: number, done: () => void): boolean;
  /** Options of the cluster are told to all nodes: this one is a member, and all members understand it. See settings.ts. */
  readonly sharesSettings: boolean;
  /**
   * Gives the write `args` as this node, through the leader if that is another, for a command that cannot be forwarded. `done` gets
   * the error reply, or null when it has answered otherwise; without a leader at once.
   */
  write(args: readonly string[], done: (error: string | null) => void): void;
  /** Has a data command run where the data are, as this node. `done` gets its answer, an error where it could not run. */
  ask(
    call: { readonly args: readonly string[]; readonly dbIndex: number },
    done: (answer: ReplyValue) => void,
  ): void;
  /** Sends commands to another server, which may be silent for `timeoutMs`, and gives its answers. */
  sendElsewhere(
    sent: {
      readonly address: Address;
      readonly commands: readonly (readonly string[])[];
      readonly timeoutMs: number;
    },
    done: (result: SentElsewhere) => void,
  ): void;
  /** Sends a command to a node of another cluster or shard, as one of its own nodes would; null when no answer came. */
  askOther(
    address: { readonly host: string; readonly port: number },
    args: readonly string[],
    done: (answer: ReplyValue | null) => void,
  ): void;
  /** Null while the cluster is the only shard, or below the feature level of cross-shard commands. */
  readonly shards: ShardsPort | null;
  /** What this cluster would tell others of itself, as one of several shards or to become one; null before INIT and JOIN. */
  readonly shardGossip: ShardGossip | null;
  /** Sends the leader an administrative command as this node; `done` gets its error, or null when it has answered otherwise. */
  askLeader(args: readonly string[], done: (error: string | null) => void): void;
  /** What this node has applied, to look at for diagnosis; null before INIT and JOIN. */
  readonly keyspace: Keyspace | null;
  /** [index of the last applied entry, digest of the keyspace there]; equal indexes must give equal digests. */
  digest(): { readonly appliedIndex: number; readonly digest: string };
  /** Notes when each of the last `entries` entries of the log was where, from now on; 0 ends that. */
  traceWrites(entries: number): void;
  /** What it has noted, as lines for people. */
  writeTrace(): readonly string[];
  /**
   * All members. The leader comes first; while none is known, the one that led last if it is there, or else this node: a
   * cluster client that is shown no node at all gives up. The addresses are those for `link`, or without it the nodes' own.
   */
  slots(link?: ClientLink): readonly ClusterNodeView[];
}

/** A node that is to become a member. */
export interface NewNode {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  /** It is to be a non-voting replica. */
  readonly staysLearner?: true;
}

/** A snapshot that a client may read. */
export interface ExportedSnapshot {
  readonly id: string;
  /** The last entry of the log that it covers. */
  readonly index: number;
  readonly sizeBytes: number;
  /** CRC-32 of all bytes. */
  readonly checksum: number;
}

/** One node of the cluster as CLUSTER SLOTS and its kin show it. */
export interface ClusterNodeView {
  readonly id: number;
  readonly host: string;
  /** For clients that come as the one who asks: by TLS or without. */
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
  /** How long the link to it has been there, and what waits to be sent on it. */
  readonly connectedForMs: number;
  readonly queuedBytes: number;
  /** Last log index that this node knows to be on that node's disk; 0 when it cannot tell. */
  readonly matchIndex: number;
}
