// The real network, on Bun's TCP sockets. A name is resolved again for every attempt, because a node may have moved, and its
// addresses are tried in turn within the timeout. If the lookup fails or is slow, the host's last working address is tried, so
// nodes reach each other while no name server answers.

import type { Socket, SocketHandler } from "bun";
import type { Socket as NodeSocket } from "node:net";
import { assert } from "../../base/assert.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import { isIpAddress } from "../../base/ip-address.ts";
import {
  type Connection,
  type Dial,
  type DialHandlers,
  type Network,
  handshakeTimeout,
  unknownHost,
} from "../connection.ts";
import { isTlsFault } from "../../tls/accept.ts";
import { beginHandshake, type Exit } from "../../tls/dial.ts";
import { HostNames } from "./host-names.ts";
import type { Addresses } from "./host-names.ts";
import { probeForRedis, redisFault } from "./redis-probe.ts";
import { keepAlive } from "./tcp-option.ts";

const keepAliveSeconds = 30;
/** How long to wait for a lookup before the last working address is tried; at most a quarter of the whole timeout. */
const lookupTimeoutMs = 200;

/** A socket of Bun as a connection; also for those that a listener accepted. */
export class SocketConnection implements Connection {
  readonly remoteAddress: string;
  readonly isEncrypted: boolean;
  readonly tokenId: string | undefined;
  readonly isLoggedIn: boolean;
  /** Bun's types lack the descriptor. */
  readonly #socket: Socket<unknown> & { readonly fd?: number };

  constructor(socket: Socket<unknown>, exit: Exit | null = null) {
    this.#socket = socket;
    this.isEncrypted = exit !== null;
    this.tokenId = exit?.token?.id;
    this.isLoggedIn = exit?.token?.isShown === true;
    // Bun's types do not say so, but a connection that was reset has no address.
    const remoteAddress: string | undefined = socket.remoteAddress;
    this.remoteAddress = remoteAddress ?? unknownHost;
    socket.setNoDelay(true);
    keepAlive(socket, keepAliveSeconds);
  }

  get localAddress(): string | undefined {
    return this.#socket.localAddress;
  }

  /** Undefined for an encrypted socket, to which no other thread may write. */
  get fd(): number | undefined {
    return this.isEncrypted ? undefined : this.#socket.fd;
  }

  write(bytes: Uint8Array): number {
    return this.#socket.write(bytes);
  }

  close(): void {
    this.#socket.end();
  }
}

/** Opens TCP connections; its timeouts run on the clock it is given. */
export class BunNetwork implements Network {
  readonly #clock: Clock;
  readonly #names: HostNames;
  readonly #exit: () => Exit | null;

  /** `exit` is asked for each connection how it is to be encrypted; null for not at all. */
  constructor(clock: Clock, names = new HostNames(), exit: () => Exit | null = () => null) {
    this.#clock = clock;
    this.#names = names;
    this.#exit = exit;
  }

  connect(host: string, port: number, timeoutMs: number, handlers: DialHandlers): Dial {
    return new BunDial(this.#clock, this.#names, { host, port, timeoutMs, exit: this.#exit() }, handlers);
  }

  resolve(name: string, timeoutMs: number, done: (addresses: readonly string[]) => void): void {
    let isOver = false;
    const end = (answer: Addresses): void => {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      done(typeof answer === "string" ? [] : answer);
    };
    const timer = this.#clock.after(timeoutMs, () => end([]));
    this.#names.lookUp(name).then(end).catch(rethrow);
  }
}

interface Target {
  readonly host: string;
  readonly port: number;
  readonly timeoutMs: number;
  readonly exit: Exit | null;
}

class BunDial implements Dial {
  readonly #clock: Clock;
  readonly #names: HostNames;
  readonly #target: Target;
  readonly #handlers: DialHandlers;
  readonly #deadlineMs: number;
  readonly #timer: Timer;
  #isOver = false;
  #isLookingUp = false;
  #timeoutTimer: Timer | null = null;
  readonly #tried = new Set<string>();
  /** Addresses to be tried next. */
  #waiting: string[] = [];
  /** The one being tried. */
  #address: string | null = null;
  #opening: OpeningSocket | null = null;
  /** Its handshake is under way. */
  #encrypting: Socket<unknown> | null = null;
  #attemptTimer: Timer | null = null;
  /** While a handshake gets no answer. */
  #probeTimer: Timer | null = null;
  #probe: Dial | null = null;
  /** The last failure. */
  #problem = "no address";

  constructor(clock: Clock, names: HostNames, target: Target, handlers: DialHandlers) {
    this.#clock = clock;
    this.#names = names;
    this.#target = target;
    this.#handlers = handlers;
    this.#deadlineMs = clock.monotonicMs() + target.timeoutMs;
    this.#timer = clock.after(target.timeoutMs, () => this.#timedOut());
    if (isIpAddress(target.host)) this.#use([target.host]);
    else this.#lookUp();
  }

  cancel(): void {
    if (this.#isOver) return;
    this.#end();
    this.#giveUp();
  }

  #lookUp(): void {
    const { host, timeoutMs } = this.#target;
    this.#isLookingUp = true;
    const lookupMs = Math.min(lookupTimeoutMs, timeoutMs / 4);
    this.#timeoutTimer = this.#clock.after(lookupMs, () => this.#use(this.#lastReached()));
    void this.#names.lookUp(host).then((answer) => this.#lookedUp(answer));
  }

  #lookedUp(answer: Addresses): void {
    if (this.#isOver) return;
    this.#isLookingUp = false;
    this.#timeoutTimer?.cancel();
    if (typeof answer === "string") this.#problem = this.#unresolved(answer);
    this.#use(typeof answer === "string" ? this.#lastReached() : answer);
  }

  #lastReached(): string[] {
    const address = this.#names.lastReached(this.#target.host);
    return address === undefined ? [] : [address];
  }

  /** Continues with only these addresses; none is tried twice. */
  #use(addresses: readonly string[]): void {
    this.#waiting = addresses.filter((address) => !this.#tried.has(address));
    if (this.#address !== null && addresses.includes(this.#address)) this.#limitAttempt();
    else this.#tryNext();
  }

  #tryNext(): void {
    this.#giveUp();
    this.#address = this.#waiting.shift() ?? null;
    this.#limitAttempt();
    if (this.#address === null) {
      if (!this.#isLookingUp) this.#fail(this.#problem);
      return;
    }
    if (this.#tried.size === 0 && this.#address !== this.#target.host) this.#handlers.resolved();
    this.#tried.add(this.#address);
    this.#open(this.#address);
  }

  /** Each attempt gets its share of the time that is left. */
  #limitAttempt(): void {
    this.#attemptTimer?.cancel();
    if (this.#waiting.length === 0) return;
    const shareMs = (this.#deadlineMs - this.#clock.monotonicMs()) / (this.#waiting.length + 1);
    this.#attemptTimer = this.#clock.after(shareMs, () => this.#attemptFailed("connection timed out"));
  }

  #open(address: string, exit = this.#target.exit): void {
    const events: SocketHandler<unknown> = {
      open: (socket) => (exit === null ? this.#opened(socket, null) : this.#encrypt(socket, address, exit)),
      // On an encrypted connection these are the raw packets, which the runtime reads itself.
      data: (_socket, chunk) =>
        exit === null ? this.#handlers.data(chunk) : this.#handlers.packet?.(chunk.length),
      drain: () => this.#handlers.drain(),
      end: (socket) => void socket.end(),
      close: () => (exit === null ? this.#handlers.closed() : undefined),
      error: (_socket, error) => rethrow(error),
    };
    this.#opening = new OpeningSocket(address, this.#target.port, events, (error) =>
      this.#attemptFailed(codeOf(error)),
    );
  }

  #opened(socket: Socket<unknown>, exit: Exit | null): void {
    this.#end();
    const { host } = this.#target;
    if (this.#address !== null && this.#address !== host) this.#names.reached(host, this.#address);
    this.#handlers.connected(new SocketConnection(socket, exit));
  }

  #encrypt(socket: Socket<unknown>, address: string, exit: Exit): void {
    const { host } = this.#target;
    const handlers: SocketHandler<unknown> = {
      data: (_socket, chunk) => this.#handlers.data(chunk),
      drain: () => this.#handlers.drain(),
      end: (encrypted) => void encrypted.end(),
      close: () => this.#handlers.closed(),
      error: (encrypted, error) => (isTlsFault(error) ? encrypted.terminate() : rethrow(error)),
    };
    this.#opening = null;
    const halfMs = (this.#deadlineMs - this.#clock.monotonicMs()) / 2;
    this.#endProbe();
    this.#probeTimer = this.#clock.after(halfMs, () => {
      const target = { ...this.#target, host: address, exit: null };
      this.#probe = probeForRedis(
        (ofProbe) => new BunDial(this.#clock, this.#names, target, ofProbe),
        () => this.#fail(`no TLS: ${redisFault}`),
      );
    });
    this.#encrypting = beginHandshake(socket, exit, host, {
      handlers,
      outcome: {
        succeeded: (encrypted) => {
          this.#encrypting = null;
          this.#opened(encrypted, exit);
        },
        failed: (reason) => {
          this.#encrypting = null;
          this.#endProbe();
          if (this.#isOver) return;
          if (exit.otherwise !== undefined) return this.#open(address, exit.otherwise);
          if (exit.fellBack === undefined) return this.#attemptFailed(`no TLS: ${reason}`);
          exit.fellBack(host, reason);
          this.#open(address, null);
        },
      },
    });
  }

  #endProbe(): void {
    this.#probeTimer?.cancel();
    this.#probe?.cancel();
  }

  #giveUp(): void {
    this.#endProbe();
    this.#opening?.giveUp();
    this.#opening = null;
    this.#encrypting?.terminate();
    this.#encrypting = null;
  }

  #attemptFailed(reason: string): void {
    this.#problem = reason;
    this.#tryNext();
  }

  #timedOut(): void {
    if (this.#encrypting !== null) return this.#fail(handshakeTimeout);
    this.#fail(this.#address === null ? this.#unresolved("no answer in time") : "connection timed out");
  }

  #unresolved(reason: string): string {
    return `cannot resolve ${this.#target.host}: ${reason}`;
  }

  #fail(reason: string): void {
    this.cancel();
    this.#handlers.failed(reason);
  }

  #end(): void {
    this.#isOver = true;
    for (const timer of [this.#timer, this.#timeoutTimer, this.#attemptTimer]) timer?.cancel();
    this.#endProbe();
  }
}

/** Bun passes an exception from a handler to `error`. It is our own bug, and must end the process like any other. */
function rethrow(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}

function codeOf(error: unknown): string {
  if (error instanceof Error)
    return "code" in error && typeof error.code === "string" ? error.code : error.message;
  return String(error);
}

/**
 * A socket that can be closed while it is still connecting. `Bun.connect` returns nothing to close until the socket is open, and
 * the kernel retries for two minutes, so a silent peer used up all descriptors. A Node socket can be destroyed at any time. It
 * wraps a Bun socket, which is taken over once it opens, because the Node socket buffers what it could not write, and links must
 * know what was written.
 * Connects from its construction on.
 */
class OpeningSocket {
  readonly #socket: NodeSocket;
  #isGivenUp = false;

  /**
   * `address` is an IPv4 or IPv6 address. Either `handler.open` or `failed` is called, after this returns. `handler` also gets the events of
   * the open socket.
   */
  constructor(
    address: string,
    port: number,
    handler: SocketHandler<unknown>,
    failed: (error: unknown) => void,
  ) {
    // Loaded lazily: Node's streams take 8 ms and 4 MB, which a single node does not need.
    const { Socket } = process.getBuiltinModule("node:net");
    this.#socket = new Socket();
    this.#socket.once("error", (error) => {
      if (!this.#isGivenUp) failed(error);
    });
    this.#socket.once("connect", () => {
      const socket = insideOf(this.#socket);
      socket.reload({ socket: handler });
      handler.open?.(socket);
    });
    try {
      this.#socket.connect({ host: address, port });
    } catch (error) {
      // An invalid port, which is reported like any other failure.
      this.#socket.destroy(error instanceof Error ? error : new Error(String(error)));
    }
  }

  /** Cancels the attempt before the socket is open. No callback is called afterwards. */
  giveUp(): void {
    this.#isGivenUp = true;
    this.#socket.destroy();
  }
}

function insideOf(socket: NodeSocket): Socket<unknown> {
  const inside: unknown = Reflect.get(socket, "_handle");
  assert(isBunSocket(inside), "a socket of Bun in one of Node");
  return inside;
}

function isBunSocket(value: unknown): value is Socket<unknown> {
  return typeof value === "object" && value !== null && "reload" in value && "setNoDelay" in value;
}
