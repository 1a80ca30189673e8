// What can go wrong in a subcommand that works with data: one line for people, and the exit status that docs/reference/cli.md#exit-statuses lists.

import { ArchiveError, type ArchiveErrorCode } from "../archive/archive-error.ts";
import { messageOf } from "../base/message-of.ts";
import {
  commandExitStatus,
  damagedExitStatus,
  diskExitStatus,
  foreignExitStatus,
  startExitStatus,
} from "../config/config-error.ts";
import { CommandFailure } from "../state-machine/command-failure.ts";
import { StoreError } from "../object-store/object-store.ts";
import type { Severity } from "../storage/check/check-finding.ts";
import { RdbError } from "../values/rdb/rdb-error.ts";
import { DiskError } from "../storage/disk/disk.ts";
import { explainedMessage } from "../storage/disk/explanation.ts";
import { isDamage, StorageError } from "../storage/errors.ts";
import { RejoinError } from "./backup/rejoin-steps.ts";
import { ClusterError } from "./backup/routed-client.ts";
import { DownloadError } from "./backup/snapshot-download.ts";
import { FollowError, RedisSourceError } from "./import/import-errors.ts";
import { printable } from "./terminal.ts";

/** A wrong key is like a file of another cluster: it may be sound, but cannot be used. */
export const archiveExitStatuses: Readonly<Record<ArchiveErrorCode, number>> = {
  CORRUPT: damagedExitStatus,
  MISSING: damagedExitStatus,
  OFFLINE: startExitStatus,
  WRONG_KEY: foreignExitStatus,
  NEWER_FORMAT: foreignExitStatus,
  NOT_ARCHIVED: startExitStatus,
};

/** Runs `work`; what the world does wrong becomes a line that begins with the subcommand's name, and a status. */
export function withFailuresTold(name: string, work: () => Promise<number>): Promise<number> {
  return withDirectoryFailuresTold(name, null, work);
}

/** The same for work in the data directory `directory`, if that is not null. */
export async function withDirectoryFailuresTold(
  name: string,
  directory: string | null,
  work: () => Promise<number>,
): Promise<number> {
  try {
    return await work();
  } catch (error) {
    const status = statusOf(error);
    if (status === null || !(error instanceof Error)) throw error;
    const text = error instanceof StorageError ? error.finding : explainedMessage(error, directory);
    const advice =
      error instanceof CommandFailure
        ? `. --to-index ${error.command.index - 1} stops before that entry`
        : "";
    // A cluster's errors may quote keys with line feeds.
    console.error(`vlot ${name}: ${error instanceof ClusterError ? printable(text) : text}${advice}`);
    return status;
  }
}

/** Makes any other error of this process one line and exit status 1, also one that is thrown in a callback. */
export function tellUnexpectedErrors(name: string): (error: unknown) => never {
  const tell = (error: unknown): never => {
    const isOfSystem = error instanceof Error && "syscall" in error;
    // With EPIPE the reader of the output has gone, as `head` does.
    if (!isOfSystem || !("code" in error) || error.code !== "EPIPE") {
      const text =
        (error instanceof Error ? explainedMessage(error, null) : messageOf(error)).split("\n", 1)[0] ?? "";
      const isBug = !isOfSystem && statusOf(error) === null;
      console.error(printable(`vlot ${name}: ${isBug ? `internal error, please report it: ${text}` : text}`));
    }
    process.exit(statusOf(error) ?? startExitStatus);
  };
  process.on("uncaughtException", tell);
  process.on("unhandledRejection", tell);
  return tell;
}

/** The exit status of a check of a directory or a backup. */
export function statusOfFindings(findings: readonly { readonly severity: Severity }[]): number {
  const found = (severity: Severity): boolean => findings.some((finding) => finding.severity === severity);
  if (found("damage")) return damagedExitStatus;
  if (found("foreign")) return foreignExitStatus;
  return found("unchecked") ? startExitStatus : 0;
}

/** Null for what is no fault of the world's. */
function statusOf(error: unknown): number | null {
  if (error instanceof DiskError)
    return /^(ENOENT|EACCES|EPERM|EISDIR|ENOTDIR)$/.test(error.code) ? startExitStatus : diskExitStatus;
  if (error instanceof StorageError) return isDamage(error) ? damagedExitStatus : foreignExitStatus;
  if (error instanceof RdbError) return error.code === "UNSUPPORTED" ? startExitStatus : damagedExitStatus;
  if (error instanceof ArchiveError) return archiveExitStatuses[error.code];
  if (error instanceof CommandFailure) return commandExitStatus;
  if (error instanceof StoreError || error instanceof ClusterError || error instanceof RejoinError)
    return startExitStatus;
  if (error instanceof RedisSourceError || error instanceof FollowError || error instanceof DownloadError)
    return startExitStatus;
  return null;
}
