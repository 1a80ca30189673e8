// Private temporary folders of subcommands, which may hold a copy of all data:
//
//   vlot-XXXXXX/
//     vlot-scratch.lock   locked (flock) as long as the process lives
//     files/              what the subcommand writes
//
// A killed process cannot remove its folder. Later processes recognize such a folder by a lock file that is not locked.

import { lstatSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../base/or-null.ts";
import { DiskError, type DiskLock } from "./disk.ts";
import { lockFile, lockFileShared } from "./system-calls.ts";

const prefix = "vlot-";
const namePattern = /^vlot-[A-Za-z0-9]{6}$/;
const lockName = "vlot-scratch.lock";
const filesName = "files";

export interface ScratchFolder {
  /** An empty directory. */
  readonly path: string;
  /** To be called once. */
  readonly remove: () => void;
}

/** Creates a folder in `parent`, after removing the abandoned ones there. Throws the system's errors. */
export function createScratchFolder(parent: string): ScratchFolder {
  removeAbandonedScratchFolders(parent);
  const folder = mkdtempSync(join(parent, prefix));
  // The lock file gets its name when it is locked. Where files cannot be locked, no other process ever removes the folder.
  const newLockPath = join(folder, `${lockName}.new`);
  const lock = orNull(() => lockFile(newLockPath), DiskError);
  if (lock !== null) renameSync(newLockPath, join(folder, lockName));
  const path = join(folder, filesName);
  mkdirSync(path, { mode: 0o700 });
  return { path, remove: () => remove(folder, lock) };
}

/** Removes this user's folders in `parent` whose processes have ended, and returns their paths. Skips any that it cannot remove. */
export function removeAbandonedScratchFolders(parent: string): readonly string[] {
  return (orNull(() => readdirSync(parent), Error) ?? [])
    .filter((name) => namePattern.test(name))
    .map((name) => join(parent, name))
    .filter((folder) => orNull(() => removeIfAbandoned(folder), Error) === true);
}

function removeIfAbandoned(folder: string): boolean {
  const facts = lstatSync(folder);
  if (!facts.isDirectory() || facts.uid !== process.geteuid?.()) return false;
  const lock = lockFileShared(join(folder, lockName));
  if (lock !== null) remove(folder, lock);
  return lock !== null;
}

/** The lock file is removed last, so that an interrupted removal is repeated. It is closed first, because NFS keeps an open file. */
function remove(folder: string, lock: DiskLock | null): void {
  lock?.release();
  rmSync(join(folder, filesName), { recursive: true, force: true });
  rmSync(folder, { recursive: true, force: true });
}
