// Clients that stay with a node which no longer leads. One that follows redirections is gone with the first of them. Who comes by way
// of a Sentinel understands none, and looks for the leader anew only when its connection ends: so Sentinel has a Redis that
// is master no more drop its clients. Here it is done to those who go on as if nothing had been said.

import type { Clock } from "../../base/clock.ts";

interface ConnectedClient {
  readonly createdAtMs: number;
}

/** Longer than what a client had under way when it was redirected takes to arrive, from far away too. */
const redirectionMs = 500;

export class LeftBehind {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  #isLeading = false;
  /** When this node ceased to lead. */
  #ledUntilMs = Number.NEGATIVE_INFINITY;
  /** Since when those who were here by then have been told to go. */
  #toldAtMs = new WeakMap<ConnectedClient, number>();

  /** `mayFollow`: there are clients that go by redirections. */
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

  /** The client is being redirected; whether it has to be let go, because it does not go by that. */
  isDeaf(client: ConnectedClient): boolean {
    // Who has come since then would be sent here again.
    if (client.createdAtMs > this.#ledUntilMs) return false;
    const nowMs = this.#clock.monotonicMs();
    const toldAtMs = this.#toldAtMs.get(client);
    if (toldAtMs === undefined) this.#toldAtMs.set(client, nowMs);
    return nowMs - (toldAtMs ?? nowMs) >= this.#timeoutMs;
  }
}
