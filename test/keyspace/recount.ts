// The size of the data, counted from the elements and with the formula's terms spelled out: it shares no counter with the keyspace.

import { BloomFilter } from "../../src/values/bloom/bloom-filter.ts";
import { CountMinSketch } from "../../src/values/count-min/count-min-sketch.ts";
import { CuckooFilter } from "../../src/values/cuckoo/cuckoo-filter.ts";
import { TDigest } from "../../src/values/t-digest/t-digest.ts";
import { TopK } from "../../src/values/top-k/top-k.ts";
import { SuggestionDictionary } from "../../src/values/suggestions/dictionary.ts";
import { HashValue } from "../../src/values/hash/hash-value.ts";
import { ListValue } from "../../src/values/list/list-value.ts";
import { SetValue } from "../../src/values/set/set-value.ts";
import { SortedSetValue } from "../../src/values/sorted-set/sorted-set-value.ts";
import { StreamValue } from "../../src/values/stream/stream-value.ts";
import { definitionKinds } from "../../src/keyspace/definitions.ts";
import type { StoredKey } from "../../src/keyspace/key-entry.ts";
import type { Keyspace } from "../../src/keyspace/keyspace.ts";
import { stringOf } from "../../src/values/string/string-value.ts";
import { isString, type Value } from "../../src/values/value.ts";
import { partsOf } from "../values/collections/parts.ts";
import { TimeSeries } from "../../src/values/time-series/time-series.ts";

export function recount({ databases, definitions }: Keyspace): number {
  let bytes = 0;
  for (const database of databases)
    for (const entry of database.listing.storedEntries()) bytes += recountKey(entry);
  for (const kind of definitionKinds)
    for (const [name, text] of definitions.entries(kind)) bytes += 96 + name.length + text.length;
  return bytes;
}

export function recountKey({ key, value, expireAtMs }: StoredKey): number {
  return 72 + key.length + (expireAtMs === 0 ? 0 : 12) + recountValue(value);
}

export function recountValue(value: Value): number {
  if (typeof value === "number") return 8;
  if (isString(value)) return stringOf(value).length;
  if (value instanceof ListValue) return listBytes(value);
  if (value instanceof StreamValue) return streamBytes(value);
  if (value instanceof BloomFilter)
    return value.subFilters.reduce((sum, { bits }) => sum + 400 + bits.length, 100);
  if (value instanceof CuckooFilter) return value.rows.reduce((sum, { length }) => sum + 400 + length, 150);
  if (value instanceof TimeSeries)
    return [
      ...Array.from(value.chunks.all.from(), (chunk) => 350 + chunk.allocatedBytes),
      ...value.labels.map((label) => 200 + 2 * label.join("").length),
      ...value.rules.map(({ destination }) => 200 + destination.length),
    ].reduce((sum, bytes) => sum + bytes, 450 + (value.source?.length ?? 0));
  if (value instanceof CountMinSketch) return 450 + 4 * value.width * value.depth;
  if (value instanceof TDigest) return 760 + 96 * value.header.compression;
  if (value instanceof TopK) {
    const { depth, k, width } = value.settings;
    const items = Array.from(value.heap.entries(), ({ item }) => item);
    return 800 + 8 * width * depth + 32 * k + tableBytes(items, 1);
  }
  if (value instanceof SuggestionDictionary)
    return value.oldestFirst().reduce((sum, { key, payload }) => sum + 220 + key.length + payload.length, 80);
  if (value instanceof SetValue && value.encoding === "intset") return integerSetBytes(value);
  const texts = partsOf(value)
    .flat()
    .filter((part) => typeof part === "string");
  if (value instanceof HashValue) {
    const expiries = value.deadlines === null ? 0 : 800 + 250 * expiringCountOf(value);
    return (
      expiries +
      (value.encoding === "hashtable" ? tableBytes(texts.slice(0, 2 * value.size), 2) : texts[0]!.length)
    );
  }
  if (value.encoding === "listpack") return texts[0]!.length;
  return tableBytes(texts, 1) + (value instanceof SortedSetValue ? 1800 + 34 * texts.length : 0);
}

function listBytes(list: ListValue): number {
  const nodes = partsOf(list).slice(1) as [isAlone: number, text: string][];
  if (list.encoding === "listpack" && nodes.length === 1 && nodes[0]![0] === 0) return nodes[0]![1].length;
  return nodes.reduce((sum, [isAlone, text]) => sum + 200 + text.length - (isAlone === 1 ? 0 : 7), 0);
}

/** `texts` has `width` of them for each element. */
function tableBytes(texts: readonly string[], width: number): number {
  let bytes = 1400;
  for (let at = 0; at < texts.length; at += width) {
    let record = 0;
    for (const { length } of texts.slice(at, at + width)) {
      record += length > 1023 ? 5 : length + (length > 127 ? 2 : 1);
      if (length > 1023) bytes += 40 + length;
    }
    bytes += 28 + Math.ceil(record / 4) * 4;
  }
  return bytes;
}

function streamBytes(stream: StreamValue): number {
  let bytes = 600;
  for (const node of stream.nodes()) bytes += 200 + node.bytes.length;
  for (const group of stream.groups.from()) {
    bytes += 400 + group.name.length + 120 * [...group.pending.from()].length;
    for (const consumer of group.consumers.from()) bytes += 400 + consumer.name.length;
  }
  if (stream.idempotency !== null) bytes += 300;
  for (const { name } of stream.idempotency?.producers.from() ?? []) {
    bytes += 300 + name.length;
    for (const { messageId } of stream.idempotency.recordsOf(name)) bytes += 150 + messageId.length;
  }
  return bytes;
}

/** One byte, and each member as wide as the widest. */
function integerSetBytes(set: SetValue): number {
  const members = Array.from({ length: set.size }, (_, at) => BigInt(set.memberAt(at)));
  const fits = (width: number): boolean => members.every((each) => BigInt.asIntN(8 * width, each) === each);
  return 1 + members.length * ([1, 2, 3, 4, 5, 6].find(fits) ?? 8);
}

function expiringCountOf(hash: HashValue): number {
  let count = 0;
  for (let at = hash.first(); at >= 0; at = hash.next(at)) if (hash.deadlines?.of(hash.fieldAt(at))) count++;
  return count;
}
