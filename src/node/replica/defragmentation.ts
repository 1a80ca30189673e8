// Frees the memory that the data no longer need, in steps of a millisecond, as after a million keys have expired or a database was flushed.
// Clients are served between the steps, and the work continues while the node is idle.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";

/** While there is work, it takes half of the time. */
const pauseMs = 2;

export class Defragmentation {
  readonly #clock: Pick<Clock, "after">;
  readonly #keyspace: () => Keyspace;
  #timer: Timer | null = null;

  /** `keyspace` gives the one that is in use. */
  constructor(clock: Pick<Clock, "after">, keyspace: () => Keyspace) {
    this.#clock = clock;
    this.#keyspace = keyspace;
  }

  /** To be called now and then, between commands. */
  tick(): void {
    if (this.#timer !== null || !this.#keyspace().defragment()) return;
    this.#timer = this.#clock.after(pauseMs, () => {
      this.#timer = null;
      this.tick();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
