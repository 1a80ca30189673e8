// The directory in which Redis has kept its append-only file in parts since 7, and what it says of them:
//
//   NAME.manifest        a line each: file NAME seq NUMBER type b, i or h        b base, i increment, h not needed any more
//   NAME.N.base.rdb      all data at some time, or the commands that make them
//   NAME.N.incr.aof      the commands since then

import { statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { byteStringOf } from "../../base/byte-strings.ts";
import { splitArguments } from "../../base/split-arguments.ts";
import { RdbError } from "../../values/rdb/rdb-error.ts";
import type { Disk } from "../../storage/disk/disk.ts";

const manifestEnd = ".manifest";
const partName = /\.\d+\.(base|incr)\.(rdb|aof)$/;
/** The names of the files and folders in a directory that could be given as the source instead. */
const sourceName = /^appendonlydir$|\.(rdb|aof|manifest)$/;

/** Whether the file is one part of several, by its name. */
export function isPartName(path: string): boolean {
  return partName.test(path);
}

/**
 * The parts of the append-only file whose directory or manifest `path` is, in the order in which they are to be read; null when `path`
 * is another file. Throws RdbError for a directory without one, or with several.
 */
export function appendOnlyParts(disk: Disk, path: string): string[] | null {
  if (path.endsWith(manifestEnd)) return partsIn(disk, path);
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return null;
  const names = disk.list(path);
  const manifests = names.filter((name) => name.endsWith(manifestEnd));
  if (manifests.length === 1) return partsIn(disk, join(path, manifests[0]!));
  const sources = names.filter((name) => sourceName.test(name) && !partName.test(name));
  const advice = sources.length === 0 ? "" : `. Name ${sources.map((name) => join(path, name)).join(" or ")}`;
  const finding =
    manifests.length === 0 ? "no append-only file in this directory" : "several append-only files";
  throw new RdbError("NOT_RDB", 0, `${finding}${advice}`, path);
}

function partsIn(disk: Disk, manifest: string): string[] {
  const parts: { readonly path: string; readonly type: string; readonly number: number }[] = [];
  const text = byteStringOf(disk.read(manifest) ?? new Uint8Array(0));
  for (const line of text.split("\n")) {
    if (/^\s*(#|$)/.test(line)) continue;
    const words = splitArguments(line) ?? [];
    const facts = new Map(
      words.flatMap((word, at) => (at % 2 === 0 ? [[word.toLowerCase(), words[at + 1] ?? ""]] : [])),
    );
    const name = Buffer.from(facts.get("file") ?? "", "latin1").toString();
    const type = facts.get("type") ?? "";
    const number = Number(facts.get("seq") ?? NaN);
    if (name === "" || name !== basename(name) || !/^[bih]$/.test(type) || !Number.isSafeInteger(number))
      throw new RdbError(
        "DAMAGED",
        text.indexOf(line),
        "expected a line such as: file NAME seq 1 type i",
        manifest,
      );
    if (type !== "h") parts.push({ path: join(dirname(manifest), name), type, number });
  }
  if (parts.length === 0) throw new RdbError("NOT_RDB", 0, "this manifest names no files", manifest);
  return parts
    .toSorted((a, b) => (a.type === b.type ? a.number - b.number : a.type < b.type ? -1 : 1))
    .map(({ path }) => path);
}
