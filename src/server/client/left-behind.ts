// Finds clients that stay on a node which no longer leads. A cluster client leaves at its first redirect. A Sentinel client does not
// understand redirects, and looks for the leader again only when its connection ends, which is why Sentinel makes a demoted Redis close its
// clients. This node closes the clients that ignore redirects.

import type { Clock } from "../../base/clock.ts";

interface ConnectedClient {
  readonly createdAtMs: number;
}

/** Longer than the commands take to arrive that a client had sent before its first redirect, even over a long distance. */
const redirectionMs = 500;

export class LeftBehind {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  #isLeading = false;
  /** When this node ceased to lead. */
  #ledUntilMs = Number.NEGATIVE_INFINITY;
  /** When this node first redirected one of the clients that were connected then. */
  #toldAtMs = new WeakMap<ConnectedClient, number>();

  /** `mayFollow`: some clients may follow redirects. */
  constructor(clock: Clock, mayFollow: boolean) {
    this.#clock = clock;
    this.#timeoutMs = mayFollow ? redirectionMs : 0;
  }

  /** To be called whenever the node may have begun or ceased to lead. */
  look(isLeading: boolean): void {
    if (this.#isLeading && !isLeading) {
      this.#ledUntilMs = this.#clock.monotonicMs();
      this.#toldAtMs = new WeakMap();
    }
    this.#isLeading = isLeading;
  }

  /** The client is being redirected. Returns whether it has to be closed, because it ignores redirects. */
  isDeaf(client: ConnectedClient): boolean {
    // A client that has connected since then would only connect here again.
    if (client.createdAtMs > this.#ledUntilMs) return false;
    const nowMs = this.#clock.monotonicMs();
    const toldAtMs = this.#toldAtMs.get(client);
    if (toldAtMs === undefined) this.#toldAtMs.set(client, nowMs);
    return nowMs - (toldAtMs ?? nowMs) >= this.#timeoutMs;
  }
}
