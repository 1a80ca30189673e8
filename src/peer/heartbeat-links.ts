// The heartbeat thread's own links, one beside each encrypted control link. They are opened like any other link, with the same
// certificates, authentication and hello. They carry only the heartbeats of a busy node, and nothing is read from them.

import { assert } from "../base/assert.ts";
import type { Clock, Timer } from "../base/clock.ts";
import { type Exit, exitOf } from "../tls/dial.ts";
import type { Connection, ConnectionHandlers, Network } from "./connection.ts";
import { Handshake, type HandshakeOwner } from "./handshake.ts";
import type { LinkOrder, WantedLink } from "./heartbeats/heartbeat-thread.ts";
import { BunNetwork } from "./sockets/bun-network.ts";
import { HostNames } from "./sockets/host-names.ts";

/** The delay before the next attempt; it doubles with each failure. */
const pauseMsMin = 100;
const pauseMsMax = 60_000;

export class HeartbeatLinks {
  readonly #clock: Clock;
  readonly #tell: (line: string) => void;
  readonly #links = new Map<number, HeartbeatLink>();
  /** For the connections that are opened next. */
  #exit: Exit | null = null;

  /** `tell` gets lines for the log. */
  constructor(clock: Clock, tell: (line: string) => void) {
    this.#clock = clock;
    this.#tell = tell;
  }

  /** Whether any connection is being opened, for which this thread has to listen to its sockets. */
  get areOpening(): boolean {
    for (const link of this.#links.values()) if (link.isOpening) return true;
    return false;
  }

  get count(): number {
    return this.#links.size;
  }

  /** Opens a link and keeps reopening it, closes one permanently, or sets the encryption. */
  obey(order: LinkOrder): void {
    if (order.kind === "encrypt") {
      this.#exit = exitOf(order.encryption);
      return;
    }
    const { number } = order;
    this.#links.get(number)?.end();
    this.#links.delete(number);
    if (order.kind === "end") return;
    const names = new HostNames(() => Promise.resolve([order.link.address]));
    const network = new BunNetwork(this.#clock, names, () => {
      assert(this.#exit !== null, "to know how links are encrypted, as none may be open to all");
      return this.#exit;
    });
    const means = { clock: this.#clock, network, tell: this.#tell };
    this.#links.set(number, new HeartbeatLink(means, order.link));
  }

  /** Sends a frame, or nothing where no link is open. */
  send(number: number, frame: Uint8Array): void {
    this.#links.get(number)?.send(frame);
  }
}

interface HeartbeatLinkMeans {
  readonly clock: Clock;
  readonly network: Network;
  readonly tell: (line: string) => void;
}

class HeartbeatLink implements HandshakeOwner, ConnectionHandlers {
  readonly #means: HeartbeatLinkMeans;
  readonly #wanted: WantedLink;
  #handshake: Handshake | null = null;
  #connection: Connection | null = null;
  #retry: Timer | null = null;
  #pauseMs = pauseMsMin;
  #lastFailure = "";
  #hasEnded = false;

  constructor(means: HeartbeatLinkMeans, wanted: WantedLink) {
    this.#means = means;
    this.#wanted = wanted;
    this.#open();
  }

  get isOpening(): boolean {
    return this.#handshake !== null;
  }

  /** Closes the link permanently. */
  end(): void {
    this.#hasEnded = true;
    this.#retry?.cancel();
    this.#handshake?.abandon();
    this.#handshake = null;
    this.#connection?.close();
    this.#connection = null;
  }

  send(frame: Uint8Array): void {
    const taken = this.#connection?.write(frame) ?? frame.length;
    // A partial frame would corrupt the stream, so the link is reopened.
    if (taken !== 0 && taken !== frame.length) this.#connection?.close();
  }

  resolved(): void {
    // Its address is known from the other links.
  }

  succeeded(connection: Connection): ConnectionHandlers {
    this.#handshake = null;
    this.#connection = connection;
    this.#pauseMs = pauseMsMin;
    this.#lastFailure = "";
    return this;
  }

  failed(reason: string): void {
    this.#handshake = null;
    const { host, port, hello } = this.#wanted;
    if (reason !== this.#lastFailure)
      this.#means.tell(`Link to node ${hello.to} (${host}:${port}, heartbeats) cannot connect: ${reason}`);
    this.#lastFailure = reason;
    this.#openLater();
  }

  data(): void {
    // Incoming data are ignored.
  }

  drain(): void {
    // An unsent frame is not retried: the next heartbeat has the same contents.
  }

  closed(): void {
    this.#connection = null;
    if (!this.#hasEnded) this.#openLater();
  }

  #open(): void {
    const { host, port, hello, credentials, timeoutMs } = this.#wanted;
    const environment = { ...this.#means, options: { connectionTimeoutMs: timeoutMs, credentials } };
    this.#handshake = new Handshake(environment, { host, port }, hello, this);
  }

  #openLater(): void {
    this.#retry = this.#means.clock.after(this.#pauseMs, () => this.#open());
    this.#pauseMs = Math.min(2 * this.#pauseMs, pauseMsMax);
  }
}
