// macOS: the portable fallback, plus what would be wrong there without it. Its fsync leaves data in the drive's cache, where a power failure
// loses or reorders it; only fcntl(F_FULLFSYNC) flushes that cache. And laptops sleep, so the clock has to count that time.

import { fsync, fsyncSync } from "node:fs";
import { getSystemErrorName } from "node:util";
import { lazily } from "../base/lazily.ts";
import type { FileCalls, Platform } from "./calls.ts";
import { portable } from "./portable.ts";
import { isConnectionRefused, openClock, streamSocket, unixFamily } from "./posix.ts";
import { systemFunctionsWithErrno } from "./system-library.ts";

/** F_FULLFSYNC. It takes no third argument, so it does not matter that fcntl is variadic. */
const fullSyncCommand = 51;
/** EINTR. */
const interrupted = 4;
/** EINVAL, ENOTTY, ENOTSUP and EOPNOTSUPP: the file system has no such command, as on some network volumes. */
const unsupported: ReadonlySet<number> = new Set([22, 25, 45, 102]);
/** CLOCK_MONOTONIC_RAW, which on macOS advances during sleep. */
const continuousClock = 4;
/** The size of `sun_path`. */
const pathBytesMax = 104;

/** The calls that a full sync needs. */
export interface SyncLibrary {
  readonly fcntl: (fd: number, command: number) => number;
  readonly errno: () => number;
}

const openLibrary = lazily((): SyncLibrary => {
  const library = systemFunctionsWithErrno({ fcntl: { args: ["i32", "i32"], returns: "i32" } });
  if (typeof library === "string") throw Object.assign(new Error(library), { code: "ENOLIBC" });
  return library;
});

export const darwin: Platform = {
  ...portable,
  ...fullSyncs(openLibrary),
  isAbandoned,
  openBootClock: () => openClock(continuousClock),
  mayClockStandStill: () => false,
};

/** All four kinds of sync by F_FULLFSYNC. */
export function fullSyncs(library: () => SyncLibrary): Pick<FileCalls, keyof FileCalls & `sync${string}`> {
  const sync = (fd: number): void => fullSync(library(), fd);
  // The FFI has no asynchronous calls. The thread pool writes the data, and only the flush of the drive's cache blocks the event loop.
  const syncInBackground = (fd: number, done: (error: Error | null) => void): void =>
    fsync(fd, (error) => done(error ?? errorOf(() => sync(fd))));
  return {
    syncData: sync,
    syncAll: sync,
    syncDataInBackground: syncInBackground,
    syncAllInBackground: syncInBackground,
  };
}

function fullSync(library: SyncLibrary, fd: number): void {
  while (library.fcntl(fd, fullSyncCommand) === -1) {
    const errno = library.errno();
    if (errno === interrupted) continue;
    // After any other error, an fsync that succeeds would prove nothing.
    if (unsupported.has(errno)) return fsyncSync(fd);
    const code = getSystemErrorName(-errno);
    throw Object.assign(new Error(`${code}: fcntl F_FULLFSYNC failed`), { code, syscall: "fcntl" });
  }
}

function errorOf(action: () => void): Error | null {
  try {
    action();
    return null;
  } catch (error) {
    if (error instanceof Error) return error;
    throw error;
  }
}

/** Here `struct sockaddr_un` begins with one byte of length and one of family. */
function isAbandoned(path: string): boolean {
  const name = Buffer.from(`${path}\0`);
  if (name.length > pathBytesMax) return false;
  return isConnectionRefused(Buffer.concat([Buffer.of(name.length + 2, unixFamily), name]), streamSocket);
}
