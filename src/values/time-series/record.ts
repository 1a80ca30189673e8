// The time series type's record in the table of value types.

import { formatDouble } from "../../base/numbers/format-double.ts";
import { copiedByte, scannedByte } from "../../base/step-costs.ts";
import { timeSeriesLevel } from "../../base/version.ts";
import type { Args } from "../command-text.ts";
import { moduleValueFacts } from "../module-value.ts";
import type { CollectionRecord } from "../value-type.ts";
import { rdbVersions, readRdbSeries } from "./rdb-reader.ts";
import { writeRdbSeries } from "./rdb-writer.ts";
import { Samples } from "./samples.ts";
import { readSeries, readSeriesTables, seriesLayout } from "./snapshot-reader.ts";
import type { TimeSeries } from "./time-series.ts";
import { rulesMax } from "./rule.ts";

const snapshotForm = 60;
const stepsPerDumpedPart = 200;
/** With its padding. */
const stepsPerDumpedChunk = 6000;
const stepsPerUncompressedSample = 30;

export const timeSeriesType: CollectionRecord<TimeSeries> = {
  level: timeSeriesLevel,
  noun: "time series",
  commandGroups: { timeseries: "timeseries" },
  ...moduleValueFacts({
    name: "TSDB-TYPE",
    versions: { oldest: rdbVersions.oldest, written: rdbVersions.nan, newest: rdbVersions.nan },
    write: writeRdbSeries,
    read: readRdbSeries,
    compared: { textsOf: labelsAndSamples },
  }),
  snapshot: {
    formOf: () => snapshotForm,
    readers: { [snapshotForm]: readSeries },
    readTables: readSeriesTables,
    layouts: { [snapshotForm]: seriesLayout },
  },
  costs: {
    copyObjects: ({ labels, rules }) => (labels.length + rules.length) * stepsPerDumpedPart,
    rename: renameSteps,
    dump: dumpSteps,
    restore: (series) => dumpSteps(series) + 2 * series.size,
  },
  labelsOf: ({ labels }) => labels,
  links: {
    of: ({ rules, source }) => [
      ...rules.map((rule) => rule.destination),
      ...(source === null ? [] : [source]),
    ],
    replace(series, from, to) {
      const rules = series.rules.flatMap((rule) => {
        if (rule.destination === from) return to === null ? [] : [rule.copy(to)];
        return rule.destination === to ? [] : [rule];
      });
      series.setLinks(rules, series.source === from ? to : series.source);
    },
    clear: (series) => series.setLinks([], null),
  },
  elementCommands: rebuildingCommands,
};

/** They do not depend on how the samples are divided into chunks, or on when those beyond the retention are dropped. */
function* labelsAndSamples({ chunks, labels, retainedFrom }: TimeSeries): Iterable<string> {
  const samples = new Samples();
  yield JSON.stringify(labels);
  for (const chunk of chunks.all.from()) {
    chunk.decode(samples);
    for (let at = samples.indexOf(retainedFrom); at < samples.count; at++)
      yield `${samples.times[at]} ${samples.values[at]}`;
  }
}

/** The labels are indexed again, and a source's rules are searched for the name. */
function renameSteps({ labels, rules, source }: TimeSeries): number {
  const labelBytes = labels.reduce((sum, [name, value]) => sum + name.length + value.length, 0);
  const linkSteps = rules.length * stepsPerDumpedPart + (source === null ? 0 : 4 * rulesMax);
  return labels.length * stepsPerDumpedPart + labelBytes * scannedByte + linkSteps;
}

function dumpSteps({ chunks, dataBytes, labels, rules, settings, size }: TimeSeries): number {
  return (
    dataBytes * copiedByte +
    (labels.length + 10 * rules.length) * stepsPerDumpedPart +
    chunks.all.size * stepsPerDumpedChunk +
    (settings.isUncompressed ? size * stepsPerUncompressedSample : 0)
  );
}

/** No command can add an infinite value, or set the open bucket of a rule, so those are left out. */
function* rebuildingCommands(key: string, { chunks, labels, rules, settings }: TimeSeries): Iterable<Args> {
  const encoding = settings.isUncompressed ? "UNCOMPRESSED" : "COMPRESSED";
  const samples = new Samples();
  yield ["TS.CREATE", key, "ENCODING", encoding, "CHUNK_SIZE", String(settings.chunkBytes)];
  for (const chunk of chunks.all.from()) {
    const args = ["TS.MADD"];
    chunk.decode(samples);
    for (const [at, value] of samples.values.subarray(0, samples.count).entries())
      if (Math.abs(value) !== Infinity) args.push(key, String(samples.times[at]), formatDouble(value));
    if (args.length > 1) yield args;
  }
  const policy = settings.duplicatePolicy === "none" ? "block" : settings.duplicatePolicy;
  yield [
    ...["TS.ALTER", key, "RETENTION", String(settings.retentionMs), "DUPLICATE_POLICY", policy],
    ...["IGNORE", String(settings.ignoredMs), formatDouble(settings.ignoredDifference)],
    ...["CHUNK_SIZE", String(settings.chunkBytes), "LABELS", ...labels.flat()],
  ];
  for (const { aggregation, alignment, destination, durationMs } of rules)
    yield [
      "TS.CREATERULE",
      key,
      destination,
      "AGGREGATION",
      aggregation.name,
      `${durationMs}`,
      `${alignment}`,
    ];
}
