// What the rules of a source series do when it changes. A rule's own state follows from the source alone, except after TS.DEL, so it advances
// whether or not its destination is there. Each write to a destination is an ordinary change of that key, with an effect of its own; a Redis
// replica that has the rule has made the same change already, and the effect then changes nothing.

import { Budget } from "../../base/budget.ts";
import type { DataContext } from "../../engine/context.ts";
import { requireLink } from "../../engine/slots/linked-keys.ts";
import { Neighbours, stepsPerChunk, stepsPerSample, walkSamples } from "../../values/time-series/reading.ts";
import { noBucket, type Rule } from "../../values/time-series/rule.ts";
import { type Sample, timeMax } from "../../values/time-series/samples.ts";
import { chunkSamplesMax, type TimeSeries } from "../../values/time-series/time-series.ts";
import { enterBucket, leaveBucket, timeWeighted } from "../../values/time-series/time-weighted.ts";
import { BucketEffect } from "./bucket-effect.ts";
import { mayUseKeys, seriesIn } from "./definition.ts";
import { refuseAtLimit, seriesLimitErrors } from "./errors.ts";

/** A rule with its destination, which is undefined if the rule is not in force. */
export interface Compaction {
  readonly rule: Rule;
  readonly destination: TimeSeries | undefined;
  /** The events that the command has announced for the destination. Only set if it announces each once (bucket-writes.ts). */
  announced?: Set<string>;
}

/** How many samples the same command may have added before to a source, and to a destination other than by its rule. */
export interface Backlog {
  readonly source: number;
  readonly destination: number;
}

export const noBacklog: Backlog = { source: 0, destination: 0 };
export const noCompactions: readonly Compaction[] = [];

const stepsPerRule = 100;
const stepsPerRewrittenSample = 2 * stepsPerSample;
/** The work of a write is drawn from the command's budget before its first change. */
const prepaid = new Budget();

/** Whether the rule of `key` for this series is in force. A destination has no rules, so writes never cascade. */
export function isDestinationOf(key: string, series: TimeSeries | undefined): series is TimeSeries {
  return series?.source === key && series.rules.length === 0;
}

/** To be called before `command` changes the series of `key`. Throws the error reply if it cannot write a destination. */
export function compactionsOf(
  context: DataContext,
  command: string,
  key: string,
  { rules }: TimeSeries,
): readonly Compaction[] {
  if (rules.length === 0) return noCompactions;
  const written: string[] = [];
  const compactions = rules.map((rule) => {
    const series = seriesIn(requireLink(context, key, rule.destination));
    if (!isDestinationOf(key, series)) return { rule, destination: undefined };
    written.push(rule.destination);
    return { rule, destination: series };
  });
  if (!mayUseKeys(context, [command, key], written, { reads: false, writes: true }))
    refuseAtLimit(seriesLimitErrors.unwritable);
  return compactions;
}

/** An upper bound on the work of storing a sample after the source's latest one. */
export function stepsOfAppend(compactions: readonly Compaction[], time: number, backlog: Backlog): number {
  let steps = 0;
  for (const { destination, rule } of compactions) {
    steps += stepsPerRule;
    if (destination === undefined) continue;
    const closed = rule.openFrom === noBucket ? rule.startOf(time) : rule.openFrom;
    if (backlog.destination > 0 || !destination.isAfterLast(closed))
      steps += rewriteSteps(destination.size + backlog.source + backlog.destination);
  }
  return steps;
}

/** The same for a change at `time` among the source's samples. O(chunks in its buckets). Throws BudgetError. */
export function drawForChange(
  budget: Budget,
  { compactions, series }: { readonly compactions: readonly Compaction[]; readonly series: TimeSeries },
  time: number,
  backlog: Backlog,
): void {
  // The latest sample is replaced in place.
  const isLatest = backlog.source === 0 && time === series.lastTime;
  budget.spend(isLatest ? stepsPerChunk : rewriteSteps(series.chunks.chunkFor(time).count + backlog.source));
  for (const { destination, rule } of compactions) {
    const start = rule.startOf(time);
    const stored = destination?.chunks.chunkFor(start).count ?? 0;
    const neighbours = rule.aggregation === timeWeighted ? 2 * Math.min(series.size, chunkSamplesMax) : 0;
    budget.spend(
      stepsPerSample * (neighbours + backlog.source) +
        rewriteSteps(stored + backlog.source + backlog.destination),
    );
    for (const { count } of series.chunks.between(start, rule.endOf(time) - 1))
      budget.spend(stepsPerChunk + stepsPerSample * count);
  }
}

/** To be called when the source has got a new latest sample. */
export function compactAppended(
  context: DataContext,
  compactions: readonly Compaction[],
  sample: Sample,
): void {
  for (const compaction of compactions) {
    const { destination, rule } = compaction;
    const closed = rule.add(sample.time, sample.value);
    if (closed === null || destination === undefined || closed.time < destination.retainedFrom) continue;
    if (!destination.ignores(closed.time, closed.value, "last")) store(context, compaction, closed, false);
  }
}

/** To be called when the source has got another sample at `time`. */
export function compactChanged(
  context: DataContext,
  compaction: Compaction,
  series: TimeSeries,
  time: number,
): void {
  const { rule } = compaction;
  if (time >= rule.startOf(series.lastTime)) reopen(rule, series, time);
  else rewriteBucket(context, compaction, series, time);
}

/** To be called when the source has lost its samples from `first` to `last`. Its latest one was at `latest` before. */
export function compactDeleted(
  context: DataContext,
  compaction: Compaction,
  series: TimeSeries,
  { first, last, latest }: { readonly first: number; readonly last: number; readonly latest: number },
): void {
  const { destination, rule } = compaction;
  const openFrom = rule.startOf(latest);
  if (first < openFrom) {
    rewriteBucket(context, compaction, series, first);
    if (last < openFrom && last >= rule.endOf(first)) rewriteBucket(context, compaction, series, last);
    deleteBuckets(context, compaction, rule.endOf(first), rule.startOf(last) - 1);
  }
  if (last < openFrom || reopen(rule, series, latest)) return;
  // The open bucket has lost all samples, so the one before it is open again.
  const previous = destination && new Neighbours(destination, prepaid).sampleFrom(latest - 1, -1);
  if (previous) deleteBuckets(context, compaction, previous.time, previous.time);
  if (!reopen(rule, series, previous?.time ?? 0)) rule.openFrom = noBucket;
}

function rewriteSteps(sampleCount: number): number {
  return 2 * stepsPerChunk + stepsPerRewrittenSample * Math.min(sampleCount, chunkSamplesMax);
}

/** Makes the bucket of `time` the open one. False if the source has no sample there. */
function reopen(rule: Rule, series: TimeSeries, time: number): boolean {
  const { count, isEmpty, state } = aggregateOf(rule, series, time);
  rule.openFrom = rule.startOf(time);
  rule.hasSamples = count > 0;
  rule.state = state;
  return !isEmpty;
}

/** For a closed bucket. */
function rewriteBucket(context: DataContext, compaction: Compaction, series: TimeSeries, time: number): void {
  const { destination, rule } = compaction;
  if (destination === undefined) return;
  const start = rule.startOf(time);
  const { count, state } = aggregateOf(rule, series, time);
  if (count === 0) deleteBuckets(context, compaction, start, start);
  else store(context, compaction, { time: start, value: rule.aggregation.result(state) }, true);
}

/** `count` is that of the samples that the aggregation has taken. */
function aggregateOf(
  rule: Rule,
  series: TimeSeries,
  time: number,
): { readonly state: number[]; readonly count: number; readonly isEmpty: boolean } {
  const { aggregation } = rule;
  const [first, end] = [rule.startOf(time), rule.endOf(time)];
  const found = { state: [...aggregation.initial], count: 0, isEmpty: true };
  const neighbours = aggregation === timeWeighted ? new Neighbours(series, prepaid) : null;
  const previous = neighbours?.sampleFrom(first - 1, -1) ?? null;
  if (neighbours !== null)
    enterBucket(found.state, first, end, Number.isNaN(previous?.value) ? null : previous);
  walkSamples(series, { first, last: end - 1, isReversed: false }, prepaid, (samples, from, to) => {
    found.count += aggregation.add(found.state, samples, from, to);
    found.isEmpty = false;
    return true;
  });
  if (neighbours !== null) leaveBucket(found.state, neighbours.sampleFrom(end, 1));
  return found;
}

function store(
  { db, dbIndex, effects }: DataContext,
  compaction: Compaction,
  { time, value }: Sample,
  isRewrite: boolean,
): void {
  const key = compaction.rule.destination;
  const entry = db.find(key)!;
  const series = entry.value as TimeSeries;
  // Redis stores such a bucket without noticing that it is the latest, and would add it a second time.
  const needsDeletion = isRewrite && series.isAfterLast(time);
  const stored = series.put(time, value, "last")!;
  if (mustAnnounce(compaction, "ts.add:dest")) db.changed(entry, "ts.add:dest");
  if (!effects.isOn || Math.abs(stored) === Infinity || time < series.retainedFrom) return;
  if (needsDeletion) effects.add(dbIndex, ["TS.DEL", key, String(time), String(time)]);
  effects.addEffect(new BucketEffect(dbIndex, key, time, stored));
}

function deleteBuckets(
  { db, dbIndex, effects }: DataContext,
  compaction: Compaction,
  first: number,
  last: number,
): void {
  const { destination, rule } = compaction;
  if (destination === undefined || first > Math.min(last, timeMax)) return;
  const entry = db.find(rule.destination)!;
  if (destination.deleteRange(first, last) === 0) return;
  if (mustAnnounce(compaction, "ts.del:dest")) db.changed(entry, "ts.del:dest");
  effects.add(dbIndex, ["TS.DEL", rule.destination, String(first), String(last)]);
}

/** One announcement is enough for the key's version too: nobody sees the key before the command ends. */
function mustAnnounce({ announced }: Compaction, event: string): boolean {
  if (announced?.has(event) === true) return false;
  announced?.add(event);
  return true;
}
