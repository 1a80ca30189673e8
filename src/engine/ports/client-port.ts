// A client's connection as a local command sees it. The server implements this port.

import type { OptionValue } from "../../config/options.ts";
import type { Reply } from "../../resp/reply.ts";
import type { ClientLink } from "../../sharding/state/client-address.ts";
import type { LocalCommand } from "../command.ts";
import type { Transaction } from "../transactions/transaction.ts";
import type { RedisReplicaPort, ReplicaHandshake, SyncRequest } from "./redis-replicas.ts";

/** An answer that comes later. The client's following commands wait for it. */
export interface LaterReply {
  /** Writes the answer and lets the client continue; only the first call counts. */
  answer(write: (reply: Reply) => void): void;
}

/** What CLIENT LIST and CLIENT KILL select by. */
export type ClientType = "normal" | "master" | "replica" | "pubsub";

/**
 * Which replies a client wants (CLIENT REPLY): `skip-next` drops those of the next command, `skip` those of the one
 * that runs now. `off-after-skip` is `off` in a transaction that has said SKIP before, which an ON in it does not take back.
 */
export type ReplyMode = "on" | "off" | "off-after-skip" | "skip-next" | "skip";

/** What clients listen to: channels, all channels whose names match a pattern, shard channels. */
export type SubscriptionKind = "channel" | "pattern" | "shard";

/** What one client listens to. */
export interface SubscriberPort {
  readonly isActive: boolean;
  /** In the order of subscription. */
  names(kind: SubscriptionKind): readonly string[];
  count(kind: SubscriptionKind): number;
  /** No effect when it listens to that already, or does not listen to what is removed. */
  add(kind: SubscriptionKind, name: string): void;
  remove(kind: SubscriptionKind, name: string): void;
}

/** How a client that caches what it reads wants to hear of changes (CLIENT TRACKING). */
export interface TrackingOptions {
  /** The client that hears in its place; 0 for itself. */
  readonly redirectId: number;
  /** It hears of all keys with its prefixes, read or not. */
  readonly isBroadcast: boolean;
  /** It keeps only what CLIENT CACHING announces, or all but that. */
  readonly optIn: boolean;
  readonly optOut: boolean;
  /** It does not hear of its own changes. */
  readonly noLoop: boolean;
  readonly prefixes: readonly string[];
}

export interface TrackingPort extends TrackingOptions {
  readonly isRedirectBroken: boolean;
  /** CLIENT CACHING was the last command: it speaks of the next one. */
  isCachingGiven: boolean;
}

/** What one client gets without asking for it at that moment. */
export interface InboxPort {
  /** Where messages go, also while `ClientPort.replyMode` drops replies. */
  readonly messages: Reply;
  readonly subscriber: SubscriberPort;
  /** Null while it is off. */
  readonly tracking: TrackingPort | null;
  /** Turns tracking on with these options, or off for null. Prefixes add to those that it has. */
  track(options: TrackingOptions | null): void;
  /** Shows the client all that the clients of this node send from now on. */
  monitor(): void;
  /** Holds the client's replies until the replicated subscriber counts have its last change. */
  confirmWhenReported(): void;
}

export type FollowerMode = OptionValue<"follower-mode">;

/** A client's connection as a command may see and change it. */
export interface ClientPort {
  readonly id: number;
  readonly type: ClientType;
  /** Where its answers go now; drops them while `replyMode` says so. */
  readonly reply: Reply;
  readonly inbox: InboxPort;
  /** `ip:port`, IPv6 in brackets, as Redis prints it. */
  readonly address: string;
  readonly localAddress: string;
  /** Null for a connection that is not encrypted. */
  readonly encryption: Encryption | null;
  /** Decides which addresses of nodes it is shown. */
  readonly link: ClientLink;
  /** Empty when the client has set none; so are the library's. */
  name: string;
  libraryName: string;
  libraryVersion: string;
  /** It has sent CLIENT CAPA REDIRECT. */
  hasRedirectCapability: boolean;
  dbIndex: number;
  /** Whose permissions count for it. */
  readonly user: string;
  readonly access: ClientAccessPort;
  noEvict: boolean;
  noTouch: boolean;
  /** READONLY was sent: the client accepts reads from a replica. */
  readOnly: boolean;
  /** That of the node, unless the kind of its connection has its own. */
  readonly followerMode: FollowerMode;
  /** It has sent a command that only cluster clients send. */
  readonly followsRedirects: boolean;
  readonly handshake: ReplicaHandshake;
  /** Null unless it reads the replication stream. */
  readonly replica: RedisReplicaPort | null;
  /** What it has begun with MULTI or WATCH. */
  readonly transaction: Transaction;
  protocol: 2 | 3;
  replyMode: ReplyMode;
  /** The line of CLIENT INFO and CLIENT LIST, without line end. */
  describe(): string;
  /** Back to the state of a new connection (RESET); the library's name stays, as in Redis. */
  reset(): void;
  /** Closes the connection once all replies have been written; what the client sent after this command is dropped. */
  closeAfterReplies(): void;
  /** False for a command of a transaction, whose others are not to be held up. */
  readonly mayWait: boolean;
  /** Answers with a reply that is already encoded in the client's protocol; the bytes are valid only during the call. */
  pass(encoded: Uint8Array): void;
  /**
   * Writes the answers of several commands, one after the other: those in `encoded`, in their order, and at the places that
   * `locals` name (in ascending order) those of commands that run now, each when the one before has answered.
   */
  runInOrder(locals: readonly PlacedCommand[], encoded: readonly Uint8Array[]): void;
  /** The command's answer comes later; call at most once a command, and write nothing to `reply` then. */
  answerLater(): LaterReply;
  /**
   * Turns the connection over to the peer protocol (RAFT.PEER) when the replies written so far have left; no RESP is
   * parsed any more.
   */
  upgradeToPeer(hello: PeerHello): void;
  /** When the replies written so far have left, sends all data as an RDB file (SYNC) and ends the connection. */
  sendRdb(): void;
  /** Answers PSYNC or SYNC, and sends the replication stream from then on. Later replies are dropped. */
  becomeReplica(request: SyncRequest): void;
}

/** What is known of the other end of an encrypted connection. */
export interface Encryption {
  /** It has shown a certificate of an authority that counts here. */
  readonly isCertified: boolean;
  /** Users whom that names; the first that there is comes without a password. */
  readonly userNames: readonly string[];
}

/** A local command that runs as one of several, counted from 0. */
export interface PlacedCommand {
  readonly at: number;
  readonly command: LocalCommand;
  readonly args: readonly string[];
}

export interface PeerHello {
  readonly clusterId: string;
  readonly from: number;
  readonly to: number;
  readonly channel: "control" | "bulk" | "proxy" | "heartbeats" | "neighbour";
  readonly version: number;
  /** Where the sender serves, `host:port`; for the log. */
  readonly address?: string;
}

/** An attempt to log in; all are byte strings. */
export interface Login {
  readonly user: string;
  readonly password: string;
  /** By which command, as the client typed it. */
  readonly command: string;
}

/** Who a connection is. */
export interface ClientAccessPort {
  /** Or need not log in. */
  readonly isLoggedIn: boolean;
  /** On failure it returns false, changes nothing, and records the attempt for ACL LOG. */
  logIn(login: Login): boolean;
}
