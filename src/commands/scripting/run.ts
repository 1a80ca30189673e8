// Running a script or a function for a client: whether it may run at all, and what the client is told when it does not come to its
// end. After an error of its own, what it had changed stays changed, as in Redis. When a limit stops it, it is rolled back.

import type { Arguments } from "../../base/argument-views.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { configuredLimits, type ScriptLimits, tightLimits, wideLimits } from "../../script/limits.ts";
import { type Program, type ScriptArguments, tooCostlyToCompile } from "../../script/script-engine.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { Level19Room } from "../../engine/limits/level-19-room.ts";
import { shortageOf } from "../../engine/limits/memory-guard.ts";
import { defaultLimits } from "../../keyspace/limits.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { noReply } from "../../resp/no-reply.ts";
import { scriptErrorFor, scriptErrors } from "../../resp/script-errors.ts";
import type { DataContext } from "../../engine/context.ts";
import { needsAttempt, type Obstacle, refuseForObstacle } from "../../engine/slots/attempts.ts";
import { CommandHost } from "./command-host.ts";
import { engines } from "../../engine/scripts/programs.ts";
import { KeySampler } from "./key-sampler.ts";
import { runBelowLevel20 } from "./level-19-run.ts";
import { scriptId } from "./script-id.ts";
import { declaredKeysOf, firstKeyAt, keyCountAt } from "./script-keys.ts";
import type { ScriptFlag } from "../../engine/scripts/first-line.ts";

/** For so long a script that has run into its step limit is refused. Part of feature level 9. */
export const refusedAfterStopMs = 60_000;

const host = new CommandHost();

/** Of a script; `flags` is null for one without a first line, which may do everything. */
export interface Runnable {
  /** Of the script, or of the function's library. */
  readonly sha: string;
  readonly program: Program;
  readonly flags: ReadonlySet<ScriptFlag> | null;
  /** For a library. */
  readonly functionName?: string;
}

/** How many of the arguments are keys, or an error text; `notANumber` is the one for what is none. */
export function keyCountOf(args: Arguments, notANumber: string): number | string {
  const count = parseInteger(args[keyCountAt] ?? "");
  if (count === null) return notANumber;
  if (count > args.length - firstKeyAt) return errors.keyCountTooHigh;
  return count < 0 ? errors.keyCountNegative : Number(count);
}

/** Replies with the error of compiling a script or a library. If a limit has caused it, that stops a transaction. */
export function refuseProgram({ attempts, reply }: DataContext, error: string): void {
  if (error.endsWith(tooCostlyToCompile)) attempts.refuseCall(error);
  else reply.error(error);
}

/** The command that runs a script. With `isReadOnly` that may change nothing. */
interface ScriptCall {
  readonly args: Arguments;
  readonly keyCount: number;
  readonly isReadOnly: boolean;
}

/** Runs `runnable` with the keys and arguments of the command. */
export function runScript(context: DataContext, runnable: Runnable, call: ScriptCall): void {
  const { allowance, attempts } = context;
  const isForKeys = needsAttempt(context);
  const run = (): void => runOnce(context, runnable, call);
  let obstacle: Obstacle | null = null;
  if (allowance instanceof Level19Room) obstacle = runBelowLevel20(context, allowance, runnable.program, run);
  else if (isForKeys || (context.mayWait && attempts.needsLimits))
    obstacle = attempts.runCommand(run, isForKeys);
  else run();
  if (obstacle !== null) refuseForObstacle(context, obstacle, declaredKeysOf(call.args));
}

function runOnce(context: DataContext, runnable: Runnable, call: ScriptCall): void {
  const { attempts, caller, reply } = context;
  const { program, flags, functionName } = runnable;
  if (flags !== null && !flags.has("no-writes")) {
    if (call.isReadOnly) return reply.error(errors.scriptMayWrite);
    if (caller.noMemory && !flags.has("allow-oom")) return reply.error(shortageOf(context));
  }
  if (wasStopped(context, runnable)) return attempts.refuseCall(scriptErrors.refusedAfterStop);
  host.begin(
    context,
    {
      isReadOnly: call.isReadOnly || flags?.has("no-writes") === true,
      allowsOom: flags?.has("allow-oom") === true,
    },
    call.args,
    KeySampler.of(context, program, call.args),
  );
  const args: ScriptArguments = {
    args: call.args,
    firstKey: firstKeyAt,
    keyCount: call.keyCount,
    functionName: functionName ?? null,
    limits: limitsFor(context),
  };
  const outcome = engines[program.variant].run(program, args, host, reply === noReply ? null : reply);
  host.end();
  const trial = context.part?.trial;
  if (trial !== undefined) {
    trial.stepsLeft -= engines[program.variant].stepsTaken;
    if (outcome === "stopped") attempts.stop(stoppedError(context, args.limits));
  }
  if (host.unexecutedError !== null) return reply.error(host.unexecutedError);
  // Within another command, the reply counts only if the attempt is kept.
  if (attempts.isStopped)
    return context.mayWait ? undefined : reply.error(crossShardErrors.scriptNeedsShards);
  // A script may catch that error, to find out what the server has.
  if (host.hasRefusedCommand && engines[program.variant].lastError.startsWith(errors.scriptCommandRefused))
    attempts.stopAtLimit(errors.scriptCommandRefused);
  if (outcome === "overflowed") attempts.refuseCall(errors.scriptOverflowed);
  if (outcome === "nested-too-deeply") attempts.refuseCall(scriptErrors.nestedTooDeeply);
  if (outcome === "lacked-memory")
    attempts.refuseCall(scriptErrorFor.lackedMemory(engines[program.variant].heapBytesMax));
  if (outcome !== "stopped") return;
  const note = noteStop.bind(null, context, scriptId(runnable.sha, functionName));
  // The note outlasts the rollback, unless the script may have gone astray on guessed values.
  if (attempts.isLimited && context.part?.isGuessing?.() !== true) note();
  else context.keyspace.whenFinal(note);
  attempts.refuseCall(stoppedError(context, args.limits));
}

function wasStopped(
  { isLogged, keyspace, nowMs, stoppedScripts }: DataContext,
  { sha, functionName }: Runnable,
): boolean {
  if (!isLogged) return stoppedScripts.has(scriptId(sha, functionName));
  const { refusedScripts } = keyspace;
  return refusedScripts.size > 0 && (refusedScripts.get(scriptId(sha, functionName)) ?? 0) > nowMs;
}

/** Calls that are in the log behind this one were admitted before the leader knew: every replica has to refuse them. */
function noteStop({ isLogged, keyspace, nowMs, stoppedScripts }: DataContext, id: string): void {
  stoppedScripts.add(id);
  if (!isLogged || !keyspace.rules.limitsWork) return;
  const { refusedScripts } = keyspace;
  for (const [other, untilMs] of refusedScripts) if (untilMs <= nowMs) refusedScripts.delete(other);
  refusedScripts.set(id, nowMs + refusedAfterStopMs);
}

function limitsFor({ caller, keyspace, part, room }: DataContext): ScriptLimits {
  if (room.isTried) return configuredLimits(Math.max(keyspace.limits.scriptSteps, defaultLimits.scriptSteps));
  if (part?.trial !== undefined) {
    const limits = configuredLimits(keyspace.limits.scriptSteps);
    return { ...limits, stepsMax: Math.min(limits.stepsMax, Math.max(0, part.trial.stepsLeft)) };
  }
  if (!caller.mayRunLong) return tightLimits;
  return keyspace.rules.limitsWork ? configuredLimits(keyspace.limits.scriptSteps) : wideLimits;
}

function stoppedError({ keyspace }: DataContext, limits: ScriptLimits): string {
  if (limits === tightLimits || limits === wideLimits) return errorFor.scriptStopped(limits);
  const textOf = keyspace.rules.undoesOperations ? scriptErrorFor.stopped : scriptErrorFor.stoppedHalfWay;
  return textOf(limits.stepsMax, limits.idleStepsMax);
}
