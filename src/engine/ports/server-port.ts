// The process as a local command sees it. The server implements this port.

import type { NodeActivity } from "../../base/activity.ts";
import type { Logger } from "../../base/logger.ts";
import type { ClientLink } from "../../shard-state/client-address.ts";
import type { DenialLog } from "../permissions/denial-log.ts";
import type { User } from "../permissions/user.ts";
import type { ChangesPort } from "./changes-port.ts";
import type { ClientPort, PeerHello, SubscriptionKind } from "./client-port.ts";
import type { CommandDurations, LatencyPort, SlowLogPort, TrafficPort } from "./diagnosis-ports.ts";
import type { RedisReplicaPort } from "./redis-replicas.ts";
import type { RestartPort } from "./restart-port.ts";
import type { DatabaseFigures } from "./shards-port.ts";
import type { SliceScheduler } from "../../base/slice-scheduler.ts";

/** This process as a command may see and steer it. */
export interface ServerPort {
  readonly logger: Logger;
  /** Oldest first. */
  readonly clients: Iterable<ClientPort>;
  clientById(id: number): ClientPort | undefined;
  readonly subscriptions: SubscriptionsPort;
  readonly shardChanges: ChangesPort;
  /** Why this connection must not become the link of a gateway; null to let it in. */
  gatewayRefusal(hello: PeerHello): string | null;
  /** Oldest first. */
  readonly redisReplicas: readonly RedisReplicaPort[];
  /** A client has asked for the master by this name: messages about it are to bear the name as well. */
  masterAskedFor(name: string): void;
  /** Closes the connection at once, dropping what was not sent yet. */
  killClient(client: ClientPort): void;
  /** Unblocks a client's command; `done` is told whether it was blocked. */
  unblockClient(client: ClientPort, how: "timeout" | "error", done: (hasWaited: boolean) => void): void;
  /** Pauses the writes, or all commands, of all clients of this node. */
  pauseClients(milliseconds: number, which: "write" | "all"): void;
  resumeClients(): void;
  /** CLIENT PAUSE is in force on this node. */
  readonly areWritesPaused: boolean;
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
  /** For RAFT.ACTIVITY. `done` is called within two seconds. */
  sampleActivity(done: (activity: NodeActivity) => void): void;
  readonly latency: LatencyPort;
  /** The latencies of the commands that were called while latency-tracking was on. */
  commandDurations(): readonly CommandDurations[];
  /** For local commands that take long. */
  readonly slices: SliceScheduler;
  /** Runs `callback` once, `delayMs` from now, without blocking. */
  after(delayMs: number, callback: () => void): void;
  wallMs(): number;
  /** Microseconds since 1970. */
  wallMicros(): number;
  /** When the process began to serve, in seconds since 1970. */
  readonly startedAtSeconds: number;
  readonly access: AccessPort;
  /** Rewrites the configuration file; returns an error text, or null on success. */
  rewriteConfig(): string | null;
  /** Starts an orderly shutdown: hand over leadership, drain, exit 0. */
  shutdown(request: ShutdownRequest): void;
  /** Takes back a shutdown that has not ended; false when none is under way. */
  abortShutdown(): boolean;
  /** Null if the process cannot restart itself. */
  readonly restart: RestartPort | null;
  /** `done` gets the `ArchiveAccess` of this node as JSON; "" without an archive, or if its secrets cannot be read. */
  archiveAccess(done: (json: string) => void): void;
}

/** The ACL users and permissions on this node: those of the applied state, plus the node's own passwords. */
export interface AccessPort {
  /** Undefined when there is none; not to be changed. */
  user(name: string): User | undefined;
  /** By name. */
  readonly users: readonly User[];
  readonly denials: DenialLog;
  /** Whether ACL SETUSER or the configuration has defined the user; `default` exists without that. */
  isDefined(name: string): boolean;
  /** The node has a requirepass, but `default` has other passwords or needs none. */
  readonly isNodePasswordIgnored: boolean;
  /** Whether these are cluster-user and cluster-password. */
  isClusterLogin(user: string, password: string): boolean;
  /** `count` cryptographically random hexadecimal digits. */
  randomDigits(count: number): string;
}

/** What the process takes of memory. */
export interface MemoryFigures {
  /** The replicated size of the data. */
  readonly dataBytes: number;
  /** Data, buffers, the script engine and garbage. */
  readonly usedBytes: number;
  /** The highest `dataBytes` so far. */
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

/** What the clients of this node listen to. */
export interface SubscriptionsPort {
  /** What at least one client listens to. */
  names(kind: SubscriptionKind): Iterable<string>;
  count(kind: SubscriptionKind): number;
  listenerCount(kind: SubscriptionKind, name: string): number;
}
