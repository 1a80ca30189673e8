// What a server is made of, and what it asks of the rest of the process.

import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { PeerHello } from "../engine/ports/client-port.ts";
import type { ClusterPort } from "../engine/ports/cluster-port.ts";
import type { CommandTable } from "../engine/table.ts";
import type { Config } from "../config/config.ts";
import type { KeyspaceObserver } from "../keyspace/keyspace-observer.ts";
import type { StatusSource } from "../node/status.ts";
import type { ConnectionHandlers } from "../peer/connection.ts";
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
  readonly cluster: ClusterPort;
  readonly status: StatusSource;
  readonly dispatcher: Dispatcher;
  /** Has `observer` hear what happens to keys; null for nobody. */
  readonly observe: (observer: KeyspaceObserver | null) => void;
  /** Lets the other nodes hear at once what is committed. */
  readonly announce: () => void;
  /** What is applied now happened before this process began. */
  readonly appliesPastEntries: () => boolean;
  /** The client is gone: what it has under way needs no answer. */
  readonly forget: (client: Client) => void;
  /** Ends the waiting of the client's command; see `ServerPort.unblockClient`. */
  readonly unblock: (client: Client, how: "timeout" | "error", done: (hasWaited: boolean) => void) => void;
  readonly pause: Pause;
  /** Takes a connection over as a link between nodes; null when it must be closed. */
  readonly acceptPeer: (connection: PeerConnection, hello: PeerHello) => ConnectionHandlers | null;
  /** Sends all data on it as an RDB file, and ends it. */
  readonly sendRdb: (connection: PeerConnection) => ConnectionHandlers;
  readonly shutdown: Shutdown;
  /** That of this process when left out. */
  readonly memory?: Memory;
  /** The one that this process runs on when left out. */
  readonly machine?: Machine;
  /** Memory in which there is what files hold too. */
  readonly mappedFiles: {
    release(): void;
    /** Keeps the program's code there until the next `release`. Cheap while it does. */
    keepProgram(): void;
  };
  /** Lines of the log that could not be written. */
  readonly lostLogLines: () => number;
  /** As INFO names who supervises the process. */
  readonly supervisor: string;
  /** Clients that the system has room for, whatever maxclients says. */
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
