// FCALL and FCALL_RO: running a function of a library.

import { asString } from "../../base/byte-range.ts";
import type { Arguments } from "../../base/argument-views.ts";
import { errors } from "../../resp/errors.ts";
import type { Command } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { callCommands } from "./evaluation.ts";
import { functionNamed } from "./libraries.ts";
import { programOf } from "../../engine/scripts/programs.ts";
import { keyCountOf, runScript } from "./run.ts";

export const functionCallCommands: readonly Command[] = callCommands(
  {
    name: "fcall",
    summary: "Runs a function of a library.",
    since: "7.0.0",
    complexity: "That of the function's code and commands, up to the work limit of a script",
    syntax: "function numkeys:int [key...] [arg...]",
    script: "function",
  },
  "Runs a function of a library that changes nothing.",
  runFunction,
);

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
