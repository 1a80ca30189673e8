// All value types. To add one: put its name in `CollectionType`, write its class and its record in a folder beside this file, and add the record here.

import { type Value, type ValueType, valueType } from "./value.ts";
import { hashType } from "./hash/record.ts";
import { jsonType } from "./json/record.ts";
import { listType } from "./list/record.ts";
import { setType } from "./set/record.ts";
import { sortedSetType } from "./sorted-set/record.ts";
import { streamType } from "./stream/record.ts";
import { stringType } from "./string/record.ts";
import type { TypeRecord } from "./value-type.ts";

/** Add new types at the end: snapshots identify the type that a blocked client waits for by its position. */
export const valueTypes: Readonly<Record<ValueType, TypeRecord>> = {
  string: stringType,
  list: listType,
  set: setType,
  hash: hashType,
  zset: sortedSetType,
  stream: streamType,
  "rejson-rl": jsonType,
};

export const valueTypeNames = Object.keys(valueTypes) as readonly ValueType[];

export const typeRecords: readonly TypeRecord[] = Object.values(valueTypes);

export function recordOf(value: Value): TypeRecord {
  return valueTypes[valueType(value)];
}
