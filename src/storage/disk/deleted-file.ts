// Files that somebody has deleted under a running node. The system lets the node go on writing to them, and tells nothing.

import { basename, dirname } from "node:path";
import { type Disk, DiskError } from "./disk.ts";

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

/** Those of `paths` that do not exist, in their order. Lists each directory once. Throws DiskError. */
export function missingOf(disk: Disk, paths: readonly string[]): string[] {
  const listed = new Map<string, ReadonlySet<string>>();
  const list = (directory: string): ReadonlySet<string> => new Set(disk.list(directory));
  return paths.filter((path) => !listed.getOrInsertComputed(dirname(path), list).has(basename(path)));
}
