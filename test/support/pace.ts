// The pause between two operations of a background load. It grows with the time that the last operation took, so that on a busy machine
// the load leaves the processors to what the test is waiting for.

const pausePerWork = 3;
const pauseMsMax = 500;

/** One for each loop. */
export class Pace {
  readonly #pauseMsMin: number;
  #workBeganMs = performance.now();

  constructor(pauseMsMin: number) {
    this.#pauseMsMin = pauseMsMin;
  }

  async pause(): Promise<void> {
    const workMs = performance.now() - this.#workBeganMs;
    await Bun.sleep(Math.max(this.#pauseMsMin, Math.min(pauseMsMax, pausePerWork * workMs)));
    this.#workBeganMs = performance.now();
  }
}
