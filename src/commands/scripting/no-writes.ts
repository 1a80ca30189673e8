// Whether a call runs a script or function that has declared `no-writes`. After READONLY a follower runs such a call as a read.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Invocation } from "../../engine/call-refusal.ts";
import { bodyOf } from "./evaluation.ts";
import { readScriptText } from "../../engine/scripts/first-line.ts";
import { functionNamed } from "./libraries.ts";

/** False for other commands, and for a script or function that `keyspace` does not have. */
export function callsNoWritesScript(
  { command, args: [, called = ""] }: Invocation,
  keyspace: Keyspace,
): boolean {
  if (command.script === "function")
    return functionNamed(keyspace, called, false)?.registered.flags.has("no-writes") === true;
  if (command.script === undefined) return false;
  const script = readScriptText(
    command.script === "text" ? called : (bodyOf(keyspace.definitions, called.toLowerCase()) ?? ""),
    keyspace.rules,
  );
  return typeof script !== "string" && script.flags?.has("no-writes") === true;
}
