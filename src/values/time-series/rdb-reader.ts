// Reads the format in rdb-writer.ts. The input is not trusted: every chunk is decoded and checked, and the figures that follow from the
// samples are computed again.

import { bytesOf } from "../../base/byte-strings.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { int64Max } from "../../base/numbers/parse-integer.ts";
import { lowerHalfOf, uint64Max, upperHalfOf } from "../../base/numbers/uint64.ts";
import type { Labels } from "../collections/collection.ts";
import { readDoublePart, readTextPart, readUint64Part, readUnsignedPart } from "../rdb/module-parts.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import { aggregations } from "./aggregations.ts";
import { Chunk } from "./chunk.ts";
import { decodeSamples } from "./coding.ts";
import { stepsPerChunk } from "./reading.ts";
import { noBucket, Rule, rulesMax } from "./rule.ts";
import { Samples, timeMax } from "./samples.ts";
import { chunkBytesMax, chunkBytesMin, duplicatePolicies, type Settings } from "./settings.ts";
import { chunkSamplesMax, chunkSizeMax, TimeSeries, uncompressedSampleBytes } from "./time-series.ts";

/** The versions of the format that changed it. */
export const rdbVersions = {
  oldest: 0,
  encoding: 1,
  chunks: 2,
  policy: 3,
  overflow: 4,
  alignment: 6,
  plainSums: 7,
  ignore: 8,
  nan: 9,
} as const;

/** Late samples make a chunk of Redis somewhat larger than CHUNK_SIZE. */
const readChunkBytesMax = 2 * chunkBytesMax;
/** A larger chunk is divided. */
const keptChunkBytesMax = 1.25 * chunkSizeMax;
const stepsPerDividedSample = 10;
const bytesPerLabel = 200;
/** The integers of a rule's state are times and counts. */
const stateIntegerMax = 2 * timeMax;

/** The samples of the chunk that is being read. Nothing pauses between decoding them and using them. */
const scratch = new Samples();

/** Null for a series that is malformed or beyond the limits. */
export function* readRdbSeries(input: RdbInput, version: number): Steps<TimeSeries | null> {
  if (version < rdbVersions.overflow && !rulesAt(input.level).readsOldSeries) return null;
  const series = new TimeSeries();
  const head = yield* readHead(input, version);
  if (head === null) return null;
  series.settings = head.settings;
  const labels: Labels[number][] = [];
  for (let left = yield* readUnsignedPart(input); left > 0; left--) {
    input.budget.reserve(bytesPerLabel);
    labels.push([yield* readTextPart(input), yield* readTextPart(input)]);
  }
  series.labels = labels;
  const rules = new Map<string, Rule>();
  for (let left = yield* readUnsignedPart(input); left > 0; left--) {
    const rule = input.exceeds(left > rulesMax) ? null : yield* readRule(input, version);
    if (rule === null || rules.has(rule.destination)) return null;
    rules.set(rule.destination, rule);
  }
  series.setLinks([...rules.values()], head.source);
  if (version < rdbVersions.chunks) return (yield* readSamples(input, series)) ? series : null;
  const readChunk = head.settings.isUncompressed ? readUncompressed : readCompressed;
  for (let left = yield* readUnsignedPart(input); left > 0; left--) {
    if (!(yield* readChunk(input, series))) return null;
    input.checkMemory(series.dataBytes);
  }
  if (series.size === 0) series.chunks.add(new Chunk(Math.min(head.settings.chunkBytes, chunkSizeMax)));
  return series;
}

function* readHead(
  input: RdbInput,
  version: number,
): Steps<{ readonly settings: Settings; readonly source: string | null } | null> {
  yield* readTextPart(input);
  const retentionMs = yield* readUint64Part(input);
  const hasChunks = version >= rdbVersions.chunks;
  const chunkBytes = (yield* readUnsignedPart(input)) * (hasChunks ? 1 : uncompressedSampleBytes);
  const isUncompressed = version < rdbVersions.encoding || (yield* readUnsignedPart(input)) % 2 === 1;
  if (hasChunks) {
    yield* readUnsignedPart(input);
    yield* readDoublePart(input);
    yield* readUnsignedPart(input);
  }
  const duplicatePolicy =
    duplicatePolicies[version < rdbVersions.policy ? 0 : yield* readUnsignedPart(input)];
  const source = !hasChunks || (yield* readUnsignedPart(input)) === 0 ? null : yield* readTextPart(input);
  const ignoredMs = version < rdbVersions.ignore ? 0 : yield* readUint64Part(input);
  const ignoredDifference = version < rdbVersions.ignore ? 0 : yield* readDoublePart(input);
  if (duplicatePolicy === undefined || retentionMs > int64Max || ignoredMs > int64Max) return null;
  if (chunkBytes < chunkBytesMin || chunkBytes > chunkBytesMax || !(ignoredDifference >= 0)) return null;
  const settings = { retentionMs, isUncompressed, duplicatePolicy, ignoredMs, ignoredDifference };
  // Redis reads and writes a chunk in words of 8 bytes.
  return { settings: { ...settings, chunkBytes: 8 * Math.ceil(chunkBytes / 8) }, source };
}

function* readRule(input: RdbInput, version: number): Steps<Rule | null> {
  const destination = yield* readTextPart(input);
  const durationMs = yield* readUnsignedPart(input);
  const alignment = version < rdbVersions.alignment ? 0 : yield* readUnsignedPart(input);
  const aggregation = aggregations[(yield* readUnsignedPart(input)) - 1];
  const openFrom = yield* readUint64Part(input);
  if (aggregation === undefined || durationMs < 1 || input.exceeds(Math.max(durationMs, alignment) > timeMax))
    return null;
  if (input.exceeds(openFrom > timeMax && openFrom !== uint64Max)) return null;
  const rule = new Rule(destination, aggregation, durationMs, alignment);
  rule.openFrom = openFrom === uint64Max ? noBucket : Number(openFrom);
  rule.hasSamples = version < rdbVersions.nan || (yield* readUnsignedPart(input)) !== 0;
  // The flags at the end of these two states came later.
  const lacksFlag =
    (aggregation.name === "avg" && version < rdbVersions.overflow) ||
    (aggregation.name === "first" && version < rdbVersions.policy);
  for (const [at, kind] of [...aggregation.layout.slice(0, lacksFlag ? -1 : undefined)].entries())
    rule.state[at] =
      kind === "d" ? yield* readDoublePart(input) : Math.min(yield* readUnsignedPart(input), stateIntegerMax);
  // Older states have a flag at their end.
  if (aggregation.layout === "d" && version >= rdbVersions.policy && version < rdbVersions.plainSums)
    yield* readUnsignedPart(input);
  if (aggregation.layout === "dd" && version < rdbVersions.alignment) yield* readTextPart(input);
  return rule;
}

/** The oldest formats have a count of samples, and a time and a value for each. False if they are malformed. */
function* readSamples(input: RdbInput, series: TimeSeries): Steps<boolean> {
  series.chunks.add(new Chunk(Math.min(series.settings.chunkBytes, chunkSizeMax)));
  for (let left = yield* readUnsignedPart(input); left > 0; left--) {
    const time = yield* readUnsignedPart(input);
    if (input.exceeds(time > timeMax) || !series.isAfterLast(time)) return false;
    input.budget.spend(stepsPerDividedSample);
    series.put(time, yield* readDoublePart(input), "last");
    input.checkMemory(series.dataBytes);
  }
  return true;
}

/** Adds the next chunk to `series`. False if it is malformed. */
function* readCompressed(input: RdbInput, series: TimeSeries): Steps<boolean> {
  const sizeBytes = yield* readUnsignedPart(input);
  const count = yield* readUnsignedPart(input);
  const bitCount = yield* readUnsignedPart(input);
  const firstBits = yield* readUint64Part(input);
  const firstTime = yield* readUnsignedPart(input);
  // The coder at the last sample.
  for (let left = 5; left > 0; left--) yield* readUnsignedPart(input);
  if (sizeBytes > readChunkBytesMax || bitCount > 8 * sizeBytes || count > bitCount / 2 + 1) return false;
  const codes = bytesOf(yield* readTextPart(input));
  if (codes.length !== sizeBytes) return false;
  if (count === 0) return true;
  const chunk = new Chunk(Math.max(8, 8 * Math.ceil(sizeBytes / 8)));
  chunk.firstTime = firstTime;
  chunk.firstHigh = upperHalfOf(firstBits) | 0;
  chunk.firstLow = lowerHalfOf(firstBits) | 0;
  const samples = samplesFor(input, count);
  const { end } = chunk;
  // A time that the decoder does not reach stays out of order.
  samples.times[count - 1] = -1;
  decodeSamples(codes, codes.length, end.copyFrom(chunk.start()), samples);
  if (end.bitCount !== bitCount || end.trailing < 0 || !areInOrder(input, series, samples)) return false;
  if (sizeBytes > keptChunkBytesMax || count > chunkSamplesMax) return addDivided(input, series, samples);
  chunk.page.count = count;
  chunk.setCodes(codes);
  series.chunks.add(chunk);
  return true;
}

/** As `readCompressed`. */
function* readUncompressed(input: RdbInput, series: TimeSeries): Steps<boolean> {
  yield* readUnsignedPart(input);
  const count = yield* readUnsignedPart(input);
  const sizeBytes = yield* readUnsignedPart(input);
  if (sizeBytes > readChunkBytesMax || count * uncompressedSampleBytes > sizeBytes) return false;
  const bytes = bytesOf(yield* readTextPart(input));
  if (bytes.length !== sizeBytes) return false;
  if (count === 0) return true;
  const samples = samplesFor(input, count);
  for (let index = 0; index < count; index++) {
    const at = index * uncompressedSampleBytes;
    samples.times[index] = bytes.readUInt32LE(at + 4) * 0x1_0000_0000 + bytes.readUInt32LE(at);
    samples.values[index] = bytes.readDoubleLE(at + 8);
  }
  if (!areInOrder(input, series, samples)) return false;
  if (sizeBytes > keptChunkBytesMax) return addDivided(input, series, samples);
  series.chunks.add(Chunk.of(samples, 0, count, sizeBytes));
  return true;
}

/** A large buffer is not kept. */
function samplesFor({ budget }: RdbInput, count: number): Samples {
  const samples = count > chunkSamplesMax ? new Samples() : scratch;
  budget.spend(stepsPerChunk + count);
  budget.borrow(count * uncompressedSampleBytes);
  samples.reset(count);
  return samples;
}

/** Whether the times rise, from after the last of `series` to at most `timeMax`. */
function areInOrder(input: RdbInput, series: TimeSeries, { count, times }: Samples): boolean {
  let last = series.size === 0 ? -1 : series.lastTime;
  for (let at = 0; at < count; last = times[at++]!)
    if (!(times[at]! > last) || input.exceeds(times[at]! > timeMax)) return false;
  return true;
}

function addDivided({ budget }: RdbInput, series: TimeSeries, { count, times, values }: Samples): true {
  const { settings } = series;
  budget.spend(count * stepsPerDividedSample);
  if (series.size === 0) series.chunks.add(new Chunk(Math.min(settings.chunkBytes, chunkSizeMax)));
  for (let at = 0; at < count; at++) series.put(times[at]!, values[at]!, "last");
  return true;
}
