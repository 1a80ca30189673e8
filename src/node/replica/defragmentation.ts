// Gives back the memory that the data no longer need, a millisecond's work at a time: after a million keys have expired, or a database was
// emptied, others are served meanwhile, and it goes on when no commands come.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";

/** As long as there is something to do, half of the time is left to others. */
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
