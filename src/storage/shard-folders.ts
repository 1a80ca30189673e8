// The data directory of a machine with `processes`:
//
//   shard-N/         the data directory of its N-th node (data-directory.ts). The first node may have the machine's directory itself.
//   shard-N.member   that node has been a member (host/member-marks.ts)
//   shards.new/      the nodes of a restored or recovered cluster, while they are written; never used
//   shards.ready/    the same, complete, while they are moved into place
//
// The rename of `shards.new` decides for all shards at once. While `shards.ready` exists, old and new nodes may be mixed, so none may start.

import { basename, join } from "node:path";
import { DataDirectory, type DataDirectoryOptions, nodeName } from "./data-directory.ts";
import { type Disk, failureOf } from "./disk/disk.ts";

export const stagingName: string = "shards.new";
export const stagedName: string = "shards.ready";

/** In those two folders, it stands for the machine's directory itself. */
const rootName = "root";

/** Why no node may start in a directory with `stagedName`. */
export const interruptedText: string =
  "vlot recover, restore or import was interrupted while it moved the new shards into place: run that command again";

/** The folder of a machine's node, counted from 1. */
export function shardFolder(root: string, number: number): string {
  return join(root, `shard-${number}`);
}

/** The numbers of the folders and marks among the names in a machine's directory, ascending. */
export function shardNumbersAmong(names: readonly string[]): readonly number[] {
  const numbers = names
    .flatMap((name) => /^shard-([1-9]\d{0,3})(?:\.member)?$/.exec(name)?.[1] ?? [])
    .map(Number);
  return [...new Set(numbers)].sort((one, other) => one - other);
}

/**
 * Gives each of `directories`, which are `root` or its folders, a new node, and keeps an old one as `recovered-<id>`. `create` makes the node for
 * each in an empty directory. After a crash, either nothing has changed, or `finishStagedShards` completes the change. Throws as DataDirectory.
 */
export function replaceShards(
  options: DataDirectoryOptions,
  directories: readonly DataDirectory[],
  create: (staged: DataDirectory, at: number) => void,
): void {
  const { disk, path: root } = options;
  const staging = join(root, stagingName);
  disk.remove(staging);
  try {
    for (const [at, { path }] of directories.entries()) {
      const staged = DataDirectory.open({ ...options, path: join(staging, stagedNameOf(root, path)) });
      create(staged, at);
      staged.close();
    }
  } catch (error) {
    // On a full disk, the old nodes need this space.
    failureOf(() => disk.remove(staging));
    throw error;
  }
  disk.syncDirectory(staging);
  disk.rename(staging, join(root, stagedName));
  moveIntoPlace(disk, root, directories);
}

/** Completes an interrupted `replaceShards`; false if there is none. Throws as DataDirectory. */
export function finishStagedShards(disk: Disk, root: string): boolean {
  if (!disk.list(root).includes(stagedName)) return false;
  const directories = disk
    .list(join(root, stagedName))
    .map((name) => DataDirectory.open({ disk, path: name === rootName ? root : join(root, name) }));
  moveIntoPlace(disk, root, directories);
  for (const directory of directories) directory.close();
  return true;
}

function moveIntoPlace(disk: Disk, root: string, directories: readonly DataDirectory[]): void {
  disk.syncDirectory(root);
  for (const directory of directories) {
    const staged = join(root, stagedName, stagedNameOf(root, directory.path));
    if (!disk.list(staged).includes(nodeName)) continue;
    directory.adopt(join(staged, nodeName));
    disk.syncDirectory(staged);
  }
  disk.remove(join(root, stagedName));
  disk.syncDirectory(root);
}

function stagedNameOf(root: string, path: string): string {
  return path === root ? rootName : basename(path);
}
