// Formats numbers and long argument lists for the commands that are sent to Redis 7.2, Redis 8.8 and Valkey, so that all of them accept the commands.

import { int64Max } from "../base/numbers/parse-integer.ts";

export type Args = readonly string[];

/** Even, so that pairs stay together. */
const argumentsPerBatch = 1024;

/** A time or a count that is not negative. A double near 2^63 may have been rounded beyond what Redis parses. */
export function int64Text(value: number | bigint): string {
  if (value <= Number.MAX_SAFE_INTEGER) return String(value);
  return String(value > int64Max ? int64Max : BigInt(value));
}

/** Commands that begin with `head` and together have all of `rest`; none if that is empty. */
export function* batches(head: Args, rest: Iterable<string>): Iterable<Args> {
  let args = [...head];
  for (const text of rest) {
    if (args.push(text) < head.length + argumentsPerBatch) continue;
    yield args;
    args = [...head];
  }
  if (args.length > head.length) yield args;
}
