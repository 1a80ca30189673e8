// Counts the heap memory (objects and long strings) that keys no longer use. The keyspace frees its blocks and tables itself, but
// heap memory is freed only by a full collection, which the runtime does not start in a shrinking process. The count is for the
// whole process, and no replicated state depends on it.

import { dataBytesOf, overheadBytesOf, type Value } from "../values/value.ts";

let totalBytes = 0;

/** The approximate total since the process started. */
export function bytesLeftBehind(): number {
  return totalBytes;
}

/** Counts a value on the heap that its key no longer holds. */
export function leaveValue(value: Value): void {
  totalBytes += dataBytesOf(value) + overheadBytesOf(value);
}

/** Counts the temporary memory that a command has used. */
export function leaveBytes(bytes: number): void {
  totalBytes += bytes;
}
