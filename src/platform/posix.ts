// Calls into the C library that have the same name, arguments and constants on Linux and macOS. None is variadic: on Apple's arm64 such
// arguments are passed on the stack, which the runtime's FFI does not do.

import { closeSync } from "node:fs";
import { constants } from "node:os";
import { lazily } from "../base/lazily.ts";
import { systemFunctions, systemFunctionsWithErrno } from "./system-library.ts";

const lockOperations = { shared: 1, exclusive: 2 } as const;
const lockNonBlocking = 4;
/** SIG_IGN. */
const ignoreAction = 1;
/** POLLOUT. */
const canWrite = 4;
/** A multiple of every page size in use, so what is aligned to it is aligned to pages. */
const pageBytesMax = 64 * 1024;

/** AF_UNIX and SOCK_STREAM. */
export const unixFamily = 1;
export const streamSocket = 1;

const openFiles = lazily(() =>
  systemFunctionsWithErrno({
    flock: { args: ["i32", "i32"], returns: "i32" },
    getpagesize: { args: [], returns: "i32" },
    poll: { args: ["buffer", "u64", "i32"], returns: "i32" },
  }),
);

const openDescriptors = lazily(() =>
  systemFunctionsWithErrno({
    dup: { args: ["i32"], returns: "i32" },
    dup2: { args: ["i32", "i32"], returns: "i32" },
    getdtablesize: { args: [], returns: "i32" },
    socket: { args: ["i32", "i32", "i32"], returns: "i32" },
    connect: { args: ["i32", "buffer", "u32"], returns: "i32" },
  }),
);

/** The page size of the running kernel. */
export const pageBytes: () => number = lazily(() => {
  const library = openFiles();
  return typeof library === "string" ? pageBytesMax : library.getpagesize();
});

/** See `FileCalls`. */
export function tryLock(fd: number, kind: keyof typeof lockOperations): number | string {
  const library = openFiles();
  if (typeof library === "string") return library;
  return library.flock(fd, lockOperations[kind] | lockNonBlocking) === 0 ? 0 : library.errno();
}

/** See `DescriptorCalls`. */
export function isWritable(fd: number, waitMs = 0): boolean {
  const library = openFiles();
  return typeof library === "string" || library.poll(new Int32Array([fd, canWrite]), 1, waitMs) !== 0;
}

/** dup(2), or -1. */
export function duplicate(fd: number): number {
  const library = openDescriptors();
  return typeof library === "string" ? -1 : library.dup(fd);
}

/** dup2(2). */
export function duplicateTo(fd: number, target: number): void {
  const library = openDescriptors();
  if (typeof library !== "string") library.dup2(fd, target);
}

/** See `ProcessCalls`. */
export function openFilesMax(): number | null {
  const library = openDescriptors();
  return typeof library === "string" ? null : library.getdtablesize();
}

/** See `ProcessCalls`. */
export function ignoreSignal(signal: number): void {
  const library = systemFunctions({ signal: { args: ["i32", "u64"], returns: "u64" } });
  if (typeof library !== "string") library.signal(signal, ignoreAction);
}

/** Whether connecting a Unix socket of `type` to `address`, a `struct sockaddr_un`, is refused. */
export function isConnectionRefused(address: Buffer, type: number): boolean {
  const library = openDescriptors();
  if (typeof library === "string") return false;
  const socket = library.socket(unixFamily, type, 0);
  if (socket < 0) return false;
  const isRefused =
    library.connect(socket, address, address.length) !== 0 &&
    library.errno() === constants.errno.ECONNREFUSED;
  closeSync(socket);
  return isRefused;
}

/** Reads the clock with this system's number `clock`, in milliseconds; null if there is no such clock. */
export function openClock(clock: number): (() => number) | null {
  const library = systemFunctions({ clock_gettime: { args: ["i32", "buffer"], returns: "i32" } });
  // Seconds and nanoseconds, each in the lower half of 64 bits.
  const time = new Int32Array(4);
  if (typeof library === "string" || library.clock_gettime(clock, time) !== 0) return null;
  return () => {
    library.clock_gettime(clock, time);
    return time[0]! * 1000 + time[2]! / 1e6;
  };
}

/** See `MemoryCalls`. Takes 0.3 ms. */
export function mayExecuteMemory(): boolean {
  const library = systemFunctions({ getpid: { args: [], returns: "i32" } });
  return typeof library !== "string" || !library.includes("requires the JIT");
}
