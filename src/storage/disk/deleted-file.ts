// Files that somebody has deleted under a running node. The system lets the node go on writing to them, and tells nothing.

import { basename, dirname, resolve } from "node:path";
import { type Disk, DiskError, failureOf } from "./disk.ts";

/** A file without which no restart would find what the node writes from now on. */
export class DeletedFileError extends DiskError {
  constructor(path: string) {
    super("find", path, "ESTALE");
    this.message =
      `${path} has been deleted, moved or replaced while this node was running, so a restart would not find new writes. If the data ` +
      "directory was moved, move it back and start the node. Otherwise start it with an empty directory and --join, and it " +
      "takes its own place; for a single node, restore a backup (vlot restore).";
  }
}

/**
 * The deletion that explains why a running node has failed with `error`; null if there is none. `requiredPaths` exist as long as the
 * node runs. They may outlast other files, because `rm -r` deletes one file after the other.
 */
export function deletionBehind(
  error: unknown,
  { disk, directory }: { readonly disk: Disk; readonly directory: string },
  requiredPaths: readonly string[],
): DeletedFileError | null {
  if (error instanceof DeletedFileError) return error;
  const isGone = error instanceof DiskError && ["ENOENT", "ENOTDIR", "ESTALE"].includes(error.code);
  if (isGone && `${resolve(error.path)}/`.startsWith(`${resolve(directory)}/`))
    return new DeletedFileError(error.path);
  let path: string | undefined;
  failureOf(() => ([path] = missingOf(disk, requiredPaths)));
  return path === undefined ? null : new DeletedFileError(path);
}

/** Those of `paths` that do not exist, in their order. Lists each directory once. Throws DiskError. */
export function missingOf(disk: Disk, paths: readonly string[]): string[] {
  const listed = new Map<string, ReadonlySet<string>>();
  const list = (directory: string): ReadonlySet<string> => new Set(disk.list(directory));
  return paths.filter((path) => !listed.getOrInsertComputed(dirname(path), list).has(basename(path)));
}
