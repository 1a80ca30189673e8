// The pages of files that this process has in memory: of the executable, libraries and the log. Startup touches 50 MB of them, to initialize
// the engine and compile the program; an idle node needs a third of that. They count as resident memory until the kernel reclaims them. A
// small node releases them; a large one locks those of its program.

import { ptr } from "bun:ffi";
import { readFileSync } from "node:fs";
import { lazily } from "../../base/lazily.ts";
import { systemFunctions } from "../system-library.ts";
import { type Mapping, releasePages } from "./release-pages.ts";

const readable = 1;
/** Linux' MAP_PRIVATE, MAP_FIXED and MAP_ANONYMOUS. */
const zerosInPlace = 0x2 | 0x10 | 0x20;

const openLibrary = lazily(() =>
  systemFunctions({ mmap: { args: ["u64", "u64", "i32", "i32", "i32", "i64"], returns: "i64" } }),
);

/** Linux' MLOCK_ONFAULT: only pages that are used. */
const whenUsed = 1;

const openLocking = lazily(() =>
  systemFunctions({
    mlock2: { args: ["u64", "u64", "i32"], returns: "i32" },
    munlockall: { args: [], returns: "i32" },
  }),
);

let isProgramKept = false;

/**
 * Replaces `view`, a whole mapping of a file, by anonymous zeros. The runtime unmaps a file only when the view is collected, and until then
 * the file may not be truncated. False if that fails.
 */
export function detachFromFile(view: Uint8Array): boolean {
  const library = openLibrary();
  if (typeof library === "string") return false;
  const start = ptr(view);
  return Number(library.mmap(start, view.length, readable, zerosInPlace, -1, 0)) === start;
}

/**
 * Releases all unmodified pages of mapped files. The system keeps their contents as long as it has memory to
 * spare: what is needed again is mapped again in 1 µs for 64 kB. Does nothing where /proc does not tell what is mapped.
 */
export function releaseMappedFiles(): void {
  const library = isProgramKept ? openLocking() : "";
  if (typeof library !== "string") library.munlockall();
  isProgramKept = false;
  for (const mapping of unchangedIn(ownMappings("smaps"))) releasePages(mapping);
}

/**
 * Locks the used pages of the executable and its libraries in memory, until `releaseMappedFiles`. Otherwise gigabytes of log and
 * snapshots evict them, and the event loop waits 40 ms or more for each piece of code that is read from a busy disk. Does nothing
 * beyond what the process may lock (`ulimit -l`).
 */
export function keepProgramInMemory(): void {
  if (isProgramKept) return;
  isProgramKept = true;
  const library = openLocking();
  if (typeof library === "string") return;
  for (const [, from = "", to = ""] of ownMappings("maps").matchAll(/^(\w+)-(\w+) r..p \S+ \S+ \d+ +\//gm)) {
    const start = Number.parseInt(from, 16);
    library.mlock2(start, Number.parseInt(to, 16) - start, whenUsed);
  }
}

/** "" where /proc does not tell. */
function ownMappings(file: "maps" | "smaps"): string {
  try {
    return readFileSync(`/proc/self/${file}`, "latin1");
  } catch {
    return "";
  }
}

/**
 * The mappings in the text of /proc/<pid>/smaps that can be released without loss: those whose pages equal the file's and cannot change, and
 * shared ones. Changes in a private mapping would be lost.
 */
export function unchangedIn(smaps: string): Mapping[] {
  const found: Mapping[] = [];
  const mapping = /^([0-9a-f]+)-([0-9a-f]+) (\S{4}) \S+ \S+ \d+ +\/.*\n(?:[A-Z].*\n)*?Anonymous: +(\d+) kB/gm;
  for (const [, from = "", to = "", access = "", changedKb] of smaps.matchAll(mapping)) {
    const start = Number.parseInt(from, 16);
    const isFixed = access.endsWith("s") || access[1] !== "w";
    if (isFixed && changedKb === "0") found.push({ start, sizeBytes: Number.parseInt(to, 16) - start });
  }
  return found;
}
