// Sends signs of life on a node's links, and closes those on which nothing has been heard for too long.

import type { Timer } from "../base/clock.ts";
import type { Link } from "./link.ts";
import type { LinkEnvironment } from "./transport-options.ts";

/** A link is dropped after this many response timeouts of silence, and checked twice as often as one passes. */
const silenceFactor = 2;
const checksPerTimeout = 2;
/** A keepalive is sent when this share of a response timeout has passed since the last one; at the next check it would be late. */
const signPart = 0.9;
/** A message may trigger the check early by this share of the interval: both processes are awake then, which saves a wake-up. */
const earlyPart = 0.35;

/** One for each transport. */
export class LinkSilence {
  readonly #environment: LinkEnvironment;
  readonly #forEachLink: (check: (link: Link) => void) => void;
  #timer: Timer | null = null;
  #nextMs = 0;
  #earlyMs = 0;
  #signedMs = 0;

  /** `forEachLink` is called once for each check, and may do other periodic work. */
  constructor(environment: LinkEnvironment, forEachLink: (check: (link: Link) => void) => void) {
    this.#environment = environment;
    this.#forEachLink = forEachLink;
    this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** To be called when a message is sent or received. */
  checkIfAlmostDue(): void {
    const { clock } = this.#environment;
    if (clock.monotonicMs() < this.#earlyMs) return;
    this.#earlyMs = Infinity;
    clock.endOfTurn(this.#checkEarly);
  }

  #schedule(): void {
    const { clock, options } = this.#environment;
    const pauseMs = Math.max(1, options.responseTimeoutMs / checksPerTimeout);
    this.#nextMs = clock.monotonicMs() + pauseMs;
    this.#earlyMs = this.#nextMs - pauseMs * earlyPart;
    this.#timer = clock.after(pauseMs, () => this.#check());
  }

  readonly #checkEarly = (): void => {
    if (this.#timer === null) return;
    this.#timer.cancel();
    this.#check();
  };

  #check(): void {
    const { clock, options } = this.#environment;
    const nowMs = clock.monotonicMs();
    // If this process itself has stalled, what the others sent meanwhile has yet to be read.
    const hasStalled = nowMs - this.#nextMs >= options.responseTimeoutMs / 2;
    const isSignDue = nowMs - this.#signedMs >= options.responseTimeoutMs * signPart;
    if (isSignDue) this.#signedMs = nowMs;
    this.#schedule();
    this.#forEachLink((link) => {
      if (hasStalled) link.excuseSilence();
      else link.checkSilence(options.responseTimeoutMs * silenceFactor);
      if (isSignDue) link.showLife((options.responseTimeoutMs * signPart) / 2);
    });
  }
}
