// What a handler gets to work with. A data command sees the keyspace, the entry's time and the entry's randomness and
// nothing else; a local command sees its client, its server and the cluster through the ports below, which the server
// and the node implement. One context is reused for all commands: a handler keeps no reference to it.

import type { ChangesPort } from "./cross-shard/changes.ts";
import type { FoundCall } from "./cross-shard/named-keys.ts";
import type { DatabaseFigures } from "./cross-shard/other-shards.ts";
import type { PartScope } from "./cross-shard/part-scope.ts";
import type { Budget } from "../base/budget.ts";
import type { ValueBytes } from "../base/value-bytes.ts";
import type { LogLevel } from "../base/logger.ts";
import type { Random } from "../base/random.ts";
import type { Config } from "../config/config.ts";
import type { Database } from "../keyspace/database.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import type { Caller, Claim, Wait } from "../keyspace/waiters.ts";
import type { Reply } from "../resp/reply.ts";
import type { ClientLink } from "../shard-state/client-address.ts";
import type { DeniedCall } from "./call-report.ts";
import type { ClusterPort } from "./cluster-port.ts";
import type { DataCommand, LocalCommand } from "./command.ts";
import type { CommandDurations, LatencyPort, SlowLogPort, TrafficPort } from "./diagnosis/ports.ts";
import type { DenialLog } from "./acl/denial-log.ts";
import type { ScriptStops } from "./execution-events.ts";
import type { EffectRecorder } from "./effects/recorder.ts";
import type { FeedWriter } from "./feeds/writer.ts";
import type { InnerCalls } from "./inner-calls.ts";
import type { User } from "./acl/user.ts";
import type { RedisReplicaPort, ReplicaHandshake, SyncRequest } from "./server/redis-replicas.ts";
import type { CommandTable } from "./table.ts";
import type { Transaction } from "./transactions/transaction.ts";

export interface DataContext {
  readonly reply: Reply;
  readonly keyspace: Keyspace;
  /** The client's selected database. */
  readonly db: Database;
  readonly dbIndex: number;
  /**
   * Milliseconds since 1970, the same on every replica for a write: the entry's stamp. For a read the answering node's
   * clock, never before the keyspace's. Whether a key is expired is decided by the keyspace's clock, not by this.
   */
  readonly nowMs: number;
  /** Seeded from the entry's position for a write. */
  readonly random: Random;
  /** The same on every replica for a write. */
  readonly caller: Caller;
  /** Who has sent the command, also if it is a read; "" for the default user. */
  readonly user: string;
  /** This node's monotonic clock, by which a read limits its time. A logged command must not use it. */
  monotonicMs(): number;
  /** The command's limits on work and temporary memory. A BudgetError that leaves `run` becomes its reply. */
  readonly budget: Budget;
  readonly commands: CommandTable;
  /** For a command whose `effects` are a function or "from-handler". */
  readonly effects: EffectRecorder;
  readonly feedWriter: FeedWriter;
  /** For a command with a `valuePlace`: unless this is null, it is that argument. */
  readonly value: ValueBytes | null;
  /**
   * Runs another data command within this one, with its answer into `reply`; time, chance and caller stay. For
   * transactions and scripts, which ask for permissions themselves.
   */
  execute(command: DataCommand, args: readonly string[], dbIndex: number, reply: Reply): void;
  /**
   * Runs a command of a pipeline's part like one of its own, at this shard's time: with its own limits, and blocked clients are served
   * after it. A message that it publishes is not relayed, because every shard has that command. It must not wait.
   */
  executeSeparately(call: FoundCall & { readonly caller: Caller }, reply: Reply): void;
  /** What `run` executes has the time and the caller of `scope`. */
  within<Result>(scope: PartScope, run: () => Result): Result;
  /** That scope while `within` runs; else null. */
  readonly part: PartScope | null;
  /** To be told of commands that this one answers or refuses in the place of running them. */
  readonly innerCalls: InnerCalls;
  /** This command, or one within it, was denied: for ACL LOG on the node of the client. */
  denied(call: DeniedCall): void;
  /** Whether the client tracks keys. `tracked` is then to be told of each key that is read without being named in the arguments. */
  readonly isTracked: boolean;
  tracked(key: string): void;
  /** Whether the command may answer later: not within another, where BLPOP finds nothing at once. */
  readonly mayWait: boolean;
  /** A script makes the call. False below feature level 5, where that made no difference to any command. */
  readonly isForScript: boolean;
  /** Every replica runs the command. Otherwise it is a read, and must change no replicated state. */
  readonly isLogged: boolean;
  /** Of this node alone: a logged command may add to them, and must not depend on them. */
  readonly stoppedScripts: ScriptStops;
  /** Another server has run the command and logged it, with what it decided in the arguments. */
  readonly isImported: boolean;
  /** The command has waited, and is tried again. */
  readonly isRetried: boolean;
  /**
   * The command has no answer yet and has changed nothing: it is run again when one of the keys changes, until it answers
   * instead of calling this, or its time is up and the answer is null. For `mayWait` only. With `claim` it is also run again
   * at the time that this names.
   */
  waitFor(wait: Wait, claim?: Claim): void;
  /**
   * Gives a waiting command the answer that `write` writes; null for none, when whoever still wants one has to ask anew. False
   * when it waits no more.
   */
  end(waiterId: number, write: ((reply: Reply) => void) | null): boolean;
  /**
   * To the subscribers of a channel on every node; returns how many got it on this one, which no state may depend on. `isRelayed`: it comes
   * from another shard, and goes to no further one.
   */
  publish(channel: string, message: string, isSharded: boolean, isRelayed?: boolean): number;
  /** `keyspace.settings` have changed: this node goes by them from now on. */
  settingsChanged(): void;
  /** To the diagnostic log of the node that answers the command, and of no other. */
  log(level: LogLevel, text: string): void;
  // No configuration: nodes may be configured differently, and must not do different things with the same entry.
}

export interface LocalContext {
  readonly reply: Reply;
  readonly client: ClientPort;
  readonly server: ServerPort;
  readonly cluster: ClusterPort;
  readonly config: Config;
  readonly commands: CommandTable;
}

/** An answer that comes later. The client's following commands wait for it. */
export interface LaterReply {
  /** Writes the answer and lets the client go on; only the first call counts. */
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
export interface TrackingWish {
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

export interface TrackingPort extends TrackingWish {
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
  track(wish: TrackingWish | null): void;
  /** Shows the client all that the clients of this node send from now on. */
  monitor(): void;
  /** Holds the client's replies until the replicated subscriber counts have its last change. */
  confirmWhenReported(): void;
}

/** What the clients of this node listen to. */
export interface SubscriptionsPort {
  /** What at least one client listens to. */
  names(kind: SubscriptionKind): Iterable<string>;
  count(kind: SubscriptionKind): number;
  listenerCount(kind: SubscriptionKind, name: string): number;
}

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
  /** Answers with a reply that is encoded in its protocol already; the bytes are lent for the call. */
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

/** This process as a command may see and steer it. */
export interface ServerPort {
  /** Oldest first. */
  readonly clients: Iterable<ClientPort>;
  clientById(id: number): ClientPort | undefined;
  readonly subscriptions: SubscriptionsPort;
  readonly shardChanges: ChangesPort;
  /** Oldest first. */
  readonly redisReplicas: readonly RedisReplicaPort[];
  /** A client has asked for the master by this name: messages about it are to bear the name as well. */
  masterAskedFor(name: string): void;
  /** Closes the connection at once, dropping what was not sent yet. */
  killClient(client: ClientPort): void;
  /** Ends the waiting of a client's command; `done` is told whether it has waited. */
  unblockClient(client: ClientPort, how: "timeout" | "error", done: (hasWaited: boolean) => void): void;
  /** Holds the commands of all clients of this node for so long: those that write, or all. */
  pauseClients(milliseconds: number, which: "write" | "all"): void;
  resumeClients(): void;
  /** Text of INFO for the named sections, in any case; none means the default set. `databases` replace this node's own. */
  info(sections: readonly string[], link?: ClientLink, databases?: readonly DatabaseFigures[]): string;
  /** Text of RAFT.INFO: the same numbers under the short names of 2020 (`node_id`, not `raft_node_id`). */
  raftInfo(): string;
  resetStatistics(): void;
  memory(): MemoryFigures;
  /** Has the runtime collect its garbage now, which stops the node for 0.1 s with a million keys. */
  purgeMemory(): void;
  readonly slowLog: SlowLogPort;
  readonly traffic: TrafficPort;
  readonly latency: LatencyPort;
  /** Of the commands that were called while latency-tracking was on. */
  commandDurations(): readonly CommandDurations[];
  /** Runs `callback` once, `delayMs` from now; everything else goes on meanwhile. */
  after(delayMs: number, callback: () => void): void;
  wallMs(): number;
  /** Microseconds since 1970. */
  wallMicros(): number;
  /** When the process began to serve, in seconds since 1970. */
  readonly startedAtSeconds: number;
  readonly access: AccessPort;
  /** Writes the configuration file anew; an error text, or null when done. */
  rewriteConfig(): string | null;
  /** Starts an orderly shutdown: hand over leadership, drain, exit 0. */
  shutdown(request: ShutdownRequest): void;
  /** Takes back a shutdown that has not ended; false when none is under way. */
  abortShutdown(): boolean;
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
  /** False leaves it as it was, and is noted for ACL LOG. */
  logIn(login: Login): boolean;
}

/** Who may do what on this node. Its users are those of the state that is applied here, with what the node adds of its own. */
export interface AccessPort {
  /** Undefined when there is none; not to be changed. */
  user(name: string): User | undefined;
  /** By name. */
  readonly users: readonly User[];
  readonly denials: DenialLog;
  /** Whether ACL SETUSER or the configuration has defined the user; `default` exists without that. */
  isDefined(name: string): boolean;
  /** Whether these are cluster-user and cluster-password. */
  isClusterLogin(user: string, password: string): boolean;
  /** So many hexadecimal digits that nobody can guess. */
  randomDigits(count: number): string;
}

/** What the process takes of memory. */
export interface MemoryFigures {
  /** The replicated size of the data. */
  readonly dataBytes: number;
  /** Data, buffers, the script engine and garbage. */
  readonly usedBytes: number;
  /** The most there ever was of the same. */
  readonly peakBytes: number;
  /** The same before there were any data. */
  readonly startBytes: number;
  /** What the system has given to the process. */
  readonly residentBytes: number;
  /** Commands and replies of clients that wait. */
  readonly clientBytes: number;
  readonly clientCount: number;
  /** Of all databases. */
  readonly keyCount: number;
}

export interface ShutdownRequest {
  /** Do not wait for clients to leave. */
  readonly now: boolean;
  /** Called when the shutdown has been taken back. */
  readonly aborted: () => void;
}
