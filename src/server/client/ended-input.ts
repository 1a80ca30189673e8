// A client that has ended its input while it waits for replies may still read them, or may have given up. Once it has had no reply for
// `outageMsMin`, its commands count as delayed, so that a blocking pop takes no element for it (client-wait.ts).

import type { Clock, Timer } from "../../base/clock.ts";
import { type ClientWait, outageMsMin } from "./client-wait.ts";

/** One for each such connection. */
export class EndedInput {
  readonly #clock: Pick<Clock, "after" | "monotonicMs">;
  readonly #wait: ClientWait;
  readonly #close: () => void;
  /** The time of its last command or reply. */
  #activeAtMs: number;
  #timer: Timer | null = null;

  /** The input has ended `idleMs` after the last data. */
  constructor(
    clock: Pick<Clock, "after" | "monotonicMs">,
    wait: ClientWait,
    idleMs: number,
    close: () => void,
  ) {
    this.#clock = clock;
    this.#wait = wait;
    this.#close = close;
    this.#activeAtMs = clock.monotonicMs() - idleMs;
    wait.inputEnded(idleMs);
    if (idleMs >= outageMsMin) wait.isDelayed = true;
    else this.#timer = clock.after(outageMsMin - idleMs, this.#check);
  }

  replied(): void {
    this.#activeAtMs = this.#clock.monotonicMs();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  readonly #check = (): void => {
    const restMs = this.#activeAtMs + outageMsMin - this.#clock.monotonicMs();
    if (restMs >= 1) return void (this.#timer = this.#clock.after(restMs, this.#check));
    this.#wait.isDelayed = true;
    if (this.#wait.popsForGoneClient) this.#close();
  };
}
