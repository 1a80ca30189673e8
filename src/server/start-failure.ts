// Whether a restart can cure a failed start, and how the supervisor learns that.
//
//   a restart may cure                                    lasting
//   a port that is in use, an address that is missing     an invalid option, in any source; a missing configuration file
//   a missing file that an option names: its volume       such a file with invalid contents, or with permissions that deny access
//     may be mounted, or the file be written, later
//   a data directory that is missing, or that is empty    a directory with data to which access is denied
//     and not writable, as a mount point is               a file system or a process limit under which no node can run
//
// Both kinds have the same exit statuses, and systemd can tell exits apart only by their status. So under systemd, and only there, a lasting
// failure exits with the status of an invalid command line, which the units do not restart.

import { existsSync, readdirSync } from "node:fs";
import { orNull } from "../base/or-null.ts";
import { diskExitStatus, startExitStatus, usageExitStatus } from "../config/config-error.ts";
import { DiskError } from "../storage/disk/disk.ts";
import { isUnsupportedCall } from "../storage/disk/explanation.ts";
import { ListenError } from "./bound-addresses.ts";
import type { Supervisor } from "./supervision.ts";

/** A hosted node adds this to its status after a lasting failure, and its host subtracts it. The statuses for signals begin at 128. */
export const lastingOffset = 64;

const deniedCodes: readonly unknown[] = ["EACCES", "EPERM", "EROFS"];
const wrongPathCodes: readonly unknown[] = ["EEXIST", "EISDIR", "ELOOP", "ENAMETOOLONG", "ENOTDIR"];

/** The status with which a process exits after a lasting failure whose usual status is `status`. */
export function lastingExitStatus(status: number, supervisor: Supervisor | null): number {
  if (supervisor === null || supervisor === "upstart") return status;
  if (status !== startExitStatus && status !== diskExitStatus) return status;
  return supervisor === "host" ? status + lastingOffset : usageExitStatus;
}

/** Whether every later start would fail with `error` too, until an operator acts. `directory` is the data directory; null if it is not known. */
export function isLasting(error: unknown, directory: string | null): boolean {
  if (!(error instanceof Error)) return true;
  if (error instanceof AggregateError) return error.errors.some((each) => isLasting(each, directory));
  if (error instanceof ListenError) return error.code === "EACCES";
  if (error instanceof DiskError) {
    if (deniedCodes.includes(error.code)) return directory !== null && hasFiles(directory);
    return wrongPathCodes.includes(error.code) || isUnsupportedCall(error);
  }
  if (!("syscall" in error && "code" in error)) return isLasting(error.cause, directory);
  if (deniedCodes.includes(error.code)) return "path" in error && existsSync(String(error.path));
  return wrongPathCodes.includes(error.code);
}

function hasFiles(directory: string): boolean {
  return (orNull(() => readdirSync(directory), Error) ?? []).length > 0;
}
