// Integer replies for times that may be beyond 2^53, as RESTORE brings them along from other servers.

import { int64Max } from "../base/numbers/parse-integer.ts";

/** `value`, an integer that is not below -2^53, in a form that `Reply.integer` takes; at most 2^63 - 1. */
export function wideInteger(value: number): number | bigint {
  if (Number.isSafeInteger(value)) return value;
  return value < int64Max ? BigInt(value) : int64Max;
}
