// What a key takes of memory, name and value included, for MEMORY USAGE.

import type { KeyEntry } from "./key-entry.ts";
import { bytesPerRow } from "./key-rows.ts";
import { placesBytesPerKey } from "./left-behind.ts";

/** The row, and its places in the table and in the order. */
const placesBytes = bytesPerRow + placesBytesPerKey;

/** About how many bytes that are, looking at up to `samples` elements of a collection. */
export function memoryOfKey(entry: KeyEntry, samples: number): number {
  return placesBytes + entry.memoryBytes(samples);
}
