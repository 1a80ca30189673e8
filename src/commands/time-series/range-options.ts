// The options of TS.RANGE and the commands like it.

import { int64Max } from "../../base/numbers/parse-integer.ts";
import { type Aggregation, aggregationNamed } from "../../values/time-series/aggregations.ts";
import type { TimeRange } from "../../values/time-series/reading.ts";
import { timeMax } from "../../values/time-series/samples.ts";
import { refuse, refuseAtLimit, seriesErrors, seriesLimitErrors } from "./errors.ts";
import type { Words } from "./words.ts";

export interface Bucketing {
  readonly aggregations: readonly Aggregation[];
  readonly durationMs: number;
  /** Below the duration. */
  readonly alignment: number;
  readonly includesEmpty: boolean;
  /** From the start of a bucket to its timestamp in the reply. */
  readonly offsetMs: number;
}

export interface RangeQuery extends TimeRange {
  /** The open bucket of the rule that writes the series counts as a sample. */
  readonly includesOpenBucket: boolean;
  readonly countMax: number;
  /** Both are included. */
  readonly valueRange: readonly [min: number, max: number] | null;
  readonly times: ReadonlySet<number> | null;
  readonly bucketing: Bucketing | null;
}

interface AggregationOption extends Pick<Bucketing, "aggregations" | "durationMs"> {
  /** The position of its word. */
  readonly at: number;
}

const aggregationsMax = 16;
/** Further timestamps of FILTER_BY_TS are ignored, as in Redis. */
const filterTimesMax = 128;

/** The syntax of the options, with those of the queries by label in their place. */
export function rangeSyntax(labelOptions: string = ""): string {
  return `from to [LATEST] [FILTER_BY_TS timestamp:int...] [FILTER_BY_VALUE <min:double max:double>] ${labelOptions}
    [COUNT count:int] buckets=[[ALIGN align] AGGREGATION aggregators duration:int [BUCKETTIMESTAMP position] [EMPTY]]`;
}

/** The range begins at argument `at`. Throws the error reply for a bad option, here and below. */
export function readRangeQuery(words: Words, at: number, isReversed: boolean): RangeQuery {
  return {
    ...readTimeRange(words, at),
    isReversed,
    includesOpenBucket: words.has("latest"),
    countMax: readCount(words),
    bucketing: readBucketing(words, at),
    valueRange: readValueRange(words),
    times: readTimes(words),
  };
}

/** The arguments `at` and `at + 1`. A time beyond `timeMax` is lowered, which selects the same samples. */
export function readTimeRange(words: Words, at: number): Pick<TimeRange, "first" | "last"> {
  const first = words.args[at] === "-" ? 0 : (words.timeAt(at) ?? refuse(seriesErrors.from));
  const last = words.args[at + 1] === "+" ? int64Max : (words.timeAt(at + 1) ?? refuse(seriesErrors.to));
  return { first: Math.min(Number(first), timeMax + 1), last: Math.min(Number(last), timeMax) };
}

/** Null without AGGREGATION. */
export function readAggregation(words: Words): AggregationOption | null {
  const at = words.find("aggregation");
  if (at < 0) return null;
  const duration = words.integerAt(at + 2) ?? refuse(seriesErrors.aggregation);
  const names = words.args[at + 1]!.split(",", aggregationsMax + 1);
  const aggregations = names.map((name, index) => {
    if (name === "" && names.length > 1) refuse(seriesErrors.emptyAggregation);
    if (index === aggregationsMax) refuse(seriesErrors.tooManyAggregations);
    return aggregationNamed(name) ?? refuse(seriesErrors.unknownAggregation);
  });
  if (duration <= 0) refuse(seriesErrors.duration);
  if (duration > timeMax) refuseAtLimit(seriesLimitErrors.time);
  return { at, aggregations, durationMs: Number(duration) };
}

/** `count` is also the name of an aggregation. */
function readCount(words: Words): number {
  let at = words.find("count");
  for (const option of ["aggregation", "reduce"])
    if (at > 1 && at === words.find(option) + 1) at = words.find("count", at + 1);
  if (at < 0) return Infinity;
  if (at + 1 === words.args.length) refuse(seriesErrors.noCount);
  const count = words.integerAt(at + 1) ?? refuse(seriesErrors.count);
  return count < 1 ? refuse(seriesErrors.countRange) : Number(count);
}

function readBucketing(words: Words, rangeAt: number): Bucketing | null {
  const option = readAggregation(words);
  if (option === null) return readAlignment(words) === null ? null : refuse(seriesErrors.alignAlone);
  const { aggregations, at, durationMs } = option;
  const emptyAt = words.find("empty");
  if (emptyAt > 0 && emptyAt !== at + 3 && emptyAt !== at + 5) refuse(seriesErrors.emptyPlace);
  const offsetMs = readOffset(words, option);
  const given = readAlignment(words) ?? 0;
  const origin =
    given === "start"
      ? (words.timeAt(rangeAt) ?? refuse(seriesErrors.alignStart))
      : given === "end"
        ? (words.timeAt(rangeAt + 1) ?? refuse(seriesErrors.alignEnd))
        : given;
  const alignment = Number(BigInt(origin) % BigInt(durationMs));
  return { aggregations, durationMs, alignment, includesEmpty: emptyAt > 0, offsetMs };
}

function readOffset(words: Words, { at, durationMs }: AggregationOption): number {
  const wordAt = words.find("buckettimestamp");
  if (wordAt < 0) return 0;
  if (wordAt !== at + 3 && wordAt !== at + 4) refuse(seriesErrors.bucketTimePlace);
  const word = words.after(wordAt);
  if (word === "start" || word === "-") return 0;
  if (word === "end" || word === "+") return durationMs;
  return word === "mid" || word === "~" ? Math.floor(durationMs / 2) : refuse(seriesErrors.bucketTime);
}

function readAlignment(words: Words): "start" | "end" | number | bigint | null {
  const at = words.find("align");
  if (at < 0) return null;
  const word = words.after(at);
  if (word === "start" || word === "-") return "start";
  return word === "end" || word === "+" ? "end" : (words.timeAt(at + 1) ?? refuse(seriesErrors.align));
}

function readValueRange(words: Words): RangeQuery["valueRange"] {
  const at = words.find("filter_by_value");
  if (at < 0) return null;
  if (at + 2 >= words.args.length) refuse(seriesErrors.valueFilter);
  return [
    words.doubleAt(at + 1) ?? refuse(seriesErrors.min),
    words.doubleAt(at + 2) ?? refuse(seriesErrors.max),
  ];
}

function readTimes(words: Words): RangeQuery["times"] {
  const at = words.find("filter_by_ts");
  if (at < 0) return null;
  const times = new Set<number>();
  for (let next = at + 1; next <= at + filterTimesMax && words.timeAt(next) !== null; next++)
    times.add(Number(words.timeAt(next)));
  return times.size > 0 ? times : refuse(seriesErrors.timeFilter);
}
