// Commands that give a key its present value and TTL on Redis 7.2, Redis 8.8 and Valkey alike, whatever it held before.

import { dumpOf } from "../../rdb/dump.ts";
import type { Collection } from "../../values/collections/collection.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { stringOf } from "../../values/string/string-value.ts";
import { isString } from "../../values/value.ts";
import { assert } from "../../base/assert.ts";
import { collectionTypes, recordOf } from "../../values/table.ts";
import { type Args, int64Text } from "../../values/command-text.ts";

/** The RDB version of Redis 7.2. Valkey and Redis 8 have different formats for what came later. */
const sharedRdbVersionMax = 11;
/** A larger collection might not fit into one argument. */
const dumpedBytesMax = 128 * 1024 * 1024;

/** `entry` is undefined for a key that is gone. O(size of the value). */
export function* rebuildingCommands(key: string, entry: KeyEntry | undefined, level: number): Iterable<Args> {
  if (entry === undefined) return yield ["DEL", key];
  const { value, expireAtMs } = entry;
  const expiry = int64Text(expireAtMs);
  if (isString(value))
    return yield ["SET", key, stringOf(value), ...(expireAtMs === 0 ? [] : ["PXAT", expiry])];
  const fits =
    value.dataBytes <= dumpedBytesMax && recordOf(value).rdb.versionOf(value) <= sharedRdbVersionMax;
  const payload = fits ? dumpOf(value, level) : null;
  if (payload !== null) return yield ["RESTORE", key, expiry, payload, "REPLACE", "ABSTTL"];
  yield ["DEL", key];
  yield* elementCommands(key, value, level);
  if (expireAtMs !== 0) yield ["PEXPIREAT", key, expiry];
}

/** Commands that build `value` element by element, in a key that does not exist. */
export function elementCommands(key: string, value: Collection, level: number): Iterable<Args> {
  const commands = collectionTypes[value.type].elementCommands?.(key, value, level, dumpOf);
  assert(commands !== undefined, "a type without element commands to fit into a payload");
  return commands;
}
