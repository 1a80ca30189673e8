// Runs asynchronous jobs one at a time, where a job may hang and cannot be cancelled.

import { systemClock } from "../platform/system-clock.ts";

export class SerialQueue {
  readonly #timeoutMs: number;
  readonly #waiting = new Set<() => void>();
  #isBusy = false;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Runs `job` after all earlier ones have ended. Rejects if it has not ended within the timeout, counted from now: a job that has not
   * started by then never runs, and one that has started still delays the later ones.
   */
  run<Result>(job: () => Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      const timer = systemClock.after(this.#timeoutMs, () => {
        this.#waiting.delete(start);
        reject(new Error(`the file system did not respond within ${this.#timeoutMs / 1000} s`));
      });
      const start = (): void => {
        void Promise.resolve()
          .then(job)
          .then(resolve, reject)
          .finally(() => {
            timer.cancel();
            this.#startNext();
          });
      };
      this.#waiting.add(start);
      if (!this.#isBusy) this.#startNext();
    });
  }

  #startNext(): void {
    const [next] = this.#waiting;
    this.#isBusy = next !== undefined;
    if (next === undefined) return;
    this.#waiting.delete(next);
    next();
  }
}
