// How much of the runtime's own memory keys have let go of: objects, long texts, and their places in tables. Blocks are given back by the
// keyspace, but this only by a full collection, for which the runtime sees no reason in a process that shrinks. Like that memory the count
// is the whole process's, and nothing that replicas share depends on it.

import { lengthOf } from "./string-value.ts";
import { isString, type Value } from "./value.ts";

/** What a key takes in the table and in the order of creation, about. */
export const placesBytesPerKey = 20;

let totalBytes = 0;

/** About so many since the process began. */
export function bytesLeftBehind(): number {
  return totalBytes;
}

/** So many keys are gone. */
export function leavePlaces(keyCount: number): void {
  totalBytes += keyCount * placesBytesPerKey;
}

/** A value that lay in no block is its key's no more. */
export function leaveValue(value: Value): void {
  totalBytes += isString(value) ? lengthOf(value) : value.memoryBytes(1);
}
