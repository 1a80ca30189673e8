// System calls that both real disks need: reading, and the lock of a data directory. The lock is flock(2) on a file, held as long as the
// file stays open. The system drops it when the process dies, so a stale lock cannot exist; the process id inside is for people only.

import { closeSync, constants, ftruncateSync, openSync, readSync, writeSync } from "node:fs";
import { constants as system } from "node:os";
import { platform } from "../../platform/platform.ts";
import { attempt, codeOf, DiskError, type DiskLock } from "./disk.ts";

/** The error of flock when another process holds the lock: EWOULDBLOCK on Linux and on macOS. */
const wouldBlock: readonly number[] = [11, 35];

/** Locks `path`, creating it if need be. Null when another open file holds the lock; DiskError when locking fails. */
export function lockFile(path: string): DiskLock | null {
  const fd = attempt("open", path, () => openSync(path, "a+"));
  if (!takeLock(fd, path, "exclusive")) return null;
  try {
    ftruncateSync(fd, 0);
    writeSync(fd, `${process.pid}\n`);
  } catch (error) {
    const failure = new DiskError("write the process id to", path, codeOf(error), error);
    // A node has to start on a full disk, so that it can be emptied.
    if (!failure.lacksSpace) {
      closeSync(fd);
      throw failure;
    }
  }
  return { release: () => closeSync(fd) };
}

/** Locks `path` against `lockFile` and not against others like this, without changing it. As `lockFile` otherwise. */
export function lockFileShared(path: string): DiskLock | null {
  const fd = attempt("open", path, () => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK));
  return takeLock(fd, path, "shared") ? { release: () => closeSync(fd) } : null;
}

/** False when another open file holds the lock; `fd` is closed then, and when locking fails. */
function takeLock(fd: number, path: string, kind: "shared" | "exclusive"): boolean {
  let isTaken = false;
  try {
    const errno = platform.tryLock(fd, kind);
    if (typeof errno === "string") throw new DiskError("lock", path, "ENOLIBC", errno);
    isTaken = errno === 0;
    if (isTaken || wouldBlock.includes(errno)) return isTaken;
    throw new DiskError("lock", path, nameOfErrno(errno));
  } finally {
    if (!isTaken) closeSync(fd);
  }
}

function nameOfErrno(errno: number): string {
  return Object.entries(system.errno).find(([, number]) => number === errno)?.[0] ?? `errno ${errno}`;
}

/** Fills `into` from `offset` of the open file `fd`; returns how many bytes there were. Throws DiskError. */
export function readFully(fd: number, path: string, into: Uint8Array, offset: number): number {
  let filled = 0;
  while (filled < into.length) {
    const count = attempt("read", path, () =>
      readSync(fd, into, filled, into.length - filled, offset + filled),
    );
    if (count === 0) break;
    filled += count;
  }
  return filled;
}
