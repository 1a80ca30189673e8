// Writes a value in the oldest form that Redis has for its type and that holds all of it, so that every Redis since 5 takes it,
// a stream every one since 7.0, and deadlines of fields every one since 7.4. Idempotency records need 8.6, and released entries 8.8.
// Redis chooses its own encoding when it loads.

import { uint64Max } from "../base/numbers/uint64.ts";
import { HashValue } from "../values/hash/hash-value.ts";
import { ListValue } from "../values/list/list-value.ts";
import { SetValue } from "../values/set/set-value.ts";
import { SortedSetValue } from "../values/sorted-set/sorted-set-value.ts";
import { StreamValue } from "../values/stream/stream-value.ts";
import { type StringValue, stringOf } from "../keyspace/string-value.ts";
import { isString, type Value, valueType } from "../keyspace/value.ts";
import type { Chunks, RdbOutput } from "./rdb-output.ts";
import { streamFormOf, versionOfStreamForm, writeStream } from "../values/stream/rdb-writer.ts";
import { boundedDeadline } from "../values/hash/rdb-reader.ts";

const formats = { string: 0, list: 1, set: 2, zset: 5, hash: 4, stream: 19 } as const;
const volatileHashFormat = 24;

/** The number that stands before the value's key, or before the value where there is no key. */
export function formatOf(value: Value): number {
  if (value instanceof StreamValue) return streamFormOf(value);
  return isVolatileHash(value) ? volatileHashFormat : formats[valueType(value)];
}

/** The version of the format in which this value may stand: that of Redis 5, if it knows the form. */
export function versionOf(value: Value): number {
  if (isVolatileHash(value)) return 12;
  return value instanceof StreamValue ? versionOfStreamForm[streamFormOf(value)] : 9;
}

/** Whether fields have deadlines. */
function isVolatileHash(value: Value): boolean {
  return value instanceof HashValue && value.deadlines !== null && value.deadlines.size > 0;
}

/** Writes all of `value`, which is of the format {@link formatOf} it. */
export function* writeValue(output: RdbOutput, value: Value): Chunks {
  if (isString(value)) yield* writeString(output, value);
  else if (value instanceof ListValue) yield* writeList(output, value);
  else if (value instanceof SetValue) yield* writeSet(output, value);
  else if (value instanceof HashValue) yield* writeHash(output, value);
  else if (value instanceof SortedSetValue) yield* writeSortedSet(output, value);
  else if (value instanceof StreamValue) yield* writeStream(output, value);
}

function* writeString(output: RdbOutput, value: StringValue): Chunks {
  yield* output.string(typeof value === "object" ? stringOf(value) : value);
}

function* writeList(output: RdbOutput, list: ListValue): Chunks {
  yield* output.length(list.size);
  const place = list.placeAt(0);
  for (let left = list.size; left > 0; left--) {
    yield* output.string(place.text);
    place.forward();
  }
}

function* writeSet(output: RdbOutput, set: SetValue): Chunks {
  yield* output.length(set.size);
  for (let at = set.first(); at >= 0; at = set.next(at)) yield* output.string(set.memberAt(at));
}

/** With deadlines of fields, the earliest goes first, and the others count from it; see values/hash/rdb-reader.ts. */
function* writeHash(output: RdbOutput, hash: HashValue): Chunks {
  const deadlines = isVolatileHash(hash) ? hash.deadlines : null;
  const earliestMs = boundedDeadline(deadlines?.earliestMs ?? 0, output.level);
  if (deadlines !== null) yield* output.int64(earliestMs);
  yield* output.length(hash.size);
  for (let at = hash.first(); at >= 0; at = hash.next(at)) {
    if (deadlines !== null) {
      const deadlineMs = boundedDeadline(deadlines.of(hash.fieldAt(at)), output.level);
      const offsetMs = deadlineMs === 0 ? 0 : deadlineMs - earliestMs + 1;
      yield* output.uint64(offsetMs < 2 ** 64 ? offsetMs : uint64Max);
    }
    yield* output.string(hash.fieldAt(at));
    yield* output.string(hash.valueAt(at));
  }
}

/** Highest score first, as Redis writes it: then it loads fastest. */
function* writeSortedSet(output: RdbOutput, set: SortedSetValue): Chunks {
  yield* output.length(set.size);
  const place = set.placeAt(set.size - 1);
  for (let left = set.size; left > 0; left--) {
    yield* output.string(place.member);
    yield* output.double(place.score);
    place.back();
  }
}
