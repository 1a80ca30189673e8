// CL.THROTTLE: a rate limiter by the generic cell rate algorithm, with the arguments, replies and stored value of redis-cell.
//
// The key is a string with the time, in nanoseconds, at which the whole burst is available again. It expires at that time.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { throttleLevel } from "../../base/version.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { plainWith } from "../../engine/limits/work.ts";
import { errors } from "../../resp/errors.ts";
import { valueErrors } from "../../resp/value-errors.ts";
import { sliceOf } from "../../values/string/string-value.ts";
import { findString, storeWithExpiry } from "./string-value.ts";

const nsPerMs = 1_000_000n;
const nsPerSecond = 1_000_000_000n;
const int64Max = 2n ** 63n - 1n;
/** Longer than any integer. */
const heldBytesMax = 32;

interface Quota {
  /** How many actions are allowed at once. */
  readonly limit: bigint;
  /** After each such time, one more is allowed. */
  readonly intervalNs: bigint;
  readonly quantity: bigint;
}

const throttle = dataCommand({
  name: "cl.throttle",
  summary: "Counts actions against a rate limit, and returns whether they are refused and when to try again.",
  since: "0.16.0",
  group: "string",
  flags: ["write", "denyoom", "fast"],
  effects: "result",
  work: plainWith({ perCall: 400 }),
  level: throttleLevel,
  keys: ["RW access update"],
  syntax: "key max-burst:int count:int period:int [quantity:int]",
  run(context, args) {
    const quota = args.length > 6 ? errors.syntax : readQuota(args);
    const error = typeof quota === "string" ? quota : take(context, args[1]!, quota);
    if (error !== null) context.reply.error(error);
  },
});

export const throttleCommands: readonly Command[] = [throttle];

/** Or the text of the error to answer. */
function readQuota([, , ...texts]: readonly string[]): Quota | string {
  const numbers = texts.map((text) => BigInt(parseInteger(text) ?? -1));
  const [burst = 0n, count = 0n, seconds = 0n, quantity = 1n] = numbers;
  if (numbers.some((each) => each < 0n)) return errors.notAnInteger;
  const intervalNs = count === 0n ? 0n : (seconds * nsPerSecond) / count;
  if (intervalNs === 0n) return valueErrors.zeroRate;
  return intervalNs * (burst + 1n) > int64Max
    ? errors.notAnInteger
    : { limit: burst + 1n, intervalNs, quantity };
}

/** Answers, or returns the text of the error to answer. A refused action changes nothing. */
function take(context: DataContext, name: string, { limit, intervalNs, quantity }: Quota): string | null {
  const entry = findString(context, name);
  if (entry === null) return null;
  const held = entry === undefined ? 0 : parseInteger(sliceOf(entry.value, 0, heldBytesMax));
  if (held === null) return errors.notAnInteger;
  const nowNs = BigInt(context.nowMs) * nsPerMs;
  const burstNs = intervalNs * limit;
  const usedNs = atLeastZero(BigInt(held) - nowNs);
  const neededNs = usedNs + intervalNs * quantity;
  const isRefused = neededNs > burstNs;
  const resetNs = isRefused ? usedNs : neededNs;
  if (nowNs + resetNs > int64Max) return errors.notAnInteger;

  const { reply } = context;
  reply.array(5);
  reply.integer(Number(isRefused));
  reply.integer(limit);
  reply.integer(atLeastZero(burstNs - resetNs) / intervalNs);
  // More than the limit is never allowed, so there is no time to wait for.
  reply.integer(isRefused && quantity <= limit ? secondsOf(neededNs - burstNs) : -1);
  reply.integer(secondsOf(resetNs));
  if (isRefused || quantity === 0n) return null;
  const change = { name, value: String(nowNs + resetNs), event: "set" };
  storeWithExpiry(context, entry, change, Number(roundedUp(nowNs + resetNs, nsPerMs)));
  return null;
}

function atLeastZero(value: bigint): bigint {
  return value < 0n ? 0n : value;
}

/** As in redis-cell, whole milliseconds are rounded up, and a smaller rest is dropped. */
function secondsOf(durationNs: bigint): bigint {
  return roundedUp(durationNs / nsPerMs, 1000n);
}

function roundedUp(value: bigint, unit: bigint): bigint {
  return (value + unit - 1n) / unit;
}
