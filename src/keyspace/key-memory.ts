// What a key takes of memory, name and value included, for MEMORY USAGE.

import type { KeyEntry } from "./key-entry.ts";
import { bytesPerRow } from "./key-rows.ts";

/** What a key takes in the table and in the order of creation, about. */
const indexBytes = 20;
const placesBytes = bytesPerRow + indexBytes;

/** About how many bytes that are, looking at up to `samples` elements of a collection. */
export function memoryOfKey(entry: KeyEntry, samples: number): number {
  return placesBytes + entry.memoryBytes(samples);
}
