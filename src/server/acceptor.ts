// Listens for connections, admits each one within `maxclients`, and passes socket events on to its client.

import type { Socket, SocketHandler } from "bun";
import { unknownHost } from "../peer/connection.ts";
import { keepAlive } from "../peer/sockets/tcp-option.ts";
import { platform } from "../platform/platform.ts";
import { linkErrors } from "../resp/link-errors.ts";
import type { Security } from "../tls/security.ts";
import { guestsFor, isForNumber, isLoopback, refusalOf } from "./client/admission.ts";
import type { Client } from "./client/client.ts";
import { TlsClientSocket } from "./client/tls-client-socket.ts";
import { clientSocketOf } from "./client/unix-client-socket.ts";
import { Listeners } from "./listeners.ts";
import type { ClientSocket } from "./client/peer-connection.ts";
import { TlsEntrance } from "./tls-entrance.ts";
import type { ServerOptions } from "./server-options.ts";
import type { Housekeeping } from "./housekeeping.ts";
import type { Server } from "./server.ts";

export interface AcceptorOptions extends ServerOptions {
  readonly housekeeping: Housekeeping;
}

/** The memory of an idle connection with its garbage, and with TLS. */
const connectionBytes = 32 * 1024;
/** So few connections are not what has taken the memory. */
const alwaysAdmittedCount = 100;
const operatorReserveShare = 1 / 2;

/** One for each server. */
export class Acceptor {
  /** Null before `listen`. */
  listeners: Listeners<Client | null> | null = null;
  /** Null without TLS. */
  entrance: TlsEntrance | null = null;
  /** Connections beyond `maxclients`, which may only become links between nodes. */
  guestCount = 0;
  readonly #server: Server;
  readonly #options: AcceptorOptions;

  constructor(server: Server, options: AcceptorOptions) {
    this.#server = server;
    this.#options = options;
  }

  /** Throws ListenError. */
  listen(): void {
    const handlers = this.#handlers();
    const { security } = this.#options;
    if (security !== undefined) this.entrance = this.#makeEntrance(security, handlers);
    const encrypted = this.entrance?.listenerHandlers ?? null;
    this.listeners = new Listeners({ ...this.#options, handlers, encrypted });
  }

  #handlers(): SocketHandler<Client | null> {
    return {
      open: (socket) => this.#accept(socket, clientSocketOf(socket)),
      data: (socket, chunk) => {
        if (socket.data != null) this.#server.receive(socket.data, chunk);
      },
      drain: (socket) => socket.data?.connection.drained(),
      end: (socket) => {
        if (socket.data === null) return void socket.end();
        const connection = socket.data?.connection;
        connection?.inputEnded(platform.endOfInput(connection.fileDescriptor));
      },
      close: (socket) => socket.data?.connection.socketClosed(),
      error: (socket, error) => this.#socketFailed(socket, error),
    };
  }

  #makeEntrance(security: Security, handlers: SocketHandler<Client | null>): TlsEntrance {
    return new TlsEntrance({
      ...this.#options,
      security,
      handlers,
      hasCapacity: () => this.#placesTaken < this.clientCountMax + guestsFor(this.#options.clientsPossible),
      opened: (socket, encryption) => this.#accept(socket, new TlsClientSocket(socket, encryption)),
    });
  }

  #accept(socket: Socket<Client | null>, accepted: ClientSocket): void {
    socket.data = null;
    if (accepted.remoteAddress === undefined) {
      this.#server.statistics.connectionsReceived++;
      socket.terminate();
      return;
    }
    const client = this.admit(accepted, true);
    if (typeof client === "string") {
      socket.write(`-${client}\r\n`);
      socket.end();
      return;
    }
    socket.data = client;
    if (accepted.unixPath !== undefined) return;
    const keepAliveSeconds = this.#options.config.get("tcp-keepalive");
    socket.setNoDelay(true);
    if (keepAliveSeconds > 0) keepAlive(socket, keepAliveSeconds);
  }

  /** Returns the new client, or the error reply that refuses the connection. `mayBeNode`: it may be let in as a guest. */
  admit(socket: ClientSocket, mayBeNode: boolean): Client | string {
    const { config, housekeeping, clientsPossible } = this.#options;
    const { access, statistics } = this.#server;
    housekeeping.wake();
    statistics.connectionsReceived++;
    const { encryption } = socket;
    const hasToken = encryption?.tokenId !== undefined && encryption.isCertified;
    const refusal =
      encryption?.lacksCertificate === true
        ? linkErrors.certificateRequired
        : refusalOf(socket.remoteAddress ?? unknownHost, {
            clientCount: this.#placesTaken - this.guestCount,
            clientCountMax: this.clientCountMax,
            lacksMemory: this.#lacksMemory(
              hasToken || socket.unixPath !== undefined || isLoopback(socket.remoteAddress ?? ""),
            ),
            loopbackOnly:
              config.get("protected-mode") &&
              !access.passwordRequired &&
              socket.unixPath === undefined &&
              !hasToken,
          });
    const mayBecomeLink = isForNumber(refusal) || config.get("cluster-token") !== "";
    const isGuest = mayBeNode && mayBecomeLink && this.guestCount < guestsFor(clientsPossible);
    if (refusal === null || isGuest) return this.#server.adopt(socket, refusal);
    statistics.connectionsRejected++;
    return refusal;
  }

  /** `mayBeOperator`: it comes from this machine or has the token, and may use a part of the reserve. */
  #lacksMemory(mayBeOperator: boolean): boolean {
    const { memoryBudget } = this.#options;
    memoryBudget.record(connectionBytes);
    if (this.#server.clientCount < alwaysAdmittedCount) return false;
    return memoryBudget.usedReserveShare > (mayBeOperator ? operatorReserveShare : 0);
  }

  /** Clients, and connections that are still in their TLS handshake. */
  get #placesTaken(): number {
    return this.#server.clientCount + (this.entrance?.newcomerCount ?? 0);
  }

  get clientCountMax(): number {
    const { clientsPossible, config, node } = this.#options;
    return Math.min(config.get("maxclients"), clientsPossible - (node?.gatewaySocketCount() ?? 0));
  }

  /** A failed connection closes its client. An exception from one of our handlers is a bug, and is rethrown. */
  #socketFailed(socket: Socket<Client | null>, error: Error): void {
    if ("syscall" in error) {
      this.#server.logger.verbose(
        `Connection to ${socket.data?.address ?? "a client"} failed: ${error.message}`,
      );
      socket.data?.connection.socketClosed();
      socket.end();
      return;
    }
    // Out of the socket's callback, so that it ends the process like any other uncaught error.
    queueMicrotask(() => {
      throw error;
    });
  }
}
