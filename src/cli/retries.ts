// Waiting and retrying in subcommands: through an election or a restart, or until a cluster is ready.

import { systemClock } from "../platform/system-clock.ts";

/** Paces the attempts of one step, and limits their time. The caller decides which failures are temporary, and which node is asked next. */
export class Retries {
  readonly #timeoutMs: number;
  readonly #pauseMs: number;
  readonly #startMs = systemClock.monotonicMs();

  /** The time runs from now. */
  constructor(timeoutMs: number, pauseMs: number) {
    this.#timeoutMs = timeoutMs;
    this.#pauseMs = pauseMs;
  }

  get elapsedMs(): number {
    return systemClock.monotonicMs() - this.#startMs;
  }

  /** Waits until the next attempt is due. False at once if the time is up. */
  async next(): Promise<boolean> {
    if (this.elapsedMs >= this.#timeoutMs) return false;
    await pause(this.#pauseMs);
    return true;
  }
}

/** Resolves after so long. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => void systemClock.after(ms, resolve));
}
