// Reads what snapshot-writer.ts writes.

import { bytesOf } from "../../base/byte-strings.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { Uint64 } from "../../base/numbers/uint64.ts";
import { type Labels, more, type PartReader, type PartSteps } from "../collections/collection.ts";
import type { RawValue } from "../collections/raw-value.ts";
import type { TableReader } from "../pages/forkable.ts";
import { aggregations } from "./aggregations.ts";
import { Chunk } from "./chunk.ts";
import { noBucket, Rule } from "./rule.ts";
import { timeMax } from "./samples.ts";
import { chunkBytesMax, chunkBytesMin, duplicatePolicies, type Settings } from "./settings.ts";
import { TimeSeries } from "./time-series.ts";

/** Gives a chunk, whose header is read, its page. */
type PageReader = (reader: PartReader, chunk: Chunk) => void;

const int32Max = 0x7fff_ffff;

/** Reads what `TimeSeries.write` wrote. */
export function readSeries(reader: PartReader): PartSteps<TimeSeries> {
  return readParts(reader, (source, chunk) => {
    const codes = bytesOf(source.text());
    if (codes.length !== (chunk.end.bitCount >>> 3) + 1) throw source.damage("the length of a series' chunk");
    chunk.setCodes(codes);
  });
}

/** Reads what `TimeSeries.writeTables` wrote. */
export function readSeriesTables(reader: TableReader): TimeSeries {
  return readParts(reader, (_, chunk) => void (chunk.page = reader.page())).next().value as TimeSeries;
}

/** See `SnapshotCodec.layouts`. */
export function* seriesLayout(value: RawValue): PartSteps<void> {
  yield* value.take("tnnntn");
  for (const kinds of ["t", "tt", "tnnnnnt", "nnnnnnnnnnnnt"]) yield* value.repeated(kinds);
}

function* readParts(first: PartReader, readPage: PageReader): PartSteps<TimeSeries> {
  const series = new TimeSeries();
  let reader = yield* more(first);
  series.settings = readSettings(reader);
  reader = yield* more(reader);
  const source = reader.integer("count of a series' sources", 0, 1) === 1 ? reader.text() : null;
  const labels: Labels[number][] = [];
  for (let left = reader.integer("count of labels", 0, int32Max); left > 0; left--) {
    reader = yield* more(reader);
    labels.push([reader.text(), reader.text()]);
  }
  series.labels = labels;
  reader = yield* more(reader);
  const rules: Rule[] = [];
  for (let left = reader.integer("count of rules", 0, int32Max); left > 0; left--) {
    rules.push(readRule(reader));
    reader = yield* more(reader);
  }
  series.setLinks(rules, source);
  for (let left = reader.integer("count of a series' chunks", 1, int32Max); left > 0; left--) {
    reader = yield* more(reader, series);
    const chunk = readChunkHeader(reader);
    readPage(reader, chunk);
    series.chunks.add(chunk);
  }
  return series;
}

function readSettings(reader: PartReader): Settings {
  return {
    retentionMs: readDuration(reader),
    chunkBytes: reader.integer("chunk size", chunkBytesMin, chunkBytesMax),
    isUncompressed: reader.integer("encoding of a series", 0, 1) === 1,
    duplicatePolicy: duplicatePolicies[reader.integer("duplicate policy", 0, duplicatePolicies.length - 1)]!,
    ignoredMs: readDuration(reader),
    ignoredDifference: reader.double("ignored difference"),
  };
}

function readDuration(reader: PartReader): Uint64 {
  const duration = parseInteger(reader.text());
  if (duration === null) throw reader.damage("a duration of a series");
  return duration;
}

function readRule(reader: PartReader): Rule {
  const rule = new Rule(
    reader.text(),
    aggregations[reader.integer("aggregation", 1, aggregations.length) - 1]!,
    reader.integer("duration of a bucket", 1, timeMax),
    reader.integer("alignment", 0, timeMax),
  );
  rule.openFrom = reader.integer("start of a bucket", noBucket, timeMax);
  rule.hasSamples = reader.integer("whether a bucket has samples", 0, 1) === 1;
  rule.state = reader.text().split(" ").map(Number);
  if (rule.state.length !== rule.aggregation.initial.length) throw reader.damage("the state of a rule");
  return rule;
}

function readChunkHeader(reader: PartReader): Chunk {
  const chunk = new Chunk(reader.integer("size of a chunk", 1, int32Max));
  const { end } = chunk;
  const half = (): number => reader.integer("half of a sample's value", ~int32Max, int32Max);
  chunk.page.count = reader.integer("count of samples", 0, int32Max);
  chunk.firstTime = reader.integer("time of a sample", 0, timeMax);
  chunk.firstHigh = half();
  chunk.firstLow = half();
  end.bitCount = reader.integer("count of a chunk's bits", 0, int32Max);
  end.time = reader.integer("time of a sample", chunk.firstTime, timeMax);
  end.distance = reader.integer("distance of samples", 0, timeMax);
  end.high = half();
  end.low = half();
  end.leading = reader.integer("leading bits", 0, 32);
  end.trailing = reader.integer("trailing bits", 0, 63);
  return chunk;
}
