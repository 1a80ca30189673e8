// Looks for data near an empty directory. A node that is started one folder too high or too low finds no cluster, and would
// bootstrap an empty one beside the real data. So nearby directories are checked before a new node is created; nothing is changed.

import { basename, dirname, join, resolve } from "node:path";
import { orNull } from "../base/or-null.ts";
import { nodeName } from "./data-directory.ts";
import { type Disk, DiskError } from "./disk/disk.ts";
import { StorageError } from "./errors.ts";
import { identityPath } from "./notes/identity.ts";

/** So many files and folders are looked into, which takes some milliseconds. */
const examinedMax = 1000;
const namedMax = 3;

/**
 * Why no new node is to be made in `path`, a directory without one, unless that is meant so: it is a part of a data directory, or
 * holds some in its folders. Null when nothing speaks against it.
 */
export function nearbyData(disk: Disk, path: string): StorageError | null {
  const here = resolve(path);
  const around = directoryAround(disk, here);
  const below = around === null ? directoriesIn(disk, here) : [];
  if (around === null && below.length === 0) return null;
  const finding =
    around === null
      ? `${here} holds no data itself, but a subdirectory does: ${below.join(", ")}`
      : `${here} is inside the data directory ${around}`;
  const advice = `Start with --dir ${around ?? below[0]}, or set new-beside-data yes to start an empty node here`;
  return new StorageError("DATA_NEARBY", here, `${finding}. ${advice}`);
}

/** The enclosing data directory, if `here` is a node's folder (also an archived one) or its log or snapshots folder; otherwise null. */
function directoryAround(disk: Disk, here: string): string | null {
  if (hasIdentity(disk, here)) return dirname(here);
  const isPartOfNode = ["log", "snapshots"].includes(basename(here)) && hasIdentity(disk, dirname(here));
  return isPartOfNode ? dirname(dirname(here)) : null;
}

/** The first data directories right below `here`. */
function directoriesIn(disk: Disk, here: string): string[] {
  const found: string[] = [];
  for (const name of disk.list(here).slice(0, examinedMax)) {
    const path = join(here, name);
    if (hasIdentity(disk, `${path}/${nodeName}`)) found.push(path);
    if (found.length === namedMax) break;
  }
  return found;
}

function hasIdentity(disk: Disk, folder: string): boolean {
  // It may be a file instead of a folder, or not readable by this user.
  return orNull(() => disk.read(identityPath(folder)), DiskError) !== null;
}
