// Counts the redirections of clients that have not shown themselves as cluster clients. Many of them mean that an application is
// stuck on a follower, as a plain client is after a failover.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";

const minuteMs = 60_000;
/** So many within a minute or two are more than somebody trying redis-cli. `vlot doctor` uses the same number. */
const stuckCount = 20;
const logIntervalMs = 3_600_000;

export class PlainRedirects {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #logger: Logger;
  #minute = 0;
  #count = 0;
  #previousCount = 0;
  #quietUntilMs = -Infinity;

  constructor(clock: Pick<Clock, "monotonicMs">, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** In this minute and the one before. */
  get recentCount(): number {
    const minute = Math.floor(this.#clock.monotonicMs() / minuteMs);
    if (minute !== this.#minute) {
      this.#previousCount = minute === this.#minute + 1 ? this.#count : 0;
      this.#count = 0;
      this.#minute = minute;
    }
    return this.#count + this.#previousCount;
  }

  /** The client at `address` has been sent to the leader. */
  record(address: string): void {
    const isStuck = this.recentCount + 1 >= stuckCount;
    this.#count++;
    if (!isStuck || this.#clock.monotonicMs() < this.#quietUntilMs) return;
    this.#quietUntilMs = this.#clock.monotonicMs() + logIntervalMs;
    this.#logger.warning(
      `Clients keep sending commands to this follower and are redirected, the last from ${address}. ` +
        "If they are not cluster or Sentinel clients, set follower-mode standalone on all nodes, and standalone yes for their next start.",
    );
  }
}
