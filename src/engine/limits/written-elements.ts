// What a savepoint copies of a large hash, set or sorted set when elements are added or overwritten. A new element changes only the tables, and
// one that the operation has changed before is in pages that are copied already. The numbers are part of feature level 20.

import type { Arguments } from "../../base/argument-views.ts";
import { asString } from "../../base/byte-range.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { copiedPageBytes, type KeptSizes } from "../../keyspace/savepoint/kept-sizes.ts";
import type { KeyStore } from "../../keyspace/table/key-store.ts";
import type { Collection } from "../../values/collections/collection.ts";
import { tableElementBytes, treeElementBytes } from "../../values/collections/data-size.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import { SetValue } from "../../values/set/set-value.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import type { Work } from "./work.ts";

/** A key whose large value is kept. */
interface KeptKey {
  readonly sizes: KeptSizes;
  readonly keys: KeyStore;
  readonly entry: KeyEntry;
}

/** A member whose score changes again may reach another leaf of the tree. */
const movedMemberBytes = 2048;

/** The most that the tables of a hash, set or sorted set take. They are at least half full as a rule. */
export function tablesBytesOf({ size, type }: Collection): number {
  return 2 * size * (tableElementBytes + (type === "zset" ? treeElementBytes : 0));
}

/** False, without announcing anything, for another kind of command or value. */
export function announceWrittenElements(
  { entry, keys, sizes }: KeptKey,
  { copiedPages, elementStride }: Work,
  args: Arguments,
): boolean {
  const value = elementStride === 0 || entry.isLost ? null : entry.object;
  const isHash = value instanceof HashValue && value.deadlines === null;
  if (!isHash && !(value instanceof SetValue || value instanceof SortedSetValue)) return false;
  const tables = { bytes: 0, bytesMax: tablesBytesOf(value) };
  let bytes = 0;
  // Options come first. A value follows its field, and a member its score.
  for (let at = args.length - (isHash ? 2 : 1); at >= 2; at -= elementStride) {
    const name = args[at]!;
    if (!sizes.isFirstChange(keys, entry, Bun.hash.crc32(asString(name)))) {
      if (value instanceof SortedSetValue) tables.bytes += movedMemberBytes;
      continue;
    }
    tables.bytes += elementStride * copiedPages * copiedPageBytes;
    if (value.positionOf(name) >= 0) bytes += copiedPageBytes + (isHash ? args[at + 1]!.length : 0);
  }
  sizes.copies(keys, entry, bytes, tables);
  return true;
}
