// INCREX: a counter with bounds and an expiry in one command, as a rate limiter needs it.

import { type LongDouble, textLengthLimit } from "../../base/numbers/long-double.ts";
import { redis8Level } from "../../base/version.ts";
import { sliceOf } from "../../values/string/string-value.ts";
import { errors } from "../../resp/errors.ts";
import { valueErrors } from "../../resp/value-errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { addsWithinBounds } from "../costs/strings.ts";
import { type Arithmetic, floats, integers } from "./bounded-arithmetic.ts";
import { type DeadlineUnit, isDeadlineUnit, readDeadline } from "../deadline.ts";
import { findString, storeWithExpiry } from "./string-value.ts";

const increx = dataCommand({
  name: "increx",
  summary:
    "Adds to the number that a key holds, within bounds, and sets the key's expiry; returns the number and what was added.",
  since: "8.8.0",
  group: "string",
  flags: ["write", "denyoom", "fast"],
  effects: "result",
  work: addsWithinBounds,
  level: redis8Level,
  keys: ["RW access update"],
  syntax: `key increment=[BYFLOAT float:double | BYINT integer:int] [SATURATE] [LBOUND lowerbound]
    [UBOUND upperbound] expiration=[EX seconds:int | PX milliseconds:int |
    EXAT unix-time-seconds:unix-time | PXAT unix-time-milliseconds:unix-time | PERSIST] [ENX]`,
  run(context, args) {
    const options = readOptions(args);
    if (typeof options === "string") return context.reply.error(options);
    const { increment = 1n } = options;
    const name = args[1] ?? "";
    const error =
      typeof increment === "bigint"
        ? add(context, { name, options, increment }, integers)
        : add(context, { name, options, increment }, floats);
    if (error !== null) context.reply.error(error);
  },
});

export const boundedCounterCommands: readonly Command[] = [increx];

/** Each may be given once. */
interface Options {
  increment?: bigint | LongDouble;
  saturate?: true;
  lbound?: string;
  ubound?: string;
  expiry?: "persist" | { readonly unit: DeadlineUnit; readonly amount: string };
  /** The expiry is only for a key that has none. */
  enx?: true;
}

interface Addition<Value> {
  readonly name: string;
  readonly options: Options;
  readonly increment: Value;
}

/** The options after the key; or the text of the error to answer. */
function readOptions(args: readonly string[]): Options | string {
  const options: Options = {};
  for (let at = 2; at < args.length; at++) {
    const word = (args[at] ?? "").toLowerCase();
    const hasValue = at + 1 < args.length;
    if ((word === "byint" || word === "byfloat") && hasValue && options.increment === undefined) {
      const numbers = word === "byint" ? integers : floats;
      const increment = numbers.parse(args[++at] ?? "");
      if (increment === null) return numbers.refusal("Increment");
      if (typeof increment !== "bigint" && increment.infinite) return valueErrors.incrementInfinite;
      options.increment = increment;
    } else if ((word === "lbound" || word === "ubound") && hasValue && options[word] === undefined)
      options[word] = args[++at] ?? "";
    else if (word === "saturate" && options.saturate === undefined) options.saturate = true;
    else if (word === "enx" && options.enx === undefined && options.expiry !== "persist") options.enx = true;
    else if (word === "persist" && options.expiry === undefined && options.enx === undefined)
      options.expiry = word;
    else if (isDeadlineUnit(word) && hasValue && options.expiry === undefined)
      options.expiry = { unit: word, amount: args[++at] ?? "" };
    else return errors.syntax;
  }
  return options;
}

/** Answers, or returns the text of the error to answer. A sum out of bounds changes nothing, unless `SATURATE` cuts it to the bound. */
function add<Value extends bigint | LongDouble>(
  context: DataContext,
  { name, options, increment }: Addition<Value>,
  numbers: Arithmetic<Value>,
): string | null {
  const { lbound, ubound, expiry } = options;
  const lowest = lbound === undefined ? numbers.lowest : numbers.parse(lbound);
  if (lowest === null) return numbers.refusal("LBOUND");
  const highest = ubound === undefined ? numbers.highest : numbers.parse(ubound);
  if (highest === null) return numbers.refusal("UBOUND");
  if (numbers.isLess(highest, lowest)) return valueErrors.boundsReversed;
  if (options.enx === true && expiry === undefined) return valueErrors.enxWithoutExpiry;
  const deadlineMs =
    typeof expiry === "object" ? readDeadline(expiry.amount, expiry.unit, context.nowMs, "increx") : 0;
  if (typeof deadlineMs === "string") return deadlineMs;

  const entry = findString(context, name);
  if (entry === null) return null;
  // A text of that length is no number of either kind.
  const old = numbers.held(entry === undefined ? "0" : sliceOf(entry.value, 0, textLengthLimit));
  if (typeof old === "string") return old;
  const sum = numbers.sum(old, increment);
  const isAbove = numbers.isLess(highest, sum) || numbers.isLess(numbers.highest, sum);
  const isBelow = numbers.isLess(sum, lowest) || numbers.isLess(sum, numbers.lowest);
  const bound = isAbove ? highest : isBelow ? lowest : null;
  const isRefused = bound !== null && options.saturate !== true;
  const result = isRefused ? old : (bound ?? sum);
  const applied = numbers.difference(result, old);
  if (typeof applied === "string") return applied;

  context.reply.array(2);
  numbers.answer(result, context.reply);
  numbers.answer(applied, context.reply);
  if (isRefused) return null;
  const keepsExpiry = options.enx === true && entry !== undefined && entry.expireAtMs !== 0;
  const change = { name, value: numbers.stored(result), event: numbers.event };
  storeWithExpiry(context, entry, change, expiry === "persist" ? expiry : keepsExpiry ? 0 : deadlineMs);
  return null;
}
