// Where encrypted connections come in. Each has a moment for its handshake and counts as a client meanwhile; what does not come through it
// costs nobody else anything, and leaves a line in the log with its address and the reason.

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
/** Lines about refused connections in one second; of more only their number is told. */
const linesPerSecondMax = 5;

export interface EntranceOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly security: Security;
  /** What happens on a connection that has come in. */
  readonly handlers: SocketHandler<Client | null>;
  /** Whether there is room for one more. */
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
  /** Of the second that began then. */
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

  /** For the port on which nothing else is spoken. */
  get listenerHandlers(): SocketHandler<Client | null> {
    return { open: (socket) => this.accept(socket), data: () => undefined };
  }

  /** How many connections have yet to come through their handshake. */
  get newcomerCount(): number {
    return this.#newcomers.size;
  }

  /** Begins with the handshake on a connection that has just been accepted, or of which `received` has come already. */
  accept(socket: ClientConnection, received: Uint8Array | null = null): void {
    const { clock, security, hasCapacity } = this.#options;
    // Bun's types do not say it: who has gone has no address.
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

  /** A handshake has begun on the port for everybody. What was received is told to the handlers; null when it is not taken. */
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
    // The handshake ends with the client's word, to which nothing is answered before its first command.
    acknowledgeNow(socket);
    const isCertified = certificate !== undefined && socket.authorized;
    const userNames = isCertified ? this.#options.security.usersNamedBy(certificate) : [];
    this.#options.opened(socket, { isCertified, userNames });
  }

  /** What is said on it cannot be read, or one of our handlers threw. */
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

  /** The connection is no newcomer any more; with a `reason` it is refused. */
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
