// Runs a range query on one series: the samples are filtered chunk by chunk, and become rows as they are or bucket by bucket.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import type { DataContext } from "../../engine/context.ts";
import { type SampleVisitor, walkInSlices } from "../../values/time-series/reading.ts";
import { type Sample, Samples } from "../../values/time-series/samples.ts";
import type { TimeSeries } from "../../values/time-series/time-series.ts";
import { Buckets } from "./buckets.ts";
import { sourceRuleOf } from "./links.ts";
import type { RangeQuery } from "./range-options.ts";
import { drawForRows, emptyRows, type Rows } from "./rows.ts";

/** A series as a query reads it. */
export interface ReadSeries {
  readonly series: TimeSeries;
  /** The open bucket of the rule that writes it; null if there is none, or the query has no LATEST. Throws the error reply. */
  openBucket(): Sample | null;
}

const openBucket = new Samples();
openBucket.reset(1);

/** The result uses `context`. */
export function seriesToRead(
  context: DataContext,
  key: string,
  series: TimeSeries,
  includesOpenBucket: boolean,
): ReadSeries {
  return {
    series,
    openBucket: () => (includesOpenBucket ? (sourceRuleOf(context, key, series)?.openSample ?? null) : null),
  };
}

/** Throws BudgetError. */
export function* rowsInRange(read: ReadSeries, query: RangeQuery, budget: Budget): Sliced<Rows> {
  const { series } = read;
  const { bucketing, countMax, isReversed, times } = query;
  const rows = emptyRows(bucketing?.aggregations.length);
  const buckets = bucketing === null ? null : new Buckets(series, { ...query, bucketing }, rows, budget);
  const visit: SampleVisitor = (samples, from, unfilteredTo) => {
    const to = filter(samples, from, unfilteredTo, query);
    if (buckets !== null) buckets.add(samples, from, to);
    else {
      const count = Math.min(to - from, countMax - rows.times.length);
      drawForRows(budget, rows, count);
      for (let at = from; at < from + count; at++) {
        rows.times.push(samples.times[at]!);
        rows.values.push(samples.values[at]!);
      }
    }
    return rows.times.length < countMax;
  };
  const open = read.openBucket();
  const hasOpen = open !== null && series.isAfterLast(open.time) && isWithin(open.time, query);
  if (hasOpen && isReversed) visit(samplesOf(open), 0, 1);
  const first = times === null ? query.first : Math.max(query.first, Math.min(...times));
  const last = times === null ? query.last : Math.min(query.last, Math.max(...times));
  yield* walkInSlices(series, { first, last, isReversed }, budget, visit);
  if (hasOpen && !isReversed) visit(samplesOf(open), 0, 1);
  buckets?.finish();
  return rows;
}

/** The latest sample as a row, if there is one. */
export function latestRow(read: ReadSeries): Rows {
  const { series } = read;
  const open = read.openBucket();
  if (open === null && series.size === 0) return emptyRows();
  return { width: 1, times: [open?.time ?? series.lastTime], values: [open?.value ?? series.lastValue] };
}

/** Valid until the next pause. */
function samplesOf({ time, value }: Sample): Samples {
  openBucket.times[0] = time;
  openBucket.values[0] = value;
  return openBucket;
}

function isWithin(time: number, { first, last }: RangeQuery): boolean {
  return time >= first && time <= last;
}

/** Moves the samples in `[from, to)` that pass the filters to the front of that range, and returns where they end. */
function filter({ times, values }: Samples, from: number, to: number, query: RangeQuery): number {
  const { times: wanted, valueRange } = query;
  if (wanted === null && valueRange === null) return to;
  let end = from;
  for (let at = from; at < to; at++) {
    const value = values[at]!;
    if (valueRange !== null && !(value >= valueRange[0] && value <= valueRange[1])) continue;
    if (wanted !== null && !wanted.has(times[at]!)) continue;
    times[end] = times[at]!;
    values[end++] = value;
  }
  return end;
}
