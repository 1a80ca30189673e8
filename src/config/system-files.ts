// The real file system behind reading and rewriting configuration files.

import {
  closeSync,
  fchmodSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { dirname } from "node:path";
import { utf8Of } from "../base/byte-strings.ts";
import { matchesGlob } from "../base/glob.ts";
import { platform } from "../platform/platform.ts";
import type { ConfigurationFiles } from "./configuration-file.ts";

const newFileMode = 0o644;

export const standardInput = "/dev/stdin";

export const systemFiles: ConfigurationFiles = {
  read: (path, bytesMax) =>
    bytesMax === undefined ? readFileSync(path, "latin1") : readStart(path, bytesMax),
  matching: matchingFiles,
};

function readStart(path: string, bytesMax: number): string {
  // Standard input cannot be opened by its path if it is a socket, or a pipe of another user.
  const fd = path === standardInput ? 0 : openSync(path, "r");
  try {
    const bytes = Buffer.alloc(bytesMax);
    let filled = 0;
    while (filled < bytesMax) {
      const count = readSync(fd, bytes, filled, bytesMax - filled, null);
      if (count === 0) break;
      filled += count;
    }
    return bytes.toString("latin1", 0, filled);
  } finally {
    if (fd !== 0) closeSync(fd);
  }
}

/**
 * As the C library's glob finds them for Redis: a star stays within a folder and matches no dot at the beginning; braces and
 * two stars mean nothing more. In the order of their bytes.
 */
function matchingFiles(pattern: string): string[] {
  let found = [pattern.startsWith("/") ? "/" : ""];
  for (const part of pattern.split("/").filter((text) => text !== "")) {
    found = found.flatMap((folder) => namesIn(folder, part).map((name) => `${folder}${name}/`));
  }
  return found
    .map((path) => path.slice(0, -1))
    .filter(isFile)
    .sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
}

function namesIn(folder: string, part: string): readonly string[] {
  if (!/[*?[]/.test(part)) return [part];
  const glob = utf8Of(part.replaceAll("[!", "[^"));
  return namesOf(folder === "" ? "." : folder).filter(
    (name) => name.startsWith(".") === part.startsWith(".") && matchesGlob(glob, utf8Of(name)),
  );
}

function isFile(path: string): boolean {
  return orElse(false, () => !statSync(path).isDirectory());
}

/** None when there is no such folder, or it is closed to us. */
function namesOf(folder: string): readonly string[] {
  return orElse([], () => readdirSync(folder));
}

/** What `look` finds, or `nothing` when the system refuses. */
function orElse<Found>(nothing: Found, look: () => Found): Found {
  try {
    return look();
  } catch (error) {
    if (error instanceof Error && "code" in error) return nothing;
    throw error;
  }
}

/**
 * Replaces a file so that a crash leaves the old one or the new one. It keeps its mode, but with `hasSecret` only its owner has access.
 * Throws what the system says.
 */
export function replaceFile(path: string, text: string, hasSecret = false): void {
  const temporary = `${path}.${process.pid}.tmp`;
  const mode = (statSync(path, { throwIfNoEntry: false })?.mode ?? newFileMode) & (hasSecret ? 0o700 : 0o777);
  try {
    const file = openSync(temporary, "w", mode);
    try {
      const bytes = Buffer.from(text, "latin1");
      for (let at = 0; at < bytes.length;) at += writeSync(file, bytes, at);
      fchmodSync(file, mode);
      platform.syncAll(file);
    } finally {
      closeSync(file);
    }
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
  const directory = openSync(dirname(path), "r");
  try {
    platform.syncAll(directory);
  } finally {
    closeSync(directory);
  }
}
