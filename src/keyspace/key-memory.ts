// What a key takes of memory, name and value included.

import { rulesAt } from "../base/level-rules.ts";
import { guaranteesLevel } from "../base/version.ts";
import { expiryBytes } from "../values/collections/data-size.ts";
import type { KeyEntry } from "./key-entry.ts";

/** The part of `Keyspace.dataBytes` that the key accounts for, the same on all replicas. O(1). */
export function sizeOfKey(entry: KeyEntry, level: number = guaranteesLevel): number {
  const overheadBytes = rulesAt(level).countsOverhead ? entry.overheadBytes : 0;
  return entry.recordBytes + overheadBytes + (entry.expireAtMs === 0 ? 0 : expiryBytes);
}
