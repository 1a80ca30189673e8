// A client's connection as a local command sees it. The server implements this port.

import type { OptionValue } from "../../config/options.ts";
import type { Reply } from "../../resp/reply.ts";
import type { ClientLink } from "../../shard-state/client-address.ts";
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
 * Which replies a client wants (CLIENT REPLY): `skip-next` drops the reply to the next command, `skip` that to the current one.
 * `off-after-skip` is `off` in a transaction that has run SKIP before; an ON in that transaction does not undo the SKIP.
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
  /** Subscribing twice, or removing a subscription that does not exist, has no effect. */
  add(kind: SubscriptionKind, name: string): void;
  remove(kind: SubscriptionKind, name: string): void;
}

/** The options of CLIENT TRACKING, by which a caching client is notified of changes. */
export interface TrackingOptions {
  /** The client that gets the invalidations instead (REDIRECT); 0 for none. */
  readonly redirectId: number;
  /** The client is notified of all keys with its prefixes, whether it has read them or not. */
  readonly isBroadcast: boolean;
  /** OPTIN and OPTOUT: only the reads after CLIENT CACHING are tracked, or all but those. */
  readonly optIn: boolean;
  readonly optOut: boolean;
  /** The client is not notified of its own changes. */
  readonly noLoop: boolean;
  readonly prefixes: readonly string[];
}

export interface TrackingPort extends TrackingOptions {
  readonly isRedirectBroken: boolean;
  /** The last command was CLIENT CACHING, which applies to the next one. */
  isCachingGiven: boolean;
}

/** What a client receives besides replies: messages, invalidations and the like. */
export interface InboxPort {
  /** Where messages go, also while `ClientPort.replyMode` drops replies. */
  readonly messages: Reply;
  readonly subscriber: SubscriberPort;
  /** Null while it is off. */
  readonly tracking: TrackingPort | null;
  /** Turns tracking on with these options, or off for null. Prefixes are added to the client's earlier ones. */
  track(options: TrackingOptions | null): void;
  /** Shows the client all that the clients of this node send from now on. */
  monitor(): void;
  /** Holds the client's replies until the replicated subscriber counts have its last change, and the messages for the `added` names arrive. */
  confirmWhenReported(kind: SubscriptionKind, added: readonly string[]): void;
}

export type FollowerMode = OptionValue<"follower-mode">;

/** A client's connection as a command may see and change it. */
export interface ClientPort {
  readonly id: number;
  /** It has sent a write directly to the shard of its node, or to the home of its gateway. */
  readonly hasWrittenHome: boolean;
  readonly type: ClientType;
  /** Where the client's replies go now; drops them while `replyMode` says so. */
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
  /** That user as its commands name it (permissions/user-id.ts). */
  readonly userId: string;
  readonly access: ClientAccessPort;
  noEvict: boolean;
  noTouch: boolean;
  /** READONLY was sent: the client accepts reads from a replica. */
  readOnly: boolean;
  /** The node's mode, unless this kind of connection has a fixed one. */
  readonly followerMode: FollowerMode;
  /** It has sent a command that only cluster clients send. */
  readonly followsRedirects: boolean;
  readonly handshake: ReplicaHandshake;
  /** Null unless it reads the replication stream. */
  readonly replica: RedisReplicaPort | null;
  /** The state of MULTI and WATCH. */
  readonly transaction: Transaction;
  protocol: 2 | 3;
  replyMode: ReplyMode;
  /** The line of CLIENT INFO and CLIENT LIST, without line end. */
  describe(): string;
  /** Back to the state of a new connection (RESET); the library's name stays, as in Redis. */
  reset(): void;
  /** Closes the connection once all replies have been written; what the client sent after this command is dropped. */
  closeAfterReplies(): void;
  /** The same for a client that has missed a message or lost its user. It gets no further message, and a blocked command does not delay the closing. */
  dismiss(): void;
  /** Its user may no longer have the subscriptions that `isLost` names. If it has one, it gets no further message there, and is dismissed. */
  loseChannels(isLost: (kind: SubscriptionKind, name: string) => boolean): void;
  /** Its transaction is running, or the reply is being written. Meanwhile no command may block, and pushes are held. */
  readonly isInExec: boolean;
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
  /** The peer has presented a certificate from a trusted CA. With `tokenId`, it has proven that token. */
  readonly isCertified: boolean;
  /** The id of the cluster token whose keys the connection uses. */
  readonly tokenId?: string;
  /** Its port requires a certificate, and it has only named a token, as a gateway does. */
  readonly lacksCertificate?: boolean;
  /** The user names in the client's certificate. The first one that exists is logged in without a password. */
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
  readonly channel: "control" | "bulk" | "proxy" | "heartbeats" | "neighbour" | "gateway";
  readonly version: number;
  /** Where the sender serves, `host:port`. */
  readonly address?: string;
  /** Both are missing below feature level 17. */
  readonly process?: string;
  readonly clusterName?: string;
  /** The user as whom a gateway has logged in. */
  readonly user?: string;
  readonly isBusyLink?: boolean;
}

/** An attempt to log in; all are byte strings. */
export interface Login {
  readonly user: string;
  readonly password: string;
  /** By which command, as the client typed it. */
  readonly command: string;
}

/** The user of a connection. */
export interface ClientAccessPort {
  /** Or need not log in. */
  readonly isLoggedIn: boolean;
  /** It has logged in with cluster-user and cluster-password, or has proven the token. */
  readonly isNode: boolean;
  /** Logs that it has tried to act as a node or a gateway without the token. */
  noteMissingToken(): void;
  /** On failure it returns false, changes nothing, and records the attempt for ACL LOG. */
  logIn(login: Login): boolean;
}
