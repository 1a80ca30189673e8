// Reads that never wait for the disk. They also show whether an append would wait: the kernel first reads the file's last page if that has
// left the page cache, as it has when the last line of a log file is old. That matters because most lines are logged when the disk is slow.

import { ptr } from "bun:ffi";
import { closeSync, fstatSync, openSync } from "node:fs";
import { lazily } from "../../base/lazily.ts";
import { systemFunctionsWithErrno } from "../system-library.ts";

/** Linux' RWF_NOWAIT and EAGAIN. */
const withoutWaiting = 8;
const wouldWait = 11;

const lastByte = new Uint8Array(1);
/** An iovec, as the low and high halves of the address and of the length. */
const vector = new Uint32Array(4);

const openLibrary = lazily(() =>
  systemFunctionsWithErrno({ preadv2: { args: ["i32", "buffer", "i32", "i64", "i32"], returns: "i32" } }),
);

/** Whether an append to `fd` would first have to read the file's end from disk; if so, that read is started. False if unknown. */
export function fetchEndOf(fd: number): boolean {
  try {
    const status = fstatSync(fd);
    if (!status.isFile() || status.size === 0) return false;
    // It is open for writing only.
    const reading = openSync(`/proc/self/fd/${fd}`, "r");
    try {
      return isOnDiskOnly(reading, status.size - 1);
    } finally {
      closeSync(reading);
    }
  } catch {
    return false;
  }
}

/** As `FileCalls.readCached`. */
export function readCached(fd: number, into: Uint8Array, offset: number): boolean {
  return readWithoutWaiting(fd, into, offset) === into.length;
}

function isOnDiskOnly(fd: number, offset: number): boolean {
  return readWithoutWaiting(fd, lastByte, offset) === -wouldWait;
}

/** The count of bytes, or the negative error number. */
function readWithoutWaiting(fd: number, into: Uint8Array, offset: number): number {
  const library = openLibrary();
  if (typeof library === "string") return 0;
  const address: number = ptr(into);
  vector[0] = address % 2 ** 32;
  vector[1] = address / 2 ** 32;
  vector[2] = into.length;
  const count = library.preadv2(fd, vector, 1, offset, withoutWaiting);
  return count < 0 ? -library.errno() : count;
}
