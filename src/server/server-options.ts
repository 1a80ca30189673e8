// What a server is made of, and what it asks of the rest of the process.

import type { GatewayActivity } from "../base/activity.ts";
import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { MemoryBudget } from "../base/memory-budget.ts";
import type { ChangesPort } from "../engine/ports/changes-port.ts";
import type { PeerHello } from "../engine/ports/client-port.ts";
import type { ClusterPort, CommonClusterPort } from "../engine/ports/cluster-port.ts";
import type { RestartPort } from "../engine/ports/restart-port.ts";
import type { CommandTable } from "../engine/table.ts";
import type { Config } from "../config/config.ts";
import type { StatusSource } from "../node/status/status.ts";
import type { ConnectionHandlers } from "../peer/connection.ts";
import type { AccessOptions } from "./client/access-control.ts";
import type { GarbageSpace } from "./garbage-limit.ts";
import type { MessagingOptions } from "./messaging/messaging.ts";
import type { Field } from "./metrics/info-section.ts";
import type { Security } from "../tls/security.ts";
import type { Client } from "./client/client.ts";
import type { Dispatcher } from "./client/client-host.ts";
import type { Pause } from "./client/pause.ts";
import type { PeerConnection } from "./client/peer-connection.ts";
import type { Machine } from "./metrics/machine.ts";
import type { Memory } from "./metrics/memory-usage.ts";
import type { Shutdown } from "./shutdown.ts";

export interface ServerOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly commands: CommandTable;
  readonly cluster: CommonClusterPort;
  readonly status: StatusSource;
  readonly dispatcher: Dispatcher;
  readonly messageSource: MessagingOptions["messageSource"];
  /** As in `AccessOptions`. */
  readonly isVerified?: AccessOptions["isVerified"];
  /** What a node offers to other processes; null on a gateway. */
  readonly node: NodeServices | null;
  /** The client has disconnected, so its pending commands need no answer. */
  readonly forget: (client: Client) => void;
  /** Ends the waiting of the client's command; see `ServerPort.unblockClient`. */
  readonly unblock: (client: Client, how: "timeout" | "error", done: (hasWaited: boolean) => void) => void;
  readonly pause: Pause;
  readonly shutdown: Shutdown;
  /** Left out if the process cannot restart itself. */
  readonly restart?: RestartPort | undefined;
  /** As in `ServerPort`. */
  readonly archiveAccess?: ((done: (json: string) => void) => void) | undefined;
  /** Default: the memory of this process. */
  readonly memory?: Memory;
  readonly memoryBudget: MemoryBudget;
  /** Default: the machine of this process. */
  readonly machine?: Machine;
  /** Default: the system's cryptographic generator. */
  readonly fillRandom?: ((bytes: Uint8Array) => void) | undefined;
  /** The resident pages of mapped files. */
  readonly mappedFiles: {
    release(): void;
    /** Keeps the program's code resident until the next `release`. Cheap when repeated. */
    keepProgram(): void;
  };
  /** Lines of the log that could not be written. */
  readonly lostLogLines: () => number;
  /** The process's supervisor, as INFO names it. */
  readonly supervisor: string;
  /** The most clients that the system's limits allow, regardless of maxclients. */
  readonly clientsPossible: number;
  /** CONFIG REWRITE: an error reply, or null when done. */
  readonly rewriteConfig: () => string | null;
  /** 40 hex digits, drawn at start. */
  readonly runId: string;
  /** "" when there is none. */
  readonly configFile: string;
  /** Needed for a tls-port. */
  readonly security?: Security | undefined;
}

/** What only the server of a node has. */
export interface NodeServices {
  readonly cluster: ClusterPort;
  /** Takes a connection over as the link of a node or a gateway; null when it must be closed. */
  acceptPeer(connection: PeerConnection, hello: PeerHello): ConnectionHandlers | null;
  /** Sends all data over the connection as an RDB file, and closes it. */
  sendRdb(connection: PeerConnection): ConnectionHandlers;
  shardChanges(): ChangesPort;
  memorySpace(): GarbageSpace | null;
  /** As `ServerPort.gatewayRefusal`. */
  gatewayRefusal(hello: PeerHello): string | null;
  /** The file descriptors that the links of gateways use. */
  gatewaySocketCount(): number;
  /** The fields of INFO gateways. */
  gatewayFields(): readonly Field[];
  /** Has each gateway that reports to this node take a sample of its activity. */
  sampleGateways(done: (samples: readonly GatewayActivity[]) => void): void;
  /** `host:port` of a connected gateway; "" for any other id. */
  addressOfGateway(id: number): string;
}
