// The first line of a script or library, which may say in what it is written and what it needs:
//
//     #!lua flags=no-writes,allow-stale          a script; the line may be left out
//     #!lua name=mylib                           a library of functions

import type { LevelRules } from "../../base/level-rules.ts";
import { splitArguments } from "../../base/split-arguments.ts";
import { errorFor, errors } from "../../resp/errors.ts";

const mark = "#!";
/** Lets Upstash run a script beside others. It has no effect here, but @upstash/ratelimit cannot leave it out. */
const keyLockingFlag = "allow-key-locking";

/** A script without its first line; `flags` is null for one that has none, which may do everything. */
export interface ScriptText {
  readonly text: string;
  readonly flags: ReadonlySet<ScriptFlag> | null;
  /** It has the flag that only the rule `ignoresKeyLockingFlag` permits. */
  readonly hasKeyLockingFlag: boolean;
}

/**
 * Reads the first line of a script; gives an error text if it makes no sense. With `isOlder`, for entries from below feature level 5, only
 * spaces divide its words, and quotes are part of them.
 */
export function readScriptText(body: string, rules: LevelRules, isOlder = false): ScriptText | string {
  if (!body.startsWith(mark)) return { text: body, flags: null, hasKeyLockingFlag: false };
  const end = body.indexOf("\n");
  if (end < 0) return errors.scriptLineInvalid;
  const words = wordsOf(body.slice(0, end), isOlder);
  if (words === null) return errors.scriptEngineInvalid;
  const [engine = "", ...options] = words;
  if (engine !== `${mark}lua`) return errorFor.scriptEngineUnknown(engine);
  const flags = new Set<ScriptFlag>();
  let hasKeyLockingFlag = false;
  for (const option of options) {
    if (!option.startsWith("flags=")) return errorFor.scriptOptionUnknown(option);
    const names = option.slice("flags=".length);
    if (names === "" && !isOlder) continue;
    for (const name of names.split(",")) {
      const flag = scriptFlagOf(name);
      if (flag !== null) flags.add(flag);
      else if (name === keyLockingFlag && rules.ignoresKeyLockingFlag) hasKeyLockingFlag = true;
      else return errorFor.scriptFlagUnknown(name);
    }
  }
  // The line's end stays, so that Lua counts lines as the author does.
  return { text: body.slice(end), flags, hasKeyLockingFlag };
}

export interface LibraryText {
  readonly text: string;
  readonly name: string;
}

/** Reads the first line of a library; gives an error text if it does not name one. `isOlder` as for `readScriptText`. */
export function readLibraryText(source: string, isOlder = false): LibraryText | string {
  if (!source.startsWith(mark)) return errors.libraryLineMissing;
  const end = source.indexOf("\n");
  const words = end < 0 ? null : wordsOf(source.slice(0, end), isOlder);
  if (words === null) return errors.libraryLineInvalid;
  const [engine = "", ...options] = words;
  let name: string | null = null;
  for (const option of options) {
    if (!option.toLowerCase().startsWith("name=")) return errorFor.libraryOptionUnknown(option);
    if (name !== null) return errors.libraryNameTwice;
    name = option.slice("name=".length);
  }
  if (name === null) return errors.libraryNameMissing;
  if (!isName(name)) return errors.libraryNameInvalid;
  if (engine.slice(mark.length).toLowerCase() !== "lua") {
    return errorFor.libraryEngineUnknown(engine.slice(mark.length));
  }
  return { text: source.slice(end), name };
}

/** Whether a library or function may be named so. */
export function isName(text: string): boolean {
  return /^[A-Za-z0-9_]+$/.test(text);
}

/** Null when quotes do not close. */
function wordsOf(line: string, isOlder: boolean): string[] | null {
  return isOlder ? line.split(" ").filter((word) => word !== "") : splitArguments(line);
}

/** In the order in which FUNCTION LIST names them. */
export const scriptFlags = [
  "no-writes",
  "allow-oom",
  "allow-stale",
  "no-cluster",
  "allow-cross-slot-keys",
] as const;
export type ScriptFlag = (typeof scriptFlags)[number];

/** The flag of this name, or null. */
export function scriptFlagOf(name: string): ScriptFlag | null {
  return scriptFlags.find((flag) => flag === name) ?? null;
}
