// The rows of the option table that RedisTimeSeries has, and the notation of `ts-compaction-policy`.

import { parseDouble } from "../base/numbers/parse-double.ts";
import { inGroup, ranges } from "./option.ts";

/** One rule of `ts-compaction-policy`. */
export interface PolicyRule {
  /** In lower case. */
  readonly aggregation: string;
  readonly durationMs: number;
  readonly retentionMs: number;
  readonly alignmentMs: number;
}

/** A series can have no more. */
const policyRulesMax = 1000;
const aggregationForm = /^(?:min|max|sum|avg|twa|first|last|range|count(?:nan|all)?|(?:std|var)\.[ps])$/;
const unitsMs: Readonly<Record<string, number>> = { m: 1, s: 1000, M: 60_000, h: 3_600_000, d: 86_400_000 };

export const timeSeriesOptions = inGroup("time series", [
  {
    name: "ts-retention-policy",
    ...ranges.longCount,
    unit: "ms",
    hasRedisErrors: true,
    default: "0",
    scope: "cluster",
    help: "RETENTION of a new time series that is created without one. 0 keeps all samples.",
  },
  {
    name: "ts-duplicate-policy",
    type: "enum",
    values: ["block", "first", "last", "min", "max", "sum"],
    default: "block",
    scope: "cluster",
    help: "DUPLICATE_POLICY of a new time series that is created without one, and of every destination that ts-compaction-policy has created.",
  },
  {
    name: "ts-chunk-size-bytes",
    type: "integer",
    min: 48,
    max: 1_048_576,
    multipleOf: 8,
    default: "4096",
    scope: "cluster",
    help: "CHUNK_SIZE of a new time series that is created without one; a multiple of 8. Smaller chunks free old samples sooner, and take more memory for each sample.",
  },
  {
    name: "ts-ignore-max-time-diff",
    ...ranges.longCount,
    unit: "ms",
    hasRedisErrors: true,
    default: "0",
    scope: "cluster",
    help: "The first argument of IGNORE, for a new time series that is created without it.",
  },
  {
    name: "ts-ignore-max-val-diff",
    type: "string",
    check: checkDifference,
    default: "0",
    scope: "cluster",
    help: "The second argument of IGNORE, for a new time series that is created without it: a number, 0 or more.",
  },
  {
    name: "ts-compaction-policy",
    type: "string",
    check: checkPolicy,
    scope: "cluster",
    help: "Compaction rules for each time series that TS.ADD, TS.INCRBY or TS.DECRBY creates, such as avg:1M:7d;max:1h:0. Each rule creates a destination key. Empty: none.",
  },
  {
    name: "ts-encoding",
    type: "enum",
    values: ["compressed", "uncompressed"],
    default: "compressed",
    scope: "cluster",
    help: "ENCODING of the destinations that ts-compaction-policy creates. As in Redis, other series ignore it.",
  },
]);

export type SeriesOptionName = (typeof timeSeriesOptions)[number]["name"];

/** Reads `aggregation:duration:retention[:alignment]`, separated by semicolons. Null if the text is no policy. */
export function parseCompactionPolicy(text: string): readonly PolicyRule[] | null {
  const rules: PolicyRule[] = [];
  for (const rule of partsOf(text, ";")) {
    const [name = "", ...times] = partsOf(rule, ":");
    const aggregation = name.toLowerCase();
    const [durationMs = -1, retentionMs = -1, alignmentMs = 0] = times.map(millisecondsIn);
    if (!aggregationForm.test(aggregation) || times.length > 3) return null;
    if (durationMs <= 0 || retentionMs < 0 || alignmentMs < 0) return null;
    rules.push({ aggregation, durationMs, retentionMs, alignmentMs });
  }
  return rules.length > policyRulesMax ? null : rules;
}

/** Whether two texts of an option mean the same. Redis shows a policy in other units, and a difference with six decimals. */
export function isSameSeriesOption(name: SeriesOptionName, one: string, other: string): boolean {
  const meaningOf = (text: string): string => {
    if (name === "ts-compaction-policy") return JSON.stringify(parseCompactionPolicy(text));
    return name === "ts-ignore-max-val-diff" ? (parseDouble(text) ?? NaN).toFixed(6) : text.toLowerCase();
  };
  return meaningOf(one) === meaningOf(other);
}

function partsOf(text: string, separator: string): readonly string[] {
  return text.split(separator).filter((part) => part !== "");
}

/** -1 if the text is no time. Only 0 needs no unit. */
function millisecondsIn(text: string): number {
  const [, digits, unit = ""] = /^(\d+)([msMhd])$/.exec(text) ?? [];
  const timeMs = /^0+$/.test(text) ? 0 : Number(digits) * (unitsMs[unit] ?? NaN);
  return Number.isSafeInteger(timeMs) ? timeMs : -1;
}

function checkPolicy(text: string): string | null {
  if (parseCompactionPolicy(text) !== null) return null;
  return `argument must be up to ${policyRulesMax} rules aggregation:duration:retention[:alignment], separated by semicolons, with times in m (milliseconds), s, M (minutes), h or d, such as avg:1M:7d;max:1h:0`;
}

function checkDifference(text: string): string | null {
  const difference = parseDouble(text) ?? NaN;
  return difference >= 0 && difference < Infinity ? null : "argument must be a finite number, 0 or more";
}
