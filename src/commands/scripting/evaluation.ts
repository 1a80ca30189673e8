// EVAL and EVALSHA, with their forms that only read. EVAL keeps its script, so that EVALSHA finds it afterwards: on every node, and
// after a change of leader. Scripts that only came by EVAL are forgotten, oldest first, when there are many: programs that write their
// arguments into the script would fill the memory of all nodes otherwise.

import { asString, byteAt, type ByteString, equalsString } from "../../base/byte-range.ts";
import type { Arguments } from "../../base/argument-views.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, type DataCommand, type Declaration, onBytes } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { compiledFactor, compiledScript, knownScript, type Script } from "../../engine/scripts/programs.ts";
import { keyCountOf, runScript, refuseProgram } from "./run.ts";
import { commandFamily } from "../family.ts";
import { shaOfText } from "./script-id.ts";

/** Goes before the text of a script that came by EVAL; no script can begin with it. */
const passingMark = "\0";
/** Beyond so many scripts, one that came by EVAL goes for each that comes. */
const scriptCountMax = 1000;
const shaLength = 40;
const recentShas = new Array<string>(64).fill("");

/** The command that runs Lua and may write, and its form `_RO`, which may not. */
export function callCommands(
  {
    name,
    summary,
    since,
    ...shared
  }: Pick<Declaration<DataCommand>, "complexity" | "name" | "script" | "since" | "summary" | "syntax">,
  readOnlySummary: string,
  run: (context: DataContext, args: Arguments, isReadOnly: boolean) => void,
): readonly Command[] {
  const flags = ["noscript", "stale", "skip_monitor", "no_mandatory_keys"] as const;
  const notesOf = (verb: string): { notes?: string } =>
    shared.script === "sha" ? {} : { notes: `The code may ${verb} any key that the call declares.` };
  const complexity = "That of the script's code and commands, up to the work limit of a script";
  return commandFamily({ group: "scripting", complexity, runsOthers: true, ...shared }, [
    {
      name,
      summary,
      since,
      flags,
      effects: "none",
      keys: [{ flags: "RW access update", ...notesOf("read and change") }],
      mayReplicate: true,
      ...onBytes((context, args) => run(context, args, false)),
    },
    {
      name: `${name}_ro`,
      summary: readOnlySummary,
      since: "7.0.0",
      flags: ["readonly", ...flags],
      keys: [{ flags: "RO access", ...notesOf("read") }],
      ...onBytes((context, args) => run(context, args, true)),
    },
  ]);
}

function runBody(context: DataContext, args: Arguments, isReadOnly: boolean): void {
  const { reply, keyspace } = context;
  const keyCount = keyCountOf(args, errors.notAnInteger);
  if (typeof keyCount === "string") return reply.error(keyCount);
  const body = asString(args[1]!);
  const sha = shaOfText(body);
  const isNew = keyspace.definitions.get("script", sha) === undefined;
  if (isNew) context.budget.require(body.length * compiledFactor);
  const script = compiledScript(sha, body, keyspace.level, !context.caller.mayRunLong);
  if (typeof script === "string") return refuseProgram(context, script);
  // On a full cluster it runs without being kept, because it may delete keys.
  if (isNew && !isReadOnly && context.isLogged && context.allowance.mayGrow(body.length)) {
    // As in Redis, it stays whatever becomes of the call, because clients send EVALSHA behind their first EVAL.
    keepPassing(keyspace.definitions, sha, body);
    context.room.excludeGrowth();
  }
  runScript(context, script, { args, keyCount, isReadOnly });
}

function runKnown(context: DataContext, args: Arguments, isReadOnly: boolean): void {
  const { reply, keyspace } = context;
  const sha = args[1]!;
  if (sha.length !== shaLength) return reply.error(errors.noScript);
  const keyCount = keyCountOf(args, errors.notAnInteger);
  if (typeof keyCount === "string") return reply.error(keyCount);
  const script = definedScript(keyspace, stringOfSha(sha));
  if (typeof script === "string") reply.error(script);
  else runScript(context, script, { args, keyCount, isReadOnly });
}

/** The string of a recent call is used again, because it keeps its hash for the lookups. */
function stringOfSha(sha: ByteString): string {
  const place = (byteAt(sha, 0) + 5 * byteAt(sha, 1)) % recentShas.length;
  return equalsString(sha, recentShas[place]!) ? recentShas[place]! : (recentShas[place] = asString(sha));
}

/** The script that is defined under `sha`, in either case, or an error text. */
function definedScript({ definitions, level }: Keyspace, sha: string): Script | string {
  const isDefined = definitions.get("script", sha) !== undefined;
  const known = isDefined ? knownScript(sha, level) : undefined;
  if (known !== undefined) return known;
  const name = isDefined ? sha : sha.toLowerCase();
  const body = bodyOf(definitions, name);
  return body === undefined ? errors.noScript : compiledScript(name, body, level);
}

/** The text of the script `sha`; undefined if there is none. */
export function bodyOf(definitions: Definitions, sha: string): string | undefined {
  const text = definitions.get("script", sha);
  return text?.startsWith(passingMark) === true ? text.slice(1) : text;
}

/** The call that does the same as the EVALSHA `args` where its script is not known; null when it is not known here either. */
export function callWithBody(
  definitions: Definitions,
  [name = "", sha = "", ...rest]: readonly string[],
): readonly string[] | null {
  const called = name.toLowerCase();
  if (called !== "evalsha" && called !== "evalsha_ro") return null;
  const body = bodyOf(definitions, sha.toLowerCase());
  return body === undefined ? null : [called.replace("sha", ""), body, ...rest];
}

function keepPassing(definitions: Definitions, sha: string, body: string): void {
  definitions.set("script", sha, passingMark + body);
  if (definitions.count("script") <= scriptCountMax) return;
  for (const [name, text] of definitions.entries("script")) {
    if (!text.startsWith(passingMark)) continue;
    if (name !== sha) definitions.delete("script", name);
    return;
  }
}

export const evaluationCommands: readonly Command[] = [
  ...callCommands(
    {
      name: "eval",
      summary: "Runs a Lua script where the data are.",
      since: "2.6.0",
      syntax: "script numkeys:int [key...] [arg...]",
      script: "text",
    },
    "Runs a Lua script that changes nothing.",
    runBody,
  ),
  ...callCommands(
    {
      name: "evalsha",
      summary: "Runs a Lua script by its SHA-1.",
      since: "2.6.0",
      syntax: "sha1 numkeys:int [key...] [arg...]",
      script: "sha",
    },
    "Runs a Lua script that changes nothing by its SHA-1.",
    runKnown,
  ),
];
