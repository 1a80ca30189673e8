// A series in snapshots and in the tier. Numbers of more than 53 bits and those that may be NaN are decimal texts (t); the rest are
// numbers (n).
//
//   settings   retention t, chunk size n, 1 if uncompressed n, policy n, IGNORE time t, IGNORE difference n
//   source     count n (0 or 1); its key t
//   labels     count n; for each: name t, value t
//   rules      count n; for each: destination t, aggregation n, duration n, alignment n, start of the open bucket n, 1 if that has
//              samples n, the numbers of the state with spaces between them t
//   chunks     count n; for each: size, samples, first time, halves of the first value, and the seven numbers of the coder at the last
//              sample, all n; the codes t, or in the tables of a large series their page

import type { PartWriter } from "../collections/collection.ts";
import type { Page } from "../pages/page.ts";
import { aggregations } from "./aggregations.ts";
import { duplicatePolicies } from "./settings.ts";
import type { TimeSeries } from "./time-series.ts";

/** Pauses after the settings, the source, and each label, rule and chunk. */
export function* writeSeries(
  writer: PartWriter,
  { chunks, labels, rules, settings, source }: TimeSeries,
  writePage: (page: Page<Buffer>) => void,
): Generator<void, void, void> {
  const numbers = (...all: readonly number[]): void => all.forEach((each) => writer.number(each));
  writer.text(String(settings.retentionMs));
  numbers(settings.chunkBytes, Number(settings.isUncompressed));
  numbers(duplicatePolicies.indexOf(settings.duplicatePolicy));
  writer.text(String(settings.ignoredMs));
  numbers(settings.ignoredDifference);
  yield;
  numbers(source === null ? 0 : 1);
  if (source !== null) writer.text(source);
  numbers(labels.length);
  yield;
  for (const [name, value] of labels) {
    writer.text(name);
    writer.text(value);
    yield;
  }
  numbers(rules.length);
  for (const rule of rules) {
    writer.text(rule.destination);
    numbers(aggregations.indexOf(rule.aggregation) + 1, rule.durationMs, rule.alignment);
    numbers(rule.openFrom, Number(rule.hasSamples));
    writer.text(rule.state.map((each) => (Object.is(each, -0) ? "-0" : String(each))).join(" "));
    yield;
  }
  numbers(chunks.all.size);
  for (const { count, end, firstHigh, firstLow, firstTime, page, sizeBytes } of chunks.all.from()) {
    numbers(sizeBytes, count, firstTime, firstHigh, firstLow);
    numbers(end.bitCount, end.time, end.distance, end.high, end.low, end.leading, end.trailing);
    writePage(page);
    yield;
  }
}
