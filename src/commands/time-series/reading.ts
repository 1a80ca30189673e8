// TS.GET, TS.RANGE, TS.REVRANGE and TS.INFO: the reads of one series.

import { completed } from "../../base/slices.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { Reply } from "../../resp/reply.ts";
import { stepsPerChunk, walkSamples } from "../../values/time-series/reading.ts";
import type { Rule } from "../../values/time-series/rule.ts";
import { timeMax } from "../../values/time-series/samples.ts";
import type { TimeSeries } from "../../values/time-series/time-series.ts";
import { readSeries, seriesCommand } from "./definition.ts";
import { refuse, seriesErrors } from "./errors.ts";
import { drawForLabels, writeLabels } from "./label-replies.ts";
import { rulesInForce, sourceInForce } from "./links.ts";
import { rangeSyntax, readRangeQuery } from "./range-options.ts";
import { latestRow, rowsInRange, seriesToRead } from "./range-query.ts";
import { writeOnlyRow, writeRows } from "./rows.ts";
import { Words } from "./words.ts";
import { formatByGrisu } from "../../base/numbers/grisu-digits.ts";

/** A range of one series may take so many steps for each stored sample, which is enough to return all of them. */
const allowedStepsPerSample = 40;
const stepsPerInfo = 1000;

const get = seriesCommand({
  name: "ts.get",
  summary: "Returns the sample of a series that has the latest timestamp.",
  flags: ["readonly"],
  categories: ["fast"],
  syntax: "key [LATEST]",
  run(context, args) {
    if (args.length > 3) new Words(args).refuseArity();
    const series = readSeries(context, args[1]!);
    if (args.length === 3 && !new Words(args).has("latest")) refuse(seriesErrors.thirdArgument);
    writeOnlyRow(context.reply, latestRow(seriesToRead(context, args[1]!, series, args.length === 3)));
  },
});

const ranges = [false, true].map((isReversed) =>
  seriesCommand({
    name: isReversed ? "ts.revrange" : "ts.range",
    summary: `Returns the samples of a series between two times, or their aggregates by bucket, ${isReversed ? "latest" : "earliest"} first.`,
    since: isReversed ? "1.4.0" : "1.0.0",
    flags: ["readonly"],
    complexity: "O(N) with N samples in the chunks that overlap the range",
    syntax: `key ${rangeSyntax()}`,
    run(context, args) {
      const series = readSeries(context, args[1]!);
      const query = readRangeQuery(new Words(args), 2, isReversed);
      const { budget, reply } = context;
      budget.allowSteps(series.size * allowedStepsPerSample);
      const read = seriesToRead(context, args[1]!, series, query.includesOpenBucket);
      const rows = completed(rowsInRange(read, query, budget));
      completed(writeRows(reply, rows, query.bucketing?.offsetMs ?? 0, budget));
    },
  }),
);

const info = seriesCommand({
  name: "ts.info",
  summary: "Describes a series: its size, options, labels and rules, and with DEBUG its chunks.",
  flags: ["readonly"],
  categories: ["fast"],
  complexity: "O(L + R) with L labels and R rules; O(C) with DEBUG and C chunks",
  syntax: "key [DEBUG]",
  run: describe,
});

export const seriesReadingCommands: readonly DataCommand[] = [get, ...ranges, info];

function describe(context: DataContext, args: readonly string[]): void {
  const { budget, reply } = context;
  const words = new Words(args);
  if (args.length > 3) words.refuseArity();
  const key = args[1]!;
  const series = readSeries(context, key);
  const { chunks, labels, settings } = series;
  const isDebug = words.has("debug");
  const { count, firstTime } = retainedOf(context, series);
  const source = sourceInForce(context, key, series);
  const rules = rulesInForce(context, key, series);
  budget.spend(stepsPerInfo + (rules.length + (isDebug ? chunks.all.size : 0)) * 3 * stepsPerChunk);
  drawForLabels(budget, labels);
  const field = (name: string): Reply => (reply.simple(name), reply);
  reply.map(isDebug ? 16 : 14);
  field("totalSamples").integer(count);
  field("memoryUsage").integer(series.dataBytes);
  field("firstTimestamp").integer(firstTime);
  field("lastTimestamp").integer(series.lastTime);
  field("retentionTime").integer(settings.retentionMs);
  field("chunkCount").integer(chunks.all.size);
  field("chunkSize").integer(settings.chunkBytes);
  field("chunkType").simple(settings.isUncompressed ? "uncompressed" : "compressed");
  if (settings.duplicatePolicy === "none") field("duplicatePolicy").nil();
  else field("duplicatePolicy").simple(settings.duplicatePolicy);
  writeLabels(field("labels"), labels);
  if (source === null) field("sourceKey").nil();
  else field("sourceKey").bulk(source);
  writeRules(field("rules"), rules);
  field("ignoreMaxTimeDiff").integer(settings.ignoredMs);
  field("ignoreMaxValDiff").double(settings.ignoredDifference);
  if (!isDebug) return;
  field("keySelfName").bulk(key);
  field("Chunks").array(chunks.all.size);
  for (const chunk of chunks.all.from()) {
    reply.map(5);
    field("startTimestamp").integer(chunk.count === 0 ? -1 : chunk.firstTime);
    field("endTimestamp").integer(chunk.count === 0 ? -1 : chunk.end.time);
    field("samples").integer(chunk.count);
    field("size").integer(chunk.sizeBytes);
    const ratio = chunk.count === 0 ? 0 : Math.fround(chunk.sizeBytes / chunk.count);
    field("bytesPerSample").doubleText(Number.isInteger(ratio) ? String(ratio) : formatByGrisu(ratio));
  }
}

/** The samples within the retention. */
function retainedOf({ budget }: DataContext, series: TimeSeries): { count: number; firstTime: number } {
  const { chunks, retainedFrom, size } = series;
  const retained = { count: size, firstTime: chunks.all.first!.firstTime };
  if (retained.firstTime >= retainedFrom) return retained;
  for (const chunk of chunks.between(0, retainedFrom - 1)) {
    budget.spend(stepsPerChunk);
    if (chunk.end.time < retainedFrom) retained.count -= chunk.count;
  }
  walkSamples(series, { first: 0, last: timeMax, isReversed: false }, budget, ({ times }, from) => {
    retained.count -= from;
    retained.firstTime = times[from]!;
    return false;
  });
  return retained;
}

function writeRules(reply: Reply, rules: readonly Rule[]): void {
  if (reply.protocol === 3) reply.map(rules.length);
  else reply.array(rules.length);
  for (const { aggregation, alignment, destination, durationMs } of rules) {
    if (reply.protocol === 2) reply.array(4);
    reply.bulk(destination);
    if (reply.protocol === 3) reply.array(3);
    reply.integer(durationMs);
    reply.simple(aggregation.name.toUpperCase());
    reply.integer(alignment);
  }
}
