// The commands that read a t-digest: its estimates of values, shares and ranks, its extremes, and TDIGEST.INFO.

import { parseDouble } from "../../base/numbers/parse-double.ts";
import type { DataCommand, Declaration } from "../../engine/command.ts";
import type { Distribution } from "../../values/t-digest/distribution.ts";
import { nodeBytes } from "../../values/t-digest/header.ts";
import { integerOf, writeFigures } from "../sketches/definition.ts";
import { existingDigest, tDigestCommand, tDigestErrors } from "./definition.ts";

const flags = ["readonly"] as const;
const categories = ["fast"] as const;
const compressing = "O(C*log(C)) after a change, with a compression of C";
/** For the search and the digits. */
const stepsPerEstimate = 100;
/** TDIGEST.INFO counts the size of RedisBloom's structure, so that it answers as RedisBloom does. */
const structureBytes = 80;

/** Parses one argument, or returns the error reply. */
type Parser = (text: string) => number | string;

const quantile = tDigestCommand({
  name: "tdigest.quantile",
  summary: "Estimates the value below which each given share of a t-digest's observations lies.",
  syntax: "key quantile:double...",
  ...estimating(readQuantile, (distribution, share) =>
    distribution.valueAt(share * distribution.header.weight),
  ),
});

const cdf = tDigestCommand({
  name: "tdigest.cdf",
  summary: "Estimates which share of a t-digest's observations lies below each value.",
  syntax: "key value:double...",
  ...estimating(doubleNamed("cdf"), (distribution, value) => distribution.shareBelow(value)),
});

const ranks = [false, true].map((isReverse) =>
  tDigestCommand({
    name: isReverse ? "tdigest.revrank" : "tdigest.rank",
    summary: `Estimates how many of a t-digest's observations lie ${isReverse ? "above" : "below"} each value.`,
    syntax: "key value:double...",
    ...estimating(doubleNamed("value"), (distribution, value) =>
      BigInt(rankOf(distribution, value, isReverse)),
    ),
  }),
);

const valuesByRank = [false, true].map((isReverse) =>
  tDigestCommand({
    name: isReverse ? "tdigest.byrevrank" : "tdigest.byrank",
    summary: `Estimates a t-digest's observation at each rank, where 0 is the ${isReverse ? "highest" : "lowest"}.`,
    syntax: "key rank:int...",
    ...estimating(readRank, (distribution, rank) => valueOfRank(distribution, rank, isReverse)),
  }),
);

const extremes = (["min", "max"] as const).map((end) =>
  tDigestCommand({
    name: `tdigest.${end}`,
    summary: `Returns the ${end === "min" ? "lowest" : "highest"} observation of a t-digest.`,
    flags,
    categories,
    syntax: "key",
    run(context, args) {
      const header = existingDigest(context, args[1]!)?.header;
      if (header !== undefined) context.reply.double(header.weight > 0 ? header[end] : NaN);
    },
  }),
);

const trimmedMean = tDigestCommand({
  name: "tdigest.trimmed_mean",
  summary: "Estimates the mean of a t-digest's observations between two quantiles.",
  complexity: compressing,
  flags,
  syntax: "key low_cut_quantile:double high_cut_quantile:double",
  run(context, args) {
    const { budget, reply } = context;
    const digest = existingDigest(context, args[1]!);
    if (digest === undefined) return;
    const low = parseDouble(args[2]!);
    const high = parseDouble(args[3]!);
    if (low === null) return reply.error(tDigestErrors.malformed("low_cut_percentile"));
    if (high === null) return reply.error(tDigestErrors.malformed("high_cut_percentile"));
    if (Math.min(low, high) < 0 || Math.max(low, high) > 1) return reply.error(tDigestErrors.cutRange);
    if (low >= high) return reply.error(tDigestErrors.cutOrder);
    reply.double(digest.distribution(budget).trimmedMean(low, high));
  },
});

const info = tDigestCommand({
  name: "tdigest.info",
  summary: "Returns the compression of a t-digest, and the counts and weights of its nodes.",
  flags,
  categories,
  syntax: "key",
  run(context, args) {
    const header = existingDigest(context, args[1]!)?.header;
    if (header === undefined) return;
    writeFigures(context.reply, {
      Compression: header.compression,
      Capacity: header.capacity,
      "Merged nodes": header.mergedCount,
      "Unmerged nodes": header.nodeCount - header.mergedCount,
      "Merged weight": BigInt(header.mergedWeight),
      "Unmerged weight": BigInt(header.unmergedWeight),
      Observations: BigInt(header.weight),
      "Total compressions": header.compressionCount,
      "Memory usage": structureBytes + header.capacity * nodeBytes,
    });
  },
});

export const tDigestEstimateCommands: readonly DataCommand[] = [
  quantile,
  cdf,
  ...ranks,
  ...valuesByRank,
  ...extremes,
  trimmedMean,
  info,
];

/** A command that answers each argument behind its key. A bigint is an integer in the reply, and a number a float. */
function estimating(
  parse: Parser,
  estimate: (distribution: Distribution, argument: number) => number | bigint,
): Required<Pick<Declaration<DataCommand>, "categories" | "complexity" | "flags" | "run">> {
  return {
    complexity: `O(log(C)) per argument, and ${compressing}`,
    flags,
    categories,
    run(context, args) {
      const { budget, reply } = context;
      const digest = existingDigest(context, args[1]!);
      if (digest === undefined) return;
      const numbers: number[] = [];
      for (const text of args.slice(2)) {
        const number = parse(text);
        if (typeof number === "string") return reply.error(number);
        numbers.push(number);
      }
      budget.spend(numbers.length * stepsPerEstimate);
      const distribution = digest.distribution(budget);
      reply.array(numbers.length);
      for (const number of numbers) {
        const result = estimate(distribution, number);
        if (typeof result === "bigint") reply.integer(result);
        else reply.double(result);
      }
    },
  };
}

function doubleNamed(name: string): Parser {
  return (text) => parseDouble(text) ?? tDigestErrors.malformed(name);
}

function readQuantile(text: string): number | string {
  const share = parseDouble(text);
  if (share === null) return tDigestErrors.malformed("quantile");
  return share < 0 || share > 1 ? tDigestErrors.quantileRange : share;
}

function readRank(text: string): number | string {
  const rank = integerOf(text);
  if (Number.isNaN(rank)) return tDigestErrors.malformed("rank");
  return rank < 0 ? tDigestErrors.negativeRank : rank;
}

/** -2 without observations, and -1 before the first one. A half is rounded towards the first one. */
function rankOf(distribution: Distribution, value: number, isReverse: boolean): number {
  const { max, min, weight } = distribution.header;
  if (weight === 0) return -2;
  if (value < min || value > max) return value < min === isReverse ? weight : -1;
  // The share is NaN or infinite where the distance between two means overflows.
  const below = Math.min(Math.max(distribution.shareBelow(value) * weight || 0, 0), weight);
  if (isReverse) return weight - Math.round(below);
  return below - Math.floor(below) > 0.5 ? Math.ceil(below) : Math.floor(below);
}

function valueOfRank(distribution: Distribution, rank: number, isReverse: boolean): number {
  const { max, min, nodeCount, weight } = distribution.header;
  if (weight === 0) return NaN;
  if (rank === 0) return isReverse ? max : min;
  if (rank >= weight) return isReverse ? -Infinity : Infinity;
  // RedisBloom goes by the quantile, which can round the rank down.
  const rounded = ((isReverse ? weight - rank - 1 : rank) / weight) * weight;
  return rounded < 1 && nodeCount > 1 ? min : distribution.valueAt(rounded);
}
