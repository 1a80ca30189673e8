// In RDB files and DUMP payloads a series is a value of RedisTimeSeries. Its parts are strings (s), doubles (d) and integers:
//
//   key s, retention, chunk size, encoding (1 uncompressed, 2 compressed), last time, last value d, samples, policy
//   1 and the source's key s, or 0;  from version 8 on: IGNORE time, IGNORE difference d
//   labels; for each: name s, value s
//   rules; for each: destination s, duration, alignment (from version 6 on), aggregation, start of the open bucket or 2^64 - 1,
//       1 if that has samples (from version 9 on), the state (aggregations.ts)
//   chunks; for each, if compressed: size, samples, bits, the bits of the first value, first time, last time, last distance,
//       the bits of the last value, leading, trailing, the codes s (coding.ts) padded to the size
//   if uncompressed: first time, samples, size, and s with a time and a value of 8 bytes each for each sample, padded to the size

import { type Uint64, uint64FromHalves, uint64Max } from "../../base/numbers/uint64.ts";
import { writeDoublePart, writeStringPart, writeUnsignedPart } from "../rdb/module-parts.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";
import { aggregations } from "./aggregations.ts";
import type { Chunk } from "./chunk.ts";
import { noBucket, type Rule } from "./rule.ts";
import { Samples } from "./samples.ts";
import { duplicatePolicies } from "./settings.ts";
import { type TimeSeries, uncompressedSampleBytes } from "./time-series.ts";

const scratch = new Samples();

export function* writeRdbSeries(output: RdbOutput, series: TimeSeries): Chunks {
  const { chunks, labels, settings } = series;
  const source = output.keepsLinks ? series.source : null;
  const rules = output.keepsLinks ? series.rules : [];
  yield* writeText(output, output.key);
  yield* writeIntegers(output, [settings.retentionMs, settings.chunkBytes]);
  yield* writeIntegers(output, [settings.isUncompressed ? 1 : 2, series.lastTime]);
  yield* writeDouble(output, series.lastValue);
  yield* writeIntegers(output, [series.size, duplicatePolicies.indexOf(settings.duplicatePolicy)]);
  yield* writeUnsignedPart(output, source === null ? 0 : 1);
  if (source !== null) yield* writeText(output, source);
  yield* writeUnsignedPart(output, settings.ignoredMs);
  yield* writeDouble(output, settings.ignoredDifference);
  yield* writeUnsignedPart(output, labels.length);
  for (const label of labels) for (const text of label) yield* writeText(output, text);
  yield* writeUnsignedPart(output, rules.length);
  for (const rule of rules) yield* writeRule(output, rule);
  yield* writeUnsignedPart(output, chunks.all.size);
  for (const chunk of chunks.all.from())
    yield* settings.isUncompressed ? writeUncompressed(output, chunk) : writeCompressed(output, chunk);
}

function* writeRule(output: RdbOutput, rule: Rule): Chunks {
  const { aggregation, openFrom } = rule;
  yield* writeText(output, rule.destination);
  yield* writeIntegers(output, [rule.durationMs, rule.alignment, aggregations.indexOf(aggregation) + 1]);
  yield* writeIntegers(output, [openFrom === noBucket ? uint64Max : openFrom, Number(rule.hasSamples)]);
  for (const [at, number] of rule.state.entries())
    yield* aggregation.layout[at] === "d" ? writeDouble(output, number) : writeUnsignedPart(output, number);
}

function* writeCompressed(output: RdbOutput, chunk: Chunk): Chunks {
  const { end, page, sizeBytes } = chunk;
  const codes = page.read().latin1Slice(0, Math.min(page.length, sizeBytes));
  const firstBits = uint64FromHalves(chunk.firstHigh >>> 0, chunk.firstLow >>> 0);
  const lastBits = uint64FromHalves(end.high >>> 0, end.low >>> 0);
  yield* writeIntegers(output, [sizeBytes, chunk.count, end.bitCount, firstBits, chunk.firstTime]);
  yield* writeIntegers(output, [end.time, end.distance, lastBits, end.leading, end.trailing]);
  yield* writeText(output, codes.padEnd(sizeBytes, "\0"));
}

function* writeUncompressed(output: RdbOutput, chunk: Chunk): Chunks {
  const bytes = Buffer.alloc(chunk.sizeBytes);
  chunk.decode(scratch);
  for (let index = 0; index < chunk.count; index++) {
    const at = index * uncompressedSampleBytes;
    bytes.writeBigUInt64LE(BigInt(scratch.times[index]!), at);
    bytes.writeInt32LE(scratch.valueWords[2 * index]!, at + 8);
    bytes.writeInt32LE(scratch.valueWords[2 * index + 1]!, at + 12);
  }
  yield* writeIntegers(output, [chunk.firstTime, chunk.count, chunk.sizeBytes]);
  yield* writeText(output, bytes.latin1Slice());
}

function* writeIntegers(output: RdbOutput, integers: readonly Uint64[]): Chunks {
  for (const integer of integers) yield* writeUnsignedPart(output, integer);
}

/** The bits of a computed NaN depend on the processor. */
function writeDouble(output: RdbOutput, value: number): Chunks {
  return writeDoublePart(output, Number.isNaN(value) ? NaN : value);
}

function writeText(output: RdbOutput, text: string): Chunks {
  return writeStringPart(output, text.length, [text]);
}
