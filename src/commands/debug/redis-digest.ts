// DEBUG DIGEST as Redis 7.2 computes it, to the bit: a redis-server with the same data gives the same 40 digits, so that a migration in
// either direction can be checked. (Redis 7.0 takes more digits of scores that are no integers.) It covers what Redis' does: databases, keys, values, whether there is a deadline; no order that
// Redis does not keep.

import { isExpiryPaused } from "../../keyspace/expiry-pause.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { isString } from "../../values/value.ts";
import { RedisDigest } from "../../values/redis-digest.ts";
import { recordOf } from "../../values/table.ts";

/** About 5 ms of work; a value larger than that is not divided. */
const elementsPerStep = 1000;

/** Stands for any deadline of a key. */
const deadlineMark = "!!expire!!";

/**
 * 40 hex digits for all data, zeros when there are none. It takes 5 s for a million keys, so it pauses now and then; the data
 * must not change meanwhile.
 */
export function* digestOfAll(keyspace: Keyspace): Generator<void, string, void> {
  const all = new RedisDigest();
  // Redis counts the keys that have expired during CLIENT PAUSE, and a Redis replica still has them. Staged keys never count.
  const countsExpired = isExpiryPaused(keyspace, keyspace.clockMs) && keyspace.stagings.size === 0;
  let elements = 0;
  for (const database of keyspace.databases) {
    if (database.size === 0) continue;
    all.chain(fourBytes(database.index));
    for (const entry of countsExpired ? database.listing.storedEntries() : database.listing.entries()) {
      const digest = new RedisDigest();
      digest.chain(entry.key);
      addValue(digest, entry);
      all.toggle(digest.text);
      elements += isString(entry.value) ? 1 : entry.value.size;
      if (elements < elementsPerStep) continue;
      elements = 0;
      yield;
    }
  }
  return all.hex;
}

/** 40 hex digits for the value of a key, zeros without one; the same for equal values of different keys. */
export function digestOfValue(entry: KeyEntry | undefined): string {
  const digest = new RedisDigest();
  if (entry !== undefined) addValue(digest, entry);
  return digest.hex;
}

function addValue(digest: RedisDigest, { value, expireAtMs }: KeyEntry): void {
  const codec = recordOf(value).digest;
  digest.chain(fourBytes(codec.typeNumber));
  codec.add(digest, value);
  if (expireAtMs !== 0) digest.toggle(deadlineMark);
}

/** The highest byte first. */
function fourBytes(number: number): string {
  return `\0\0\0${String.fromCharCode(number)}`;
}
