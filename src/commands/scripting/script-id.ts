// The id by which a script or function is remembered when it was stopped: the SHA-1 of a script, or a function's name with the SHA-1 of its
// library, so that a corrected library is not refused.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { sha1Hex } from "../../script/script-engine.ts";
import type { Invocation } from "../../engine/call-refusal.ts";
import { functionNamed } from "./libraries.ts";

/** The SHA-1 of recent scripts by their text, at most 2 MB. Many clients send the same few texts with every EVAL. */
const shasByText = new Map<string, string>();
const recentCountMax = 256;
const recentTextBytesMax = 8192;

/** The id of the script with this text. */
export function shaOfText(text: string): string {
  if (text.length > recentTextBytesMax) return sha1Hex(text);
  if (shasByText.size > recentCountMax) shasByText.clear();
  return shasByText.getOrInsertComputed(text, sha1Hex);
}

/** The id of a script, or of a function in the library `sha`. */
export function scriptId(sha: string, functionName?: string): string {
  return functionName === undefined ? sha : `${functionName}@${sha}`;
}

/** The id of what the call would run; null for a command that runs no script, and for a function that there is not. */
export function scriptIdOf(
  { command: { script }, args: [, called = ""] }: Invocation,
  keyspace: Keyspace,
): string | null {
  if (script === "sha") return called.toLowerCase();
  if (script === "text") return shaOfText(called);
  const found = script === "function" ? functionNamed(keyspace, called, false) : undefined;
  return found === undefined ? null : scriptId(found.library.sha, found.registered.name);
}
