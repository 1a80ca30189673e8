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
import { otherTokenFault, tokenIdIn } from "../tls/token-authority.ts";
import type { Client } from "./client/client.ts";
import { type ClientSocket, endpointOf } from "./client/peer-connection.ts";

type ClientConnection = Socket<Client | null>;

/** How long a handshake may take. */
const handshakeMsMax = 5000;
/** The most log lines about refused connections per second; further ones are only counted. */
const linesPerSecondMax = 5;
const repeatMsMin = 10_000;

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
  /** Set if the handshake uses the keys of a token. */
  readonly tokenId?: string | undefined;
  readonly isOnTlsPort: boolean;
  /** What has arrived of the ClientHello, while the choice of the keys waits for all of it. */
  hello?: Buffer;
}

/** Of a TLS record; its last two bytes are the length of the rest. */
const recordHeaderBytes = 5;
const handshakeRecord = 0x16;
const plaintextPort = "the client used TLS on a plaintext port";

export class TlsEntrance {
  readonly #options: EntranceOptions;
  readonly #handlers: SocketHandler<Client | null>;
  /** Those whose handshake is under way. */
  readonly #newcomers = new Map<ClientConnection, Newcomer>();
  /** The start of the current second, and the lines in it. */
  #linesSinceMs = 0;
  #lines = 0;
  #lastOfTokens = { text: "", atMs: 0 };
  /** Set while a connection is being upgraded, until its encrypted socket is known. */
  #upgrading: Omit<Newcomer, "timer"> | null = null;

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
        this.#admitUpgraded(socket);
        this.#drop(socket, null);
        void handlers.close?.(socket);
      },
      error: (socket, error) => this.#failed(socket, error),
    };
  }

  /** For the TLS-only port. */
  get listenerHandlers(): SocketHandler<Client | null> {
    return {
      open: (socket) => void this.#begin(socket, true),
      data: (socket, chunk) => this.#received(socket, chunk),
      end: (socket) => void (this.#newcomers.has(socket) && socket.terminate()),
      close: (socket) => this.#drop(socket, null),
    };
  }

  /** How many connections are still in their handshake. */
  get newcomerCount(): number {
    return this.#newcomers.size;
  }

  /** Takes over a connection that has begun a handshake on the plain port. The returned handlers get the received bytes. */
  takeOver(socket: ClientSocket): ConnectionHandlers | null {
    if (!isTcpSocket(socket)) {
      this.#tell(endpointOf(socket.remoteAddress, socket.remotePort), plaintextPort);
      return null;
    }
    if (!this.#begin(socket, false)) return null;
    return {
      data: (chunk) => this.#received(socket, chunk),
      drain: () => undefined,
      closed: () => this.#drop(socket, null),
    };
  }

  #begin(socket: ClientConnection, isOnTlsPort: boolean): boolean {
    // Contrary to Bun's types, a closed socket has no address.
    const host: string | undefined = socket.remoteAddress;
    if (isOnTlsPort) socket.data = null;
    if (host === undefined || !this.#options.hasCapacity()) {
      socket.terminate();
      return false;
    }
    this.#admit(socket, {
      address: endpointOf(host, socket.remotePort),
      isOnTlsPort,
      hello: Buffer.alloc(0),
    });
    return true;
  }

  #admit(socket: ClientConnection, newcomer: Omit<Newcomer, "timer">): void {
    const timer = this.#options.clock.after(handshakeMsMax, () => {
      this.#drop(socket, "the TLS handshake timed out");
      socket.terminate();
    });
    this.#newcomers.set(socket, { ...newcomer, timer });
  }

  /** The runtime also passes the packets of a socket that has been upgraded. */
  #received(socket: ClientConnection, chunk: Uint8Array): void {
    const newcomer = this.#newcomers.get(socket);
    if (newcomer?.hello === undefined) return;
    const hello = Buffer.concat([newcomer.hello, chunk]);
    newcomer.hello = hello;
    if (isPartOfRecord(hello)) return;
    const { isOnTlsPort } = newcomer;
    const askedId = tokenIdIn(hello);
    const entrance = this.#options.security.entranceFor(askedId, isOnTlsPort);
    if (entrance === null) {
      this.#drop(
        socket,
        askedId === undefined ? plaintextPort : "the remote end has a cluster-token, and this node has none",
      );
      return socket.terminate();
    }
    this.#drop(socket, null);
    socket.data = null;
    const { tokenId, upgrade } = entrance;
    if (tokenId !== undefined && askedId !== tokenId)
      this.#tell(newcomer.address, otherTokenFault(askedId!, tokenId));
    this.#upgrading = { address: newcomer.address, isOnTlsPort, tokenId };
    try {
      this.#admitUpgraded(acceptHandshake(socket, upgrade, this.#handlers, { data: null, received: hello }));
    } finally {
      this.#upgrading = null;
    }
  }

  /** Bytes that are no ClientHello end the handshake before `acceptHandshake` returns the encrypted socket, so its handlers call this too. */
  #admitUpgraded(socket: ClientConnection): void {
    if (this.#upgrading !== null) this.#admit(socket, this.#upgrading);
    this.#upgrading = null;
  }

  #shookHands(socket: ClientConnection, isDone: boolean, error: Error | null): void {
    this.#admitUpgraded(socket);
    // Bun's types do not say it: there may be none.
    const certificate: X509Certificate | undefined = isDone ? socket.getPeerX509Certificate() : undefined;
    const isCertified = certificate !== undefined && socket.authorized;
    const { isOnTlsPort = true, tokenId } = this.#newcomers.get(socket) ?? {};
    const { opened, security } = this.#options;
    const isWelcome =
      tokenId === undefined
        ? security.isWelcome(certificate !== undefined, socket.authorized)
        : isCertified || certificate === undefined;
    if (!isDone || !isWelcome) {
      this.#drop(socket, handshakeFault(error));
      socket.terminate();
      return;
    }
    this.#drop(socket, null);
    // The client sends the last message of the handshake, and no reply would carry its ACK before the first command.
    acknowledgeNow(socket);
    const lacksCertificate = isOnTlsPort && !security.isWelcome(false, isCertified);
    if (tokenId !== undefined) opened(socket, { isCertified, lacksCertificate, userNames: [], tokenId });
    else opened(socket, { isCertified, userNames: isCertified ? security.usersNamedBy(certificate) : [] });
  }

  /** A TLS error on the connection, or an exception from one of our handlers. */
  #failed(socket: ClientConnection, error: Error): void {
    this.#admitUpgraded(socket);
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
    const repeated = `${address.replace(/\d+$/, "")} ${reason}`;
    // A node with the wrong token tries again several times a second.
    if (reason.includes("cluster-token")) {
      if (repeated === this.#lastOfTokens.text && nowMs - this.#lastOfTokens.atMs < repeatMsMin) return;
      this.#lastOfTokens = { text: repeated, atMs: nowMs };
    }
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

/** Whether the bytes begin a TLS record of the handshake, and lack its end. */
function isPartOfRecord(bytes: Buffer): boolean {
  if (bytes[0] !== handshakeRecord) return false;
  return bytes.length < recordHeaderBytes || bytes.length < recordHeaderBytes + bytes.readUInt16BE(3);
}

function isTcpSocket(socket: ClientSocket): socket is ClientSocket & ClientConnection {
  return "upgradeTLS" in socket;
}
