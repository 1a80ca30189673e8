// Runs the long computations of one node (slices.ts). Together they get one short slice between two turns of other work, however many they
// are. The one that has had the least time runs next, so a short query does not wait for long ones.

import type { Budget } from "./budget.ts";
import type { Clock } from "./clock.ts";
import type { Sliced } from "./slices.ts";

export interface SlicedJob<Result> {
  readonly work: Sliced<Result>;
  /** The one that `work` reports to. */
  readonly budget: Budget;
  /** Nobody wants the result any more: `work` is ended at its next pause. */
  isAbandoned(): boolean;
  /** Called once, possibly before `start` returns. The result is undefined if the job was abandoned. */
  done(result: Result | undefined): void;
}

export interface SliceSchedulerOptions {
  readonly clock: Pick<Clock, "after" | "endOfTurn" | "monotonicMs">;
  /** For simulations, whose clock stands still during a slice: a slice has so many steps, and takes a millisecond. */
  readonly sliceStepsMax?: number | undefined;
}

const sliceMs = 2;

/** One for each node. */
export class SliceScheduler {
  readonly #clock: SliceSchedulerOptions["clock"];
  readonly #stepsMax: number;
  readonly monotonicMs = (): number => this.#clock.monotonicMs();
  /** Oldest first. */
  readonly #jobs = new Set<SlicedJob<unknown>>();
  #isScheduled = false;
  /** A job that began since the last step has used a whole slice, so further new ones get as little as possible. */
  #isTurnUsed = false;
  #isStopped = false;

  constructor({ clock, sliceStepsMax = Infinity }: SliceSchedulerOptions) {
    this.#clock = clock;
    this.#stepsMax = sliceStepsMax;
  }

  /** Jobs that have begun and not ended. */
  get count(): number {
    return this.#jobs.size;
  }

  /** Runs the first slice at once. */
  start<Result>(job: SlicedJob<Result>): void {
    if (this.#runSlice(job, this.#isTurnUsed ? 0 : sliceMs)) return;
    this.#isTurnUsed = true;
    this.#jobs.add(job);
    this.#schedule();
  }

  /** No job continues, or hears of that. */
  stop(): void {
    this.#isStopped = true;
  }

  #schedule(): void {
    if (this.#isScheduled || this.#jobs.size === 0) return;
    this.#isScheduled = true;
    if (this.#stepsMax === Infinity) this.#clock.endOfTurn(this.#step);
    else this.#clock.after(1, this.#step);
  }

  readonly #step = (): void => {
    if (this.#isStopped) return;
    this.#isScheduled = false;
    this.#isTurnUsed = false;
    for (const job of this.#jobs) {
      if (!job.isAbandoned()) continue;
      this.#jobs.delete(job);
      job.work.return(undefined);
      job.done(undefined);
    }
    const untilMs = this.monotonicMs() + sliceMs;
    for (let leftMs = sliceMs; leftMs > 0 && this.#jobs.size > 0; leftMs = untilMs - this.monotonicMs())
      if (!this.#runSlice(this.#next(), leftMs)) break;
    this.#schedule();
  };

  /** While all jobs together hold more memory than one may, only the oldest continues. */
  #next(): SlicedJob<unknown> {
    const [oldest] = this.#jobs;
    let next = oldest!;
    let bytes = 0;
    for (const job of this.#jobs) {
      bytes += job.budget.reservedBytes;
      if (job.budget.slicedMs < next.budget.slicedMs) next = job;
    }
    return bytes > oldest!.budget.limits.bytesMax / 4 && next.budget.slicedMs > 5 * sliceMs ? oldest! : next;
  }

  /** True if the job has ended. */
  #runSlice<Result>(job: SlicedJob<Result>, durationMs: number): boolean {
    job.budget.beginSlice(this.monotonicMs, durationMs, this.#stepsMax);
    const step = job.work.next();
    job.budget.endSlice();
    if (step.done !== true) return false;
    this.#jobs.delete(job);
    job.done(step.value);
    return true;
  }
}
