// The retry policy of a node's background jobs: the pause doubles after each failure, up to a limit, and starts over after a success.

/** The first pause and the longest one, by what an attempt costs and who waits for it. */
const pausesMs = {
  /** A call to another node, for which clients may be waiting. */
  awaited: { first: 10, longest: 50 },
  /** Any other call to a node, or a write to the log. */
  call: { first: 20, longest: 500 },
  /** Sending a state or a part of the log to another node or to the archive. */
  transfer: { first: 250, longest: 5000 },
  /** A login that was refused, which only an operator can change. */
  login: { first: 100, longest: 30_000 },
  /** Testing whether large packets pass a path that has dropped them. */
  pathTest: { first: 2000, longest: 30_000 },
  /** Loading a state from files. */
  load: { first: 200, longest: 60_000 },
  /** Writing a state to a file. */
  save: { first: 1000, longest: 60_000 },
} as const;

/** One for each job, or for each node that a job calls. */
export class Backoff {
  /** Since the last success. */
  failureCount = 0;
  readonly #firstMs: number;
  readonly #longestMs: number;

  /** `firstMs` is for a job whose pace is an option. */
  constructor(kind: keyof typeof pausesMs, firstMs: number = pausesMs[kind].first) {
    this.#firstMs = firstMs;
    this.#longestMs = pausesMs[kind].longest;
  }

  /** The pause that the next failure will have. */
  get pauseMs(): number {
    return Math.min(this.#firstMs * 2 ** this.failureCount, this.#longestMs);
  }

  /** Counts a failure, and returns the pause before the next attempt. */
  failed(): number {
    const { pauseMs } = this;
    this.failureCount++;
    return pauseMs;
  }

  reset(): void {
    this.failureCount = 0;
  }

  /** Counts either outcome, and returns the pause before the next attempt: 0 after a success. */
  pauseAfter(isSuccess: boolean): number {
    if (!isSuccess) return this.failed();
    this.reset();
    return 0;
  }
}
