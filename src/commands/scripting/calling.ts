// FCALL and FCALL_RO: running a function of a library.

import { asString } from "../../base/byte-range.ts";
import type { Arguments } from "../../base/argument-views.ts";
import { errors } from "../../resp/errors.ts";
import {
  type Command,
  dataCommand,
  type DataCommand,
  type Declaration,
  onBytes,
} from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { callFacts, callKeys } from "./evaluation.ts";
import { functionNamed } from "./libraries.ts";
import { programOf } from "../../engine/scripts/programs.ts";
import { keyCountOf, runScript } from "./run.ts";

const facts = {
  ...callFacts,
  since: "7.0.0",
  script: "function",
  complexity: "That of the function's code and commands, up to the work limit of a script",
  syntax: "function numkeys:int [key...] [arg...]",
} as const satisfies Partial<Declaration<DataCommand>>;

const call = dataCommand({
  ...facts,
  name: "fcall",
  summary: "Runs a function of a library.",
  effects: "none",
  keys: callKeys("RW"),
  mayReplicate: true,
  ...onBytes((context, args) => runFunction(context, args, false)),
});

const callReadOnly = dataCommand({
  ...facts,
  name: "fcall_ro",
  summary: "Runs a function of a library that changes nothing.",
  flags: ["readonly", ...callFacts.flags],
  keys: callKeys("RO"),
  ...onBytes((context, args) => runFunction(context, args, true)),
});

function runFunction(context: DataContext, args: Arguments, isReadOnly: boolean): void {
  const { reply, keyspace, caller } = context;
  const found = functionNamed(keyspace, asString(args[1]!), !caller.mayRunLong);
  if (found === undefined) return reply.error(errors.functionNotFound);
  const keyCount = keyCountOf(args, errors.functionKeyCount);
  if (typeof keyCount === "string") return reply.error(keyCount);
  const { library, registered } = found;
  const runnable = {
    sha: library.sha,
    program: programOf(library),
    flags: registered.flags,
    functionName: registered.name,
  };
  runScript(context, runnable, { args, keyCount, isReadOnly });
}

export const functionCallCommands: readonly Command[] = [call, callReadOnly];
