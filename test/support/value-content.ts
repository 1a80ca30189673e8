// What a value holds, whatever its form, as plain data to be compared and shown.

import { HashValue } from "../../src/values/hash/hash-value.ts";
import { ListValue } from "../../src/values/list/list-value.ts";
import { SetValue } from "../../src/values/set/set-value.ts";
import { SortedSetValue } from "../../src/values/sorted-set/sorted-set-value.ts";
import { idText } from "../../src/values/stream/stream-id.ts";
import { StreamValue } from "../../src/values/stream/stream-value.ts";
import { stringOf } from "../../src/values/string/string-value.ts";
import { isString, type Value } from "../../src/values/value.ts";

/** Elements in their order; members of a set, and fields with their values, in one of their own. */
export type ValueContent = string | readonly [type: string, ...(string | number)[][]];

/** Equal for two values if no client could tell one from the other by what it is told of their elements. */
export function contentOf(value: Value): ValueContent {
  if (isString(value)) return stringOf(value);
  if (value instanceof ListValue) return ["list", ...elementsOf(value)];
  if (value instanceof SetValue)
    return ["set", ...sorted(positionsOf(value).map((at) => [value.memberAt(at)]))];
  if (value instanceof HashValue)
    return ["hash", ...sorted(positionsOf(value).map((at) => fieldParts(value, at)))];
  if (value instanceof SortedSetValue) return ["zset", ...membersByRank(value)];
  if (value instanceof StreamValue) return ["stream", ...streamParts(value)];
  throw new Error(`no content known for a ${value.type}`);
}

/** The counters, the entries, then each group with its consumers and what is pending, but not when one was last active. */
function streamParts(stream: StreamValue): string[][] {
  const { lastId, maxDeletedId, entriesAdded } = stream;
  const parts = [[idText(lastId), idText(maxDeletedId), String(entriesAdded)]];
  for (const entry of stream.entries()) parts.push([idText(entry), ...entry.fields]);
  for (const group of stream.groups.from()) {
    parts.push(["group", group.name, idText(group.lastId), String(group.entriesRead)]);
    for (const { name, seenMs } of group.consumers.from()) parts.push(["consumer", name, String(seenMs)]);
    for (const entry of group.pending.from())
      parts.push([
        idText(entry),
        entry.consumer ?? "",
        String(entry.deliveredMs),
        String(entry.deliveryCount),
      ]);
  }
  return parts;
}

function elementsOf(list: ListValue): string[][] {
  const place = list.size === 0 ? null : list.placeAt(0);
  return Array.from({ length: list.size }, () => {
    const text = place?.text ?? "";
    place?.forward();
    return [text];
  });
}

function membersByRank(set: SortedSetValue): (string | number)[][] {
  const place = set.size === 0 ? null : set.placeAt(0);
  return Array.from({ length: set.size }, () => {
    const member = [place?.member ?? "", place?.score ?? 0];
    place?.forward();
    return member;
  });
}

/** With the deadline if it has one. */
function fieldParts(hash: HashValue, position: number): (string | number)[] {
  const field = hash.fieldAt(position);
  const deadlineMs = hash.deadlines?.of(field) ?? 0;
  return [field, hash.valueAt(position), ...(deadlineMs === 0 ? [] : [deadlineMs])];
}

function positionsOf(collection: { first(): number; next(position: number): number }): number[] {
  const positions: number[] = [];
  for (let at = collection.first(); at >= 0; at = collection.next(at)) positions.push(at);
  return positions;
}

function sorted(entries: (string | number)[][]): (string | number)[][] {
  return entries.sort(([a = ""], [b = ""]) => (a < b ? -1 : 1));
}
