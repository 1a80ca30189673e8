// Aggregates the samples of a range query bucket by bucket, in the order of the walk. As in Redis, `first` and `last` follow that order.
//
// EMPTY reports the buckets between two that have samples. With a time-weighted average it also reports those at the ends of the range, as
// far as there are samples on both sides to interpolate between.

import type { Budget } from "../../base/budget.ts";
import { bucketStartOf, resetState } from "../../values/time-series/aggregations.ts";
import { Neighbours } from "../../values/time-series/reading.ts";
import type { Sample, Samples } from "../../values/time-series/samples.ts";
import type { TimeSeries } from "../../values/time-series/time-series.ts";
import {
  enterBucket,
  interpolated,
  lastSampleOf,
  leaveBucket,
  timeWeighted,
} from "../../values/time-series/time-weighted.ts";
import { refuseAtLimit, seriesLimitErrors } from "./errors.ts";
import type { Bucketing, RangeQuery } from "./range-options.ts";
import { drawForRows, type Rows } from "./rows.ts";

/** For one series. The error reply has this number, and changing it needs a feature level. */
const emptyBucketsMax = 1_000_000;

/** For one query on one series: `add` for all samples, then `finish`. Both throw BudgetError. */
export class Buckets {
  readonly #query: RangeQuery;
  readonly #bucketing: Bucketing;
  readonly #rows: Rows;
  readonly #budget: Budget;
  /** The direction of the walk. */
  readonly #step: 1 | -1;
  /** For each aggregation: its state, and how many samples of the open bucket it has taken. */
  readonly #states: number[][];
  readonly #counts: number[];
  /** The positions of the time-weighted averages among them. */
  readonly #weighted: readonly number[];
  readonly #neighbours: Neighbours;
  /** Of the open bucket; it may be negative. Null before the first. */
  #start: number | null = null;
  #emptyCount = 0;

  constructor(series: TimeSeries, query: RangeQuery & { bucketing: Bucketing }, rows: Rows, budget: Budget) {
    const { aggregations } = query.bucketing;
    this.#query = query;
    this.#bucketing = query.bucketing;
    this.#rows = rows;
    this.#budget = budget;
    this.#step = query.isReversed ? -1 : 1;
    this.#states = aggregations.map(({ initial }) => [...initial]);
    this.#counts = aggregations.map(() => 0);
    this.#weighted = aggregations.flatMap((each, at) => (each === timeWeighted ? [at] : []));
    this.#neighbours = new Neighbours(series, budget);
  }

  add(samples: Samples, from: number, to: number): void {
    const { aggregations, durationMs } = this.#bucketing;
    const { times } = samples;
    this.#budget.spend((to - from) * aggregations.length);
    for (let at = from; at < to && this.#spareCount > 0;) {
      const time = times[at]!;
      if (this.#start === null || time < this.#start || time >= this.#start + durationMs)
        this.#open({ time, value: samples.values[at]! });
      const start = this.#start!;
      const end = start + durationMs;
      let next = at + 1;
      while (next < to && times[next]! < end && times[next]! >= start) next++;
      for (let each = 0; each < aggregations.length; each++)
        this.#counts[each]! += aggregations[each]!.add(this.#states[each]!, samples, at, next);
      at = next;
    }
  }

  finish(): void {
    const { first, last } = this.#query;
    const start = this.#start;
    if (this.#spareCount <= 0) return;
    if (start !== null) {
      const weighted = this.#lastWeighted();
      this.#close(weighted && this.#neighbours.numberFrom(weighted.time + this.#step, this.#step));
    }
    if (this.#weighted.length === 0) return;
    const [entry, exit] = this.#step === 1 ? [first, last] : [last, first];
    const from = start === null ? this.#startOf(entry) : start + this.#step * this.#bucketing.durationMs;
    this.#fill(from, this.#startOf(exit));
  }

  get #spareCount(): number {
    return this.#query.countMax - this.#rows.times.length;
  }

  #startOf(time: number): number {
    return bucketStartOf(time, this.#bucketing.durationMs, this.#bucketing.alignment);
  }

  /** The last sample that the time-weighted averages have taken in the open bucket. */
  #lastWeighted(): Sample | null {
    const at = this.#weighted[0];
    return at === undefined || this.#counts[at] === 0 ? null : lastSampleOf(this.#states[at]!);
  }

  /** Continues with the bucket of `sample`. */
  #open(sample: Sample): void {
    const { first, last } = this.#query;
    const step = this.#step;
    const stride = step * this.#bucketing.durationMs;
    const start = this.#startOf(sample.time);
    let previous = this.#lastWeighted();
    if (this.#start !== null) {
      this.#close(sample);
      this.#fill(this.#start + stride, start - stride);
    } else if (this.#weighted.length > 0) {
      this.#fill(this.#startOf(step === 1 ? first : last), start - stride);
      previous = this.#neighbours.numberFrom(sample.time - step, step === 1 ? -1 : 1);
    }
    this.#start = start;
    for (const at of this.#weighted) {
      const [from, to] = this.#edgesOf(start);
      enterBucket(this.#states[at]!, step === 1 ? from : to, step === 1 ? to : from, previous);
    }
  }

  /** `next` is the neighbour at the exit of the open bucket. */
  #close(next: Sample | null): void {
    const { aggregations, includesEmpty } = this.#bucketing;
    const [counts, rows, states] = [this.#counts, this.#rows, this.#states];
    const start = this.#start!;
    for (const at of this.#weighted) leaveBucket(states[at]!, next);
    if (includesEmpty || counts.some(isPositive)) {
      const lacksWeighted = this.#weighted.length > 0 && counts[this.#weighted[0]!] === 0;
      const estimate = lacksWeighted ? this.#estimate(start) : NaN;
      drawForRows(this.#budget, rows, 1);
      rows.times.push(Math.max(0, start));
      for (let at = 0; at < counts.length; at++)
        rows.values.push(counts[at]! > 0 ? aggregations[at]!.result(states[at]!) : this.#empty(at, estimate));
    }
    for (let at = 0; at < counts.length; at++) {
      resetState(aggregations[at]!, states[at]!);
      counts[at] = 0;
    }
  }

  /** With EMPTY, adds the buckets without samples that start from `from` to `to`, in the order of the walk. */
  #fill(from: number, to: number): void {
    const { aggregations, durationMs, includesEmpty } = this.#bucketing;
    if (!includesEmpty || from < 0 || to < 0) return;
    const count = Math.min((this.#step * (to - from)) / durationMs + 1, this.#spareCount);
    if (count <= 0) return;
    const [edge] = this.#edgesOf(from);
    const isWeighted = this.#weighted.length > 0;
    const before = isWeighted ? this.#neighbours.numberFrom(edge - 1, -1) : null;
    const after = before && this.#neighbours.numberFrom(edge, 1);
    if (isWeighted && after === null) return;
    if ((this.#emptyCount += count) > emptyBucketsMax) refuseAtLimit(seriesLimitErrors.buckets);
    drawForRows(this.#budget, this.#rows, count);
    for (let index = 0; index < count; index++) {
      const start = from + this.#step * index * durationMs;
      const estimate = before && after ? meanBetween(before, after, this.#edgesOf(start)) : NaN;
      this.#rows.times.push(start);
      for (let at = 0; at < aggregations.length; at++) this.#rows.values.push(this.#empty(at, estimate));
    }
  }

  /** The result of an aggregation that has taken no sample. `estimate` is that of a time-weighted average. */
  #empty(at: number, estimate: number): number {
    const aggregation = this.#bucketing.aggregations[at]!;
    if (aggregation === timeWeighted) return estimate;
    return aggregation.empty === "previous" ? aggregation.result(this.#states[at]!) : aggregation.empty;
  }

  /** The time-weighted average of a bucket that has only NaN. A sample on one side counts up to half the distance to its own neighbour. */
  #estimate(start: number): number {
    const edges = this.#edgesOf(start);
    const neighbours = this.#neighbours;
    const before = neighbours.numberFrom(edges[0] - 1, -1);
    const after = neighbours.numberFrom(edges[1], 1);
    if (before !== null && after !== null) return meanBetween(before, after, edges);
    const near = before ?? after;
    const step = before === null ? 1 : -1;
    const far = near && neighbours.numberFrom(near.time + step, step);
    if (near === null || far === null) return NaN;
    const gap = before === null ? near.time - edges[1] : edges[0] - near.time;
    return gap < Math.floor(Math.abs(far.time - near.time) / 2) ? near.value : NaN;
  }

  /** The part of a bucket that is within the range. */
  #edgesOf(start: number): readonly [from: number, to: number] {
    const { first, last } = this.#query;
    return [Math.max(start, first), Math.min(start + this.#bucketing.durationMs, last)];
  }
}

function meanBetween(before: Sample, after: Sample, [from, to]: readonly [number, number]): number {
  return (interpolated(before, after, from) + interpolated(before, after, to)) / 2;
}

function isPositive(count: number): boolean {
  return count > 0;
}
