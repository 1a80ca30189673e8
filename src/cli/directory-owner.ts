// What root writes into a data directory has to belong to the user who runs the node.

import { lchownSync, lstatSync, readdirSync, type Stats, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { orNull } from "../base/or-null.ts";
import { lockName, nodeName, succeededId, unfinishedName } from "../storage/data-directory.ts";
import { reserveName } from "../storage/disk/disk-reserve.ts";
import { setAsideAmong } from "../storage/set-aside.ts";
import { shardNumbersAmong, stagedName, stagingName } from "../storage/shard-folders.ts";
import type { Destination } from "./founding-arguments.ts";

/**
 * To be called before anything is written. Returns the function that gives vlot's files to the directory's owner. A directory that does not
 * exist yet gets the owner of the installed configuration, or that of the machine's directory if it is a shard's folder.
 */
export function ownerKeeper({ path, installation }: Destination): () => void {
  const model =
    installation?.configPath ?? (shardNumbersAmong([basename(path)]).length > 0 ? dirname(path) : path);
  const existing = orNull(() => statSync(path), Error);
  const owner = existing ?? orNull(() => statSync(model), Error);
  return () => {
    if (process.geteuid?.() !== 0 || owner === null || owner.uid === 0) return;
    // The caller warns of files that still belong to root.
    orNull(() => {
      if (existing === null) give(path, owner);
      else for (const name of readdirSync(path).filter(isWrittenByVlot)) give(join(path, name), owner);
    }, Error);
  };
}

/** The directory may hold other files too, such as lost+found. */
function isWrittenByVlot(name: string): boolean {
  return (
    [lockName, nodeName, unfinishedName, reserveName, stagingName, stagedName].includes(name) ||
    succeededId(name) !== null ||
    shardNumbersAmong([name]).length + setAsideAmong([name]).length > 0
  );
}

/** Leaves out links, which may lead to any file of root. */
function give(path: string, owner: Stats): void {
  const stats = lstatSync(path);
  if (stats.isDirectory()) for (const name of readdirSync(path)) give(join(path, name), owner);
  if (stats.uid === 0 && (stats.isDirectory() || (stats.isFile() && stats.nlink === 1)))
    lchownSync(path, owner.uid, owner.gid);
}
