// How effects spell numbers, long lists, hash fields and stream counters, so that Redis 7.2, Redis 8.8 and Valkey all accept them.

import { int64Max } from "../../base/numbers/parse-integer.ts";
import type { HashValue } from "../../values/hash/hash-value.ts";
import { idText } from "../../values/stream/stream-id.ts";
import type { StreamValue } from "../../values/stream/stream-value.ts";

export type Args = readonly string[];

/** Redis 7.2 has no pending entries without a consumer. Those that XNACK has released get this one. */
export const releasedConsumerName = "";

/** Even, so that pairs stay together. */
const argumentsPerBatch = 1024;
/** The latest expiry time of a field that Redis' commands take, in the year 4199. */
const fieldExpiryMsMax = 2 ** 46 - 1;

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

/** Commands that give these fields the values and TTLs that they have in `hash`, and delete those that it lacks. */
export function* fieldCommands(key: string, hash: HashValue | undefined, fields: Args): Iterable<Args> {
  const missing: string[] = [];
  const pairs: string[] = [];
  const byExpiry = new Map<number, string[]>();
  for (const field of fields) {
    const position = hash?.positionOf(field) ?? -1;
    if (hash === undefined || position < 0) {
      missing.push(field);
      continue;
    }
    pairs.push(field, hash.valueAt(position));
    const expiryMs = hash.deadlines?.of(field) ?? 0;
    if (expiryMs === 0) continue;
    if (!byExpiry.has(expiryMs)) byExpiry.set(expiryMs, []);
    byExpiry.get(expiryMs)!.push(field);
  }
  yield* batches(["HDEL", key], missing);
  // HSET removes the TTL of a field.
  yield* batches(["HSET", key], pairs);
  for (const [expiryMs, expiring] of byExpiry) yield fieldExpiryCommand(key, expiryMs, expiring);
}

/** There is at least one field. */
export function fieldExpiryCommand(key: string, expiryMs: number, fields: Args): Args {
  const time = String(Math.min(expiryMs, fieldExpiryMsMax));
  return ["HPEXPIREAT", key, time, "FIELDS", String(fields.length), ...fields];
}

/** The command that gives a stream with the same entries the last ID and the counters of `stream`. */
export function streamCountersCommand(
  key: string,
  { lastId, entriesAdded, maxDeletedId, size }: StreamValue,
): Args {
  // XSETID refuses any other count, so it cannot have set one.
  const added =
    entriesAdded >= size && entriesAdded <= int64Max ? ["ENTRIESADDED", int64Text(entriesAdded)] : [];
  return ["XSETID", key, idText(lastId), ...added, "MAXDELETEDID", idText(maxDeletedId)];
}
