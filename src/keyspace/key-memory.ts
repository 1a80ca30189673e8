// What a key takes of memory, name and value included.

import { expiryBytes } from "./collections/data-size.ts";
import type { KeyEntry } from "./key-entry.ts";
import { bytesPerRow } from "./key-rows.ts";

/** The part of `Keyspace.dataBytes` that the key accounts for, the same on all replicas. O(1). */
export function sizeOfKey(entry: KeyEntry): number {
  return entry.recordBytes + (entry.expireAtMs === 0 ? 0 : expiryBytes);
}

/** What a key takes in the table and in the order of creation, about. */
const indexBytes = 20;
const placesBytes = bytesPerRow + indexBytes;

/**
 * What MEMORY USAGE answers below feature level 9, looking at up to `samples` elements of a collection. A script may store that
 * answer, so it must stay as it is for the entries of those levels.
 */
export function memoryOfKey(entry: KeyEntry, samples: number): number {
  return placesBytes + entry.memoryBytes(samples);
}
