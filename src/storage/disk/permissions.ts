// Finds the file or directory whose owner or mode denies this process access, and says how to change that. The usual cause is a restore or a
// copy that was run as root.

import { accessSync, constants, readdirSync, readFileSync, type Stats, statSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { orNull } from "../../base/or-null.ts";
import { shellWord } from "../../base/quoting.ts";
import { codeOf } from "./disk.ts";

const { R_OK, W_OK, X_OK } = constants;

/** Why this process may not use, create or remove `path`; null if owners and modes allow it. `directory` is the data directory, if any. */
export function permissionProblem(path: string, directory: string | null): string | null {
  const whole = resolve(path);
  const denied = deniedOnPath(whole);
  if (denied === null) return null;
  const root = directory === null ? null : resolve(directory);
  return describe(denied, root !== null && isWithin(whole, root) ? root : null);
}

/** The same for `directory` itself and for everything in its folder `name`. One system call for each file. */
export function permissionProblemIn(directory: string, name: string, root = directory): string | null {
  const denied = isDenied(directory) ? directory : deniedBelow(join(directory, name));
  return denied === null ? null : describe(resolve(denied), resolve(root));
}

/** For a process of root: a warning if one of `names` in `directory` belongs to root, while that directory or its parent belongs to another user. */
export function rootOwnershipWarning(directory: string, names: readonly string[]): string | null {
  if (process.geteuid?.() !== 0 || !names.some((name) => statsOf(join(directory, name))?.uid === 0))
    return null;
  for (const path of [directory, dirname(directory)]) {
    const owner = statsOf(path);
    if (owner === null || owner.uid === 0) continue;
    return `files in ${directory} belong to root, but ${path} belongs to ${userText(owner.uid)}. Before you start the node as that user, run: ${chownCommand(owner, directory)}`;
  }
  return null;
}

/** The directory that cannot be entered, else `path`, else the directory in which its name cannot be changed. */
function deniedOnPath(path: string): string | null {
  let deepest = path;
  while (statsOf(deepest) === null && deepest !== dirname(deepest)) deepest = dirname(deepest);
  if (isDenied(deepest)) return deepest;
  return deepest === path && isDenied(dirname(path)) ? dirname(path) : null;
}

function deniedBelow(path: string): string | null {
  if (isDenied(path)) return path;
  for (const entry of orNull(() => readdirSync(path, { withFileTypes: true }), Error) ?? []) {
    const child = join(path, entry.name);
    const denied = entry.isDirectory() ? deniedBelow(child) : isDenied(child) ? child : null;
    if (denied !== null) return denied;
  }
  return null;
}

function isDenied(
  path: string,
  mode = R_OK | W_OK | (statsOf(path)?.isDirectory() === true ? X_OK : 0),
): boolean {
  try {
    accessSync(path, mode);
    return false;
  } catch (error) {
    return codeOf(error) === "EACCES";
  }
}

/** A recursive command is suggested only for the data directory, which by default is the working directory and may hold anything. */
function describe(denied: string, directory: string | null): string | null {
  const stats = statsOf(denied);
  if (stats === null) return null;
  const self = { uid: process.geteuid?.() ?? 0, gid: process.getegid?.() ?? 0 };
  const mode = (stats.mode & 0o7777).toString(8).padStart(3, "0");
  const finding = `${denied} belongs to ${userText(stats.uid)} with mode ${mode}, and this process runs as ${userText(self.uid)}`;
  if (directory === null || !isWithin(denied, directory)) {
    const isMissing = directory !== null && statsOf(directory) === null && !isDenied(denied, X_OK);
    return isMissing
      ? `${finding}. Create the directory as root: install -d -o ${self.uid} -g ${self.gid} -m 700 ${shellWord(directory)}`
      : `${finding}. Give this user access to it, or use another path`;
  }
  const condition = `${directory} holds only vlot's data`;
  if (stats.uid === self.uid)
    return `${finding}. If ${condition}, run: chmod -R u+rwX ${shellWord(directory)}`;
  const asOwner = stats.uid === 0 ? "If" : "Run vlot as the owner. Or, if";
  return `${finding}. ${asOwner} the node is to run as this user and ${condition}, run as root: ${chownCommand(self, directory)}`;
}

/** With numbers, which also hold outside of a container. The final slash makes chown follow a directory that is a symbolic link. */
function chownCommand({ uid, gid }: Pick<Stats, "uid" | "gid">, directory: string): string {
  return `chown -R ${uid}:${gid} ${shellWord(join(directory, sep))}`;
}

function userText(uid: number): string {
  const lines = orNull(() => readFileSync("/etc/passwd", "utf8"), Error)?.split("\n") ?? [];
  const name = lines.map((line) => line.split(":")).find((fields) => fields[2] === String(uid))?.[0];
  return name === undefined ? `uid ${uid}` : `${name} (uid ${uid})`;
}

function isWithin(path: string, directory: string): boolean {
  return join(path, sep).startsWith(join(directory, sep));
}

function statsOf(path: string): Stats | null {
  return orNull(() => statSync(path), Error);
}
