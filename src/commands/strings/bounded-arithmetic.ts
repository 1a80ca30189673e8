// The arithmetic of INCREX: a sum within bounds, of 64-bit integers or of floats in Redis' extended precision.

import {
  formatLongDouble,
  isLess,
  type LongDouble,
  longDoubleMax,
  negated,
  parseLongDouble,
  sumOrInfinity,
} from "../../base/numbers/long-double.ts";
import { int64Max, int64Min, parseInt64 } from "../../base/numbers/parse-integer.ts";
import { errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { valueErrors } from "../../resp/value-errors.ts";
import { type StoredString, storedString } from "../../values/string/string-value.ts";

/** A kind of number. Errors are their texts. */
export interface Arithmetic<Value extends bigint | LongDouble> {
  /** What keyspace notifications call a change. */
  readonly event: string;
  readonly lowest: Value;
  readonly highest: Value;
  /** Null for a text that is no such number. */
  parse(text: string): Value | null;
  /** The error about an argument that is no such number. */
  refusal(what: string): string;
  /** The number that a key holds. */
  held(text: string): Value | string;
  /** It may lie beyond `lowest` and `highest`. */
  sum(left: Value, right: Value): Value;
  difference(left: Value, right: Value): Value | string;
  isLess(left: Value, right: Value): boolean;
  stored(value: Value): StoredString;
  answer(value: Value, reply: Reply): void;
}

export const integers: Arithmetic<bigint> = {
  event: "incrby",
  lowest: int64Min,
  highest: int64Max,
  parse: parseInt64,
  refusal: valueErrors.notAnInteger,
  held: (text) => parseInt64(text) ?? errors.notAnInteger,
  sum: (left, right) => left + right,
  difference: (left, right) =>
    left - right < int64Min || left - right > int64Max ? valueErrors.appliedOverflow : left - right,
  isLess: (left, right) => left < right,
  stored: (value) => storedString(value.toString()),
  answer: (value, reply) => reply.integer(value),
};

export const floats: Arithmetic<LongDouble> = {
  event: "incrbyfloat",
  lowest: negated(longDoubleMax),
  highest: longDoubleMax,
  parse: parseLongDouble,
  refusal: valueErrors.notAFloat,
  held(text) {
    const value = parseLongDouble(text);
    return value?.infinite === true ? valueErrors.valueInfinite : (value ?? errors.notAFloat);
  },
  sum: sumOrInfinity,
  difference(left, right) {
    const difference = left.infinite ? left : sumOrInfinity(left, negated(right));
    return difference.infinite ? valueErrors.appliedInfinite : difference;
  },
  isLess,
  stored: formatLongDouble,
  answer: (value, reply) => reply.doubleText(formatLongDouble(value)),
};
