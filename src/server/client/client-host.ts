// What a client's connection needs of the server around it, and of whoever decides what becomes of its commands.

import type { GivenArguments } from "../../base/argument-views.ts";
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { LocalContext } from "../../engine/context.ts";
import type { FollowerMode, PeerHello } from "../../engine/ports/client-port.ts";
import type { SyncRequest } from "../../engine/ports/redis-replicas.ts";
import type { BufferLimits } from "../../config/option.ts";
import type { ConnectionHandlers } from "../../peer/connection.ts";
import type { RequestLimits } from "../../resp/request-parser.ts";
import type { AccessControl } from "./access-control.ts";
import type { Backlog } from "./backlog.ts";
import type { ClientConnection } from "./client-connection.ts";
import type { Client } from "./client.ts";
import type { InputWindow } from "./input-window.ts";
import type { LeastDelay } from "./pace.ts";
import type { Outcome } from "./start-rule.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import type { Messaging } from "../messaging/messaging.ts";
import type { PeerConnection } from "./peer-connection.ts";
import type { InnerCallLog } from "../metrics/inner-call-log.ts";
import type { PlainRedirects } from "../metrics/plain-redirects.ts";
import type { Statistics } from "../metrics/statistics.ts";

/** What becomes of a command; the router. */
export interface Dispatcher {
  /** The client keeps a command that waits, and offers it again. Whoever keeps views of it holds them. */
  dispatch(client: Client, args: GivenArguments): Outcome;
}

/** What a client needs of its server. */
export interface ClientHost {
  readonly dispatcher: Dispatcher;
  readonly statistics: Statistics;
  readonly plainRedirects: PlainRedirects;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly requestLimits: RequestLimits;
  readonly access: AccessControl;
  readonly messaging: Messaging;
  readonly innerCalls: InnerCallLog;
  readonly isGateway: boolean;
  readonly followerMode: () => FollowerMode;
  /** The option `standalone`. */
  readonly isStandalone: () => boolean;
  readonly outputLimits: () => BufferLimits;
  readonly queryBufferBytesMax: () => number;
  readonly inputWindow: InputWindow;
  readonly backlog: Backlog;
  readonly leastDelay: LeastDelay;
  readonly memoryBudget: MemoryBudget;
  /** The context of local commands, filled for this client. */
  contextFor(client: Client): LocalContext;
  /** Have `flush` called at the end of this turn. */
  flushLater(connection: ClientConnection): void;
  /** Have `process` called in the next turn. */
  processLater(connection: ClientConnection): void;
  /** Nobody waits for the client's requests any more. */
  forget(client: Client): void;
  /** The connection has ended, or is no client's any more. Called once. */
  released(client: Client): void;
  /** The client has begun with a TLS handshake. */
  shakeHands(connection: PeerConnection): ConnectionHandlers | null;
  acceptPeer(connection: PeerConnection, hello: PeerHello): ConnectionHandlers | null;
  /** Sends all data as an RDB file and ends the connection. */
  sendRdb(connection: PeerConnection): ConnectionHandlers;
  /** Sets `client.replica`, and answers the request. */
  addReplica(client: Client, request: SyncRequest): void;
}
