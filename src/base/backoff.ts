// The retry policy of a node's background jobs: the pause doubles after each failure, up to a limit, and starts over after a success.

/** The first pause and the longest one, by what an attempt costs and who waits for it. */
const pausesMs = {
  /** A call to another node, for which clients may be waiting. */
  awaited: { first: 10, longest: 50 },
  /** Any other call to a node, or a write to the log. */
  call: { first: 20, longest: 500 },
  /** Loading a state from files. */
  load: { first: 200, longest: 60_000 },
  /** Writing a state to a file. */
  save: { first: 1000, longest: 60_000 },
} as const;

/** One for each job, or for each node that a job calls. */
export class Backoff {
  /** Since the last success. */
  failureCount = 0;
  readonly #kind: keyof typeof pausesMs;

  constructor(kind: keyof typeof pausesMs) {
    this.#kind = kind;
  }

  /** The pause that the next failure will have. */
  get pauseMs(): number {
    const { first, longest } = pausesMs[this.#kind];
    return Math.min(first * 2 ** this.failureCount, longest);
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
