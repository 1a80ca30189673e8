// The Redis commands that recreate the fields of a hash, with their TTLs.

import { type Args, batches } from "../command-text.ts";
import type { HashValue } from "./hash-value.ts";

/** The latest expiry time of a field that Redis' commands take, in the year 4199. */
const fieldExpiryMsMax = 2 ** 46 - 1;

/** See `CollectionRecord.elementCommands`. */
export function hashCommands(key: string, hash: HashValue): Iterable<Args> {
  const fields: string[] = [];
  for (let at = hash.first(); at >= 0; at = hash.next(at)) fields.push(hash.fieldAt(at));
  return fieldCommands(key, hash, fields);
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
