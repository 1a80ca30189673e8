// All value types. To add one: write its class and its record in a folder beside this file, and add its name and its record here.

import { type Value, type ValueType, valueType } from "./value.ts";
import { bloomType } from "./bloom/record.ts";
import { countMinType } from "./count-min/record.ts";
import { cuckooType } from "./cuckoo/record.ts";
import { hashType } from "./hash/record.ts";
import { jsonType } from "./json/record.ts";
import { listType } from "./list/record.ts";
import { setType } from "./set/record.ts";
import { sortedSetType } from "./sorted-set/record.ts";
import { streamType } from "./stream/record.ts";
import { stringForms, stringType } from "./string/record.ts";
import { suggestionsType } from "./suggestions/record.ts";
import { tDigestType } from "./t-digest/record.ts";
import { topKType } from "./top-k/record.ts";
import type { CollectionRecord, SnapshotCodec, TypeRecord } from "./value-type.ts";
import { timeSeriesType } from "./time-series/record.ts";

/** As TYPE spells them, in lower case. */
export type CollectionType =
  | "list"
  | "set"
  | "hash"
  | "zset"
  | "stream"
  | "rejson-rl"
  | "mbbloom--"
  | "trietype0"
  | "mbbloomcf"
  | "cmsk-type"
  | "topk-type"
  | "tdis-type"
  | "tsdb-type";

/** Add new types at the end: snapshots identify the type that a blocked client waits for by its position. */
export const collectionTypes: Readonly<Record<CollectionType, CollectionRecord>> = {
  list: listType,
  set: setType,
  hash: hashType,
  zset: sortedSetType,
  stream: streamType,
  "rejson-rl": jsonType,
  "mbbloom--": bloomType,
  trietype0: suggestionsType,
  mbbloomcf: cuckooType,
  "cmsk-type": countMinType,
  "topk-type": topKType,
  "tdis-type": tDigestType,
  "tsdb-type": timeSeriesType,
};

export const valueTypes: Readonly<Record<ValueType, TypeRecord>> = { string: stringType, ...collectionTypes };

export const valueTypeNames = Object.keys(valueTypes) as readonly ValueType[];

export const typeRecords: readonly TypeRecord[] = Object.values(valueTypes);

/** By the form of a value in a snapshot. */
export const collectionReaders: SnapshotCodec<Value>["readers"] = Object.assign(
  {},
  ...typeRecords.map(({ snapshot }) => snapshot.readers),
);

const typesByForm: ReadonlyMap<number, ValueType> = new Map(
  valueTypeNames.flatMap((name) =>
    Object.keys(valueTypes[name].snapshot.readers).map((form) => [Number(form), name] as const),
  ),
);

/** The type of a value that has this form in a snapshot. */
export function typeOfForm(form: number): ValueType {
  return typesByForm.get(form) ?? "string";
}

/** One of the forms of the type, always the same. */
export function formOfType(type: ValueType): number {
  return Number(Object.keys(valueTypes[type].snapshot.readers)[0] ?? stringForms.text);
}

/** The record of the type of `value`. */
export function recordOf(value: Value): TypeRecord {
  return valueTypes[valueType(value)];
}

const collectionTypesByGroup: ReadonlyMap<string, CollectionRecord> = new Map(
  Object.values(collectionTypes).flatMap((record) =>
    Object.keys(record.commandGroups).map((group) => [group, record] as const),
  ),
);

/** The collection type that the commands of this group work on; undefined for any other group. */
export function collectionTypeOfGroup(group: string): CollectionRecord | undefined {
  return collectionTypesByGroup.get(group);
}
