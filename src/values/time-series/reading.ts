// Reading the samples of a series by time. Those beyond the retention are left out. The series must not change meanwhile.

import type { Budget } from "../../base/budget.ts";
import { completed, type Sliced } from "../../base/slices.ts";
import type { Chunk } from "./chunk.ts";
import { type Sample, Samples, timeMax } from "./samples.ts";
import type { TimeSeries } from "./time-series.ts";

/** Both ends are included. */
export interface TimeRange {
  readonly first: number;
  readonly last: number;
  readonly isReversed: boolean;
}

/** Gets the samples in `[from, to)`, in the order of the walk, and may change them. Returns whether the walk is to continue. */
export type SampleVisitor = (samples: Samples, from: number, to: number) => boolean;

/** For finding a chunk. */
export const stepsPerChunk = 100;
/** For decoding a sample and aggregating it. */
export const stepsPerSample = 4;

const walked = new Samples();
const nearby = new Samples();
/** The number of the `Neighbours` whose chunk `nearby` has. */
let nearbyUser = 0;
let neighboursCount = 0;

/** Calls `visit` for each chunk. Walks do not nest. Throws BudgetError. */
export function walkSamples(
  series: TimeSeries,
  range: TimeRange,
  budget: Budget,
  visit: SampleVisitor,
): void {
  completed(walkInSlices(series, range, budget, visit));
}

/** As `walkSamples`. Other walks may run in its pauses. */
export function* walkInSlices(
  series: TimeSeries,
  range: TimeRange,
  budget: Budget,
  visit: SampleVisitor,
): Sliced {
  const { isReversed, last } = range;
  const first = Math.max(range.first, series.retainedFrom);
  for (const chunk of chunksIn(series, { first, last, isReversed })) {
    if (budget.isSliceOver) yield;
    budget.spend(stepsPerChunk + stepsPerSample * chunk.count);
    chunk.decode(walked);
    const from = walked.indexOf(first);
    const to = walked.indexOf(last + 1);
    if (from >= to) continue;
    if (isReversed) for (const column of [walked.times, walked.values]) column.subarray(from, to).reverse();
    if (!visit(walked, from, to)) return;
  }
}

/** Finds single samples, also during a walk. The last chunk stays decoded until another of these objects is used. */
export class Neighbours {
  readonly #series: TimeSeries;
  readonly #budget: Budget;
  readonly #number = ++neighboursCount;
  #decoded: Chunk | null = null;

  constructor(series: TimeSeries, budget: Budget) {
    this.#series = series;
    this.#budget = budget;
  }

  /** The nearest sample from `time` on, in the direction of `step`. Null if there is none. */
  sampleFrom(time: number, step: 1 | -1): Sample | null {
    return this.#find(time, step, false);
  }

  /** As `sampleFrom`, and passes over NaN. Throws BudgetError. */
  numberFrom(time: number, step: 1 | -1): Sample | null {
    return this.#find(time, step, true);
  }

  #find(time: number, step: 1 | -1, skipsNaN: boolean): Sample | null {
    const { retainedFrom } = this.#series;
    const first = step === 1 ? Math.max(time, retainedFrom) : retainedFrom;
    const last = step === 1 ? timeMax : time;
    for (const chunk of chunksIn(this.#series, { first, last, isReversed: step === -1 })) {
      this.#budget.spend(stepsPerChunk + (chunk === this.#decoded ? 0 : stepsPerSample * chunk.count));
      if (chunk !== this.#decoded || nearbyUser !== this.#number) {
        nearbyUser = this.#number;
        (this.#decoded = chunk).decode(nearby);
      }
      const from = nearby.indexOf(first);
      const to = nearby.indexOf(last + 1);
      for (let at = step === 1 ? from : to - 1; at >= from && at < to; at += step) {
        const value = nearby.values[at]!;
        if (value === value || !skipsNaN) return { time: nearby.times[at]!, value };
        this.#budget.spend(1);
      }
    }
    return null;
  }
}

function chunksIn({ chunks }: TimeSeries, { first, isReversed, last }: TimeRange): Iterable<Chunk> {
  return isReversed ? chunks.backwardsBetween(first, last) : chunks.between(first, last);
}
