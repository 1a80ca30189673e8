// Commands that give a key its present value and TTL on Redis 7.2, Redis 8.8 and Valkey alike, whatever it held before.

import { dumpOf } from "../../rdb/dump.ts";
import type { Collection } from "../../values/collections/collection.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { stringOf } from "../../values/string/string-value.ts";
import { isString } from "../../values/value.ts";
import { assert } from "../../base/assert.ts";
import { formatDouble } from "../../base/numbers/format-double.ts";
import { differenceOf } from "../../base/numbers/uint64.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { ListValue } from "../../values/list/list-value.ts";
import { SetValue } from "../../values/set/set-value.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { StreamConsumer } from "../../values/stream/stream-group.ts";
import { idText } from "../../values/stream/stream-id.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { recordOf } from "../../values/table.ts";
import {
  type Args,
  batches,
  fieldCommands,
  int64Text,
  releasedConsumerName,
  streamCountersCommand,
} from "./spelling.ts";

/** Of Redis 7.2. Valkey and Redis 8 have different formats for what came later. */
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
  if (value instanceof ListValue) return batches(["RPUSH", key], elementsOf(value));
  if (value instanceof SortedSetValue) return batches(["ZADD", key], scoresAndMembersOf(value));
  if (value instanceof StreamValue) return streamCommands(key, value, level);
  if (value instanceof SetValue)
    return batches(
      ["SADD", key],
      positionsOf(value).map((at) => value.memberAt(at)),
    );
  assert(value instanceof HashValue, "a known type of value");
  return fieldCommands(key, value, [...positionsOf(value).map((at) => value.fieldAt(at))]);
}

function* positionsOf(value: HashValue | SetValue): Generator<number, undefined, void> {
  for (let at = value.first(); at >= 0; at = value.next(at)) yield at;
}

function* elementsOf(list: ListValue): Iterable<string> {
  const place = list.placeAt(0);
  for (let left = list.size; left > 0; left--, place.forward()) yield place.text;
}

function* scoresAndMembersOf(set: SortedSetValue): Iterable<string> {
  const place = set.placeAt(0);
  for (let left = set.size; left > 0; left--, place.forward())
    yield* [formatDouble(place.score), place.member];
}

/** The groups come as a payload, because no command creates a pending entry whose message was deleted. Idempotency records are left out. */
function* streamCommands(key: string, stream: StreamValue, level: number): Iterable<Args> {
  const groupsOnly = new StreamValue();
  groupsOnly.entriesAdded = differenceOf(stream.entriesAdded, stream.size);
  for (const original of stream.groups.from()) {
    const group = original.copy();
    groupsOnly.addGroup(group);
    if (group.releasedCount === 0) continue;
    const known = group.consumers.find({ name: releasedConsumerName });
    const consumer = known ?? new StreamConsumer(releasedConsumerName, 0);
    if (known === undefined) group.addConsumer(consumer);
    for (const released of group.byDelivery.from().take(group.releasedCount).toArray())
      group.assign(released, consumer, 0, level);
  }
  // Only some 15 million pending entries are too many for a payload. The groups are left out then.
  const payload = dumpOf(groupsOnly, level) ?? dumpOf(new StreamValue(), level)!;
  yield ["RESTORE", key, "0", payload];
  for (const entry of stream.entries()) yield ["XADD", key, idText(entry), ...entry.fields];
  yield streamCountersCommand(key, stream);
}
