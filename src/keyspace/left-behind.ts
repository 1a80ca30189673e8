// How much of the runtime's own memory keys have let go of: objects and long texts. Blocks and tables are given back by the
// keyspace, but this only by a full collection, for which the runtime sees no reason in a process that shrinks. Like that memory the count
// is the whole process's, and nothing that replicas share depends on it.

import { dataBytesOf, overheadBytesOf, type Value } from "../values/value.ts";

let totalBytes = 0;

/** About so many since the process began. */
export function bytesLeftBehind(): number {
  return totalBytes;
}

/** A value that lay in no block is its key's no more. */
export function leaveValue(value: Value): void {
  totalBytes += dataBytesOf(value) + overheadBytesOf(value);
}

/** A command has used so much temporary memory. */
export function leaveBytes(bytes: number): void {
  totalBytes += bytes;
}
