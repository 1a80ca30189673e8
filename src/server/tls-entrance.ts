// Accepts TLS connections. Each has a short time for its handshake, and counts as a client meanwhile. A failed handshake affects
// no other connection, and is logged with the address and the reason.

import type { X509Certificate } from "node:crypto";
import type { Socket, SocketHandler } from "bun";
import type { Clock, Timer } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { Encryption } from "../engine/ports/client-port.ts";
import type { ConnectionHandlers } from "../peer/connection.ts";
import { acceptHandshake, handshakeFault, isTlsFault } from "../tls/accept.ts";
import { acknowledgeNow } from "../peer/sockets/tcp-option.ts";
import type { Security } from "../tls/security.ts";
import type { Client } from "./client/client.ts";
import { type ClientSocket, endpointOf } from "./client/peer-connection.ts";

type ClientConnection = Socket<Client | null>;

/** How long a handshake may take. */
const handshakeMsMax = 5000;
/** The most log lines about refused connections per second; further ones are only counted. */
const linesPerSecondMax = 5;

export interface EntranceOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly security: Security;
  /** What happens on a connection that has come in. */
  readonly handlers: SocketHandler<Client | null>;
  /** Whether another connection may be accepted. */
  readonly hasCapacity: () => boolean;
  /** The handshake is done: the connection can be used. */
  readonly opened: (socket: ClientConnection, encryption: Encryption) => void;
}

interface Newcomer {
  readonly address: string;
  readonly timer: Timer;
}

export class TlsEntrance {
  readonly #options: EntranceOptions;
  readonly #handlers: SocketHandler<Client | null>;
  /** Those whose handshake is under way. */
  readonly #newcomers = new Map<ClientConnection, Newcomer>();
  /** The start of the current second, and the lines in it. */
  #linesSinceMs = 0;
  #lines = 0;

  constructor(options: EntranceOptions) {
    this.#options = options;
    const { handlers } = options;
    this.#handlers = {
      ...handlers,
      open: () => undefined,
      handshake: (socket, isDone, error) => this.#shookHands(socket, isDone, error),
      end: (socket) => {
        if (this.#newcomers.has(socket)) socket.terminate();
        else void handlers.end?.(socket);
      },
      close: (socket) => {
        this.#drop(socket, null);
        void handlers.close?.(socket);
      },
      error: (socket, error) => this.#failed(socket, error),
    };
  }

  /** For the TLS-only port. */
  get listenerHandlers(): SocketHandler<Client | null> {
    return { open: (socket) => this.accept(socket), data: () => undefined };
  }

  /** How many connections are still in their handshake. */
  get newcomerCount(): number {
    return this.#newcomers.size;
  }

  /** Starts the handshake on a connection that was just accepted, or whose first bytes are `received`. */
  accept(socket: ClientConnection, received: Uint8Array | null = null): void {
    const { clock, security, hasCapacity } = this.#options;
    // Contrary to Bun's types, a closed socket has no address.
    const host: string | undefined = socket.remoteAddress;
    const upgrade = security.entrance;
    socket.data = null;
    if (host === undefined || upgrade === null || !hasCapacity()) {
      socket.terminate();
      return;
    }
    const address = endpointOf(host, socket.remotePort);
    const encrypted = acceptHandshake(socket, upgrade, this.#handlers, { data: null, received });
    const timer = clock.after(handshakeMsMax, () => {
      this.#drop(encrypted, "the TLS handshake timed out");
      encrypted.terminate();
    });
    this.#newcomers.set(encrypted, { address, timer });
  }

  /**
   * Takes over a connection that has begun a handshake on the plain port. The returned handlers get the received bytes; null if
   * TLS is not allowed there.
   */
  takeOver(socket: ClientSocket): ConnectionHandlers | null {
    if (this.#options.security.isForEveryPort && isTcpSocket(socket)) {
      let hasBegun = false;
      const begin = (received: Uint8Array): void => {
        if (!hasBegun) this.accept(socket, received);
        hasBegun = true;
      };
      return { data: begin, drain: () => undefined, closed: () => undefined };
    }
    const address = endpointOf(socket.remoteAddress, socket.remotePort);
    this.#tell(address, "the client used TLS on a plaintext port");
    return null;
  }

  #shookHands(socket: ClientConnection, isDone: boolean, error: Error | null): void {
    // Bun's types do not say it: there may be none.
    const certificate: X509Certificate | undefined = isDone ? socket.getPeerX509Certificate() : undefined;
    const isWelcome = this.#options.security.isWelcome(certificate !== undefined, socket.authorized);
    if (!isDone || !isWelcome) {
      this.#drop(socket, handshakeFault(error));
      socket.terminate();
      return;
    }
    this.#drop(socket, null);
    // The client sends the last message of the handshake, and no reply would carry its ACK before the first command.
    acknowledgeNow(socket);
    const isCertified = certificate !== undefined && socket.authorized;
    const userNames = isCertified ? this.#options.security.usersNamedBy(certificate) : [];
    this.#options.opened(socket, { isCertified, userNames });
  }

  /** A TLS error on the connection, or an exception from one of our handlers. */
  #failed(socket: ClientConnection, error: Error): void {
    if (!isTlsFault(error)) {
      void this.#options.handlers.error?.(socket, error);
      return;
    }
    const address = this.#newcomers.get(socket)?.address ?? socket.data?.address ?? "a client";
    this.#drop(socket, null);
    this.#tell(address, handshakeFault(error));
    socket.data?.connection.close();
  }

  /** Ends the connection's handshake phase; a `reason` is logged as a refusal. */
  #drop(socket: ClientConnection, reason: string | null): void {
    const newcomer = this.#newcomers.get(socket);
    if (newcomer === undefined) return;
    this.#newcomers.delete(socket);
    newcomer.timer.cancel();
    if (reason !== null) this.#tell(newcomer.address, reason);
  }

  #tell(address: string, reason: string): void {
    const { clock, logger } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#linesSinceMs >= 1000) {
      const untold = this.#lines - linesPerSecondMax;
      if (untold > 0) logger.notice(`${untold} more encrypted connections failed and were not logged`);
      this.#linesSinceMs = nowMs;
      this.#lines = 0;
    }
    this.#lines++;
    if (this.#lines <= linesPerSecondMax)
      logger.notice(`Encrypted connection from ${address} ended: ${reason}`);
  }
}

function isTcpSocket(socket: ClientSocket): socket is ClientSocket & ClientConnection {
  return "upgradeTLS" in socket;
}
