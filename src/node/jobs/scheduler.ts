// Runs the background jobs of a member: each at every tick (ticks.ts), and after applied entries only those whose feature is in use. So
// a feature that is off adds nothing to the time of a write. A job that fails retries by base/backoff.ts.

export interface Job {
  /** Does what is due. It is also called while the feature is not in use, so that the job can clean up. */
  readonly tick: () => void;
  /** For a job that cannot wait for the next tick after entries have been applied. */
  readonly applied?: {
    /** Cheap. */
    readonly isInUse: () => boolean;
    readonly run: () => void;
  };
}

/** One for each member. */
export class Scheduler {
  readonly #jobs: readonly Job[];
  readonly #afterEntries: readonly NonNullable<Job["applied"]>[];
  readonly #isStopped: () => boolean;

  /** The jobs run in the order of `jobs`. One of them may stop the member. */
  constructor(jobs: readonly Job[], isStopped: () => boolean) {
    this.#jobs = jobs;
    this.#afterEntries = jobs.flatMap(({ applied }) => applied ?? []);
    this.#isStopped = isStopped;
  }

  tick(): void {
    for (const { tick } of this.#jobs) if (!this.#isStopped()) tick();
  }

  applied(): void {
    const jobs = this.#afterEntries;
    for (let i = 0; i < jobs.length; i++) if (jobs[i]!.isInUse()) jobs[i]!.run();
  }
}
