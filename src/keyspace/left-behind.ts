// Counts the heap memory (objects and long strings) that keys no longer use. The keyspace frees its blocks and tables itself, but
// heap memory is freed only by a full collection, which the runtime does not start in a shrinking process. The count is for the
// whole process, and no replicated state depends on it.

let totalBytes = 0;

/** The approximate total since the process started. */
export function bytesLeftBehind(): number {
  return totalBytes;
}

/** Counts memory on the heap that a key or a command no longer uses. */
export function leaveBytes(bytes: number): void {
  totalBytes += bytes;
}

/** Runs `drop` without counting: it removes a fork of a value that stays, and the two share nearly all their memory. */
export function withoutLeaving(drop: () => void): void {
  const before = totalBytes;
  drop();
  totalBytes = before;
}
