// What redis.call and its kin do: they run data commands in the place of the script's own, with the time, the chance and the caller
// of that. Of the commands about a connection or a node only those can be asked whose answer is the same on every replica.

import { type Arguments, argumentsOf, type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import { logLevels } from "../../base/logger.ts";
import { featureLevel } from "../../base/version.ts";
import { needsOtherShards } from "../../engine/slots/attempts.ts";
import { errorOfUnexecutedScript, type MissingKey } from "../../engine/slots/missing-keys.ts";
import type { Budget, ScriptHost } from "../../script/script-engine.ts";
import type { ValueWriter } from "../../script/value-writer.ts";
import { crossShardErrors, scriptNeedsKeyMark } from "../../resp/cross-shard-errors.ts";
import { Level19Room } from "../../engine/limits/level-19-room.ts";
import { shortageError, shortageOf } from "../../engine/limits/memory-guard.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { noReply } from "../../resp/no-reply.ts";
import type { Reply } from "../../resp/reply.ts";
import { asksForResend } from "../../resp/unavailability.ts";
import { denialFor } from "../../engine/permissions/permission.ts";
import type { User } from "../../engine/permissions/user.ts";
import { restrictedCaller } from "../../engine/permissions/users.ts";
import {
  type CommandFacts,
  type DataCommand,
  goesThroughLog,
  isForScripts,
  type LocalCommand,
} from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { FoundCommand } from "../../engine/table.ts";
import { WorkMeter } from "../../engine/limits/meter.ts";
import { permissionSteps } from "../costs/permissions.ts";
import { argumentSteps, plain, replySteps } from "../../engine/limits/work.ts";
import { effortOf, stepsPerMember, takesEffort } from "./effort.ts";
import type { KeySampler } from "./key-sampler.ts";
import { declaredKeysOf } from "./script-keys.ts";
import { innerRefusalForLostKey } from "../../engine/lost-keys.ts";

/** A command that costs less is run without a look at the budget: the script stops right after it. */
const checkedStepsMin = 10_000;
/** For the estimate of the garbage that a command leaves, by the work that it does on the data. */
const garbageBytesPerStep = 32 / stepsPerMember;
/** A script that runs on guessed values may take so many more steps, plus as many as it has taken before. Part of feature level 17. */
const guessedStepsMin = 2_000_000;
const noArguments: Arguments = [];

/** What a script may do beyond its own computing. */
export interface ScriptRights {
  /** Only commands that change nothing. */
  readonly isReadOnly: boolean;
  /** May write though memory is short. */
  readonly allowsOom: boolean;
}

/** Serves one script after the other; see `begin`. */
export class CommandHost implements ScriptHost {
  steps = 0;
  garbageBytes = 0;
  readonly #meter = new WorkMeter();
  /** Calls are charged by `DataCommand.work`, and not by effort.ts. */
  #chargesWork = false;
  #context: DataContext | null = null;
  #rights: ScriptRights = { isReadOnly: true, allowsOom: false };
  /** The user that calls, if there is something that it may not do. */
  #restricted: User | null = null;
  #dbIndex = 0;
  #hasWritten = false;
  /** In a round that may go on with guesses: the steps that were left at the first call. Null before that. */
  #firstStepsLeft: number | null = null;
  #isLimitedForGuess = false;
  /** The script's own command. */
  #args = noArguments;
  #sampler: KeySampler | null = null;
  /** The reply of a script that has reached a key which it cannot use here before it changed anything; else null. */
  unexecutedError: string | null = null;
  /** The script has called a command that only the scripts of Redis can call. */
  hasRefusedCommand = false;
  /** It has caught the error of a shortage that Redis may not have had, and so must not write afterwards. */
  #hasLackedMemory = false;
  /** For a read: what its process had left when the script began. */
  #readBytesMax = 0;
  /** Commands that every script has been found to be allowed to call, unless its caller or its flags forbid it. */
  readonly #allowed = new WeakSet<FoundCommand>();

  /** To be called before each run. */
  begin(context: DataContext, rights: ScriptRights, args: Arguments, sampler: KeySampler | null): void {
    this.#sampler = sampler;
    this.#args = args;
    this.unexecutedError = null;
    this.hasRefusedCommand = this.#hasLackedMemory = false;
    this.#context = context;
    this.#rights = rights;
    this.#chargesWork = context.keyspace.rules.limitsWork;
    this.#restricted = restrictedCaller(context);
    this.#dbIndex = context.dbIndex;
    this.#hasWritten = false;
    this.#firstStepsLeft = null;
    this.#isLimitedForGuess = false;
    if (!context.isLogged) this.#readBytesMax = context.budget.leftBytes;
  }

  /** To be called after each run, so that nothing is kept of it. */
  end(): void {
    if (this.#context?.isLogged === true) this.#context.allowance.scriptBytes = 0;
    this.#context = null;
    this.#args = noArguments;
    this.#sampler?.end();
    this.#sampler = null;
    this.#meter.end();
  }

  get isAbandoned(): boolean {
    return this.unexecutedError !== null || this.#context?.attempts.isStopped === true;
  }

  heapBytesMax(heapBytes: number): number {
    const { allowance, isLogged } = this.#context!;
    if (!isLogged) return this.#readBytesMax;
    allowance.scriptBytes = heapBytes;
    return heapBytes + allowance.leftBytes;
  }

  get isWhole(): boolean {
    return this.#context!.attempts.isLimited;
  }

  /** Within another command, that one counts the reply. */
  chargeReply(bytes: number): void {
    const { attempts, mayWait } = this.#context!;
    if (mayWait && attempts.isLimited) attempts.admitsReply(bytes);
  }

  call(args: GivenArguments, reply: ValueWriter, budget: Budget): void {
    this.steps = 0;
    this.garbageBytes = 0;
    const context = this.#context;
    if (context === null) return reply.error(errors.scriptCallOutside);
    if (this.isAbandoned) return reply.error(this.unexecutedError ?? crossShardErrors.scriptNeedsShards);
    if (argumentsOf(args).length === 0) return reply.error(errors.scriptCallEmpty);
    const found = context.commands.lookupAt(this.#commandLevel, args);
    if (this.#restricted !== null && found.kind === "command") {
      this.steps = this.#permissionSteps(this.#restricted, found, stringsOf(args));
      if (this.#exceeds(budget)) return;
    }
    const refusal =
      found.kind === "error" ? this.#lookupProblem(stringsOf(args)) : this.#refusal(found, args);
    if (refusal !== null) {
      context.innerCalls.refused(stringsOf(args), refusal);
      reply.error(refusal);
      if (this.isAbandoned) this.steps = budget.stepsLeft + 1;
      return this.#chargePlainly(args, reply);
    }
    if (found.kind === "error") return;
    const { command } = found;
    if (command.scope === "local") {
      if (!context.isLogged && context.part?.trial !== undefined) context.attempts.stop(needsOtherShards);
      const { errorCount } = reply;
      this.#answerHere(command, stringsOf(args), reply);
      // After SELECT, which Redis shows in the database that it has chosen.
      context.innerCalls.began(command, args, this.#dbIndex, true);
      context.innerCalls.ended(command, reply.errorCount === errorCount ? null : reply.lastError);
      return this.#chargePlainly(args, reply);
    }
    this.#sampler?.called(command, args);
    const lost = context.lostKeys.isOn
      ? innerRefusalForLostKey(context, { command, args, dbIndex: this.#dbIndex }, true)
      : null;
    if (lost !== null) reply.error(lost);
    else if (this.#chargesWork) this.#executeMetered(command, args, reply, budget);
    else {
      if (takesEffort(found)) {
        this.steps = effortOf(found, stringsOf(args), context.keyspace.db(this.#dbIndex)) * stepsPerMember;
        this.garbageBytes = this.steps * garbageBytesPerStep;
      }
      this.#execute(command, args, reply);
    }
    if (found.isWrite) this.#hasWritten = true;
    // The script cannot catch this.
    if (this.isAbandoned) this.steps = budget.stepsLeft + 1;
    else if (context.part?.isGuessing !== undefined) this.#limitGuess(context.part.isGuessing(), budget);
  }

  /** A guessed value may lead into a loop that the real one does not. The round is rolled back anyway, so it can end at any point. */
  #limitGuess(isGuessing: boolean, { stepsLeft }: Budget): void {
    this.#firstStepsLeft ??= stepsLeft;
    if (!isGuessing || this.#isLimitedForGuess) return;
    this.#isLimitedForGuess = true;
    const allowed = guessedStepsMin + this.#firstStepsLeft - stepsLeft;
    this.steps = Math.max(this.steps, stepsLeft - allowed);
  }

  /** Below feature level 16, only a script that is all of its command and has changed nothing can end as if it had not been executed. */
  #abandonAt(missing: MissingKey): void {
    const { caller, keyspace, mayWait, part } = this.#context!;
    if (this.#hasWritten || !(mayWait || part?.isOneCommand === true) || !keyspace.rules.restartsScripts)
      return;
    if (missing.reason !== "locked" && caller.seesOneServer !== true) return;
    this.unexecutedError = errorOfUnexecutedScript(keyspace, missing, declaredKeysOf(this.#args));
  }

  #executeMetered(command: DataCommand, args: GivenArguments, reply: ValueWriter, budget: Budget): void {
    const work = command.work!;
    const meter = this.#meter;
    meter.begin(this.#context!, this.#dbIndex, args, budget);
    const before = work.before === null ? 0 : work.before(meter);
    this.steps += argumentSteps(work, meter.views) + before;
    if (this.#exceeds(budget)) return;
    const { allowance, attempts } = this.#context!;
    const isUndone =
      allowance instanceof Level19Room && allowance.undoneSteps !== null && goesThroughLog(command);
    if (isUndone && allowance.endsUndo(this.steps, work, meter.collectionAt(1))) attempts.keep();
    this.#execute(command, args, reply);
    const after = meter.visitSteps() + (work.after === null ? 0 : work.after(meter, reply));
    this.steps += replySteps(work, reply) + after;
    this.garbageBytes = (work.perCall - plain.perCall + before + after) * garbageBytesPerStep;
  }

  #execute(command: DataCommand, args: GivenArguments, reply: ValueWriter): void {
    const context = this.#context!;
    if (command.group !== "pubsub" || context.keyspace.rules.countsSubscribers) {
      const missing = context.execute(command, args, this.#dbIndex, reply);
      return missing === null ? undefined : this.#abandonAt(missing);
    }
    // Below that level the count of receivers differs from node to node, and what the script does must not follow from it.
    context.execute(command, args, this.#dbIndex, noReply);
    reply.integer(0);
  }

  /** Whether the charge so far ends the script. */
  #exceeds(budget: Budget): boolean {
    return this.steps >= checkedStepsMin && this.steps > budget.stepsLeft;
  }

  /** For a call that has not reached the data. */
  #chargePlainly(args: GivenArguments, reply: ValueWriter): void {
    if (this.#chargesWork) this.steps += argumentSteps(plain, argumentsOf(args)) + replySteps(plain, reply);
  }

  #permissionSteps(user: User, found: FoundCommand, args: readonly string[]): number {
    return this.#chargesWork ? permissionSteps(user, found, args) : 0;
  }

  mayCall(args: readonly string[], budget: Budget): boolean | null {
    this.steps = this.#chargesWork ? argumentSteps(plain, args) : 0;
    const found = this.#context?.commands.lookupAt(this.#commandLevel, args);
    if (found?.kind !== "command") return null;
    if (this.#restricted === null) return true;
    this.steps += this.#permissionSteps(this.#restricted, found, args);
    return !this.#exceeds(budget) && denialFor(this.#restricted, found, args, this.#dbIndex) === null;
  }

  /** A node that has forwarded the script to this shard must not take its error for a request to send it again. */
  errorReply(error: string): string {
    const { keyspace } = this.#context!;
    const isForwardable = keyspace.rules.guardsScriptErrors && (keyspace.shard?.remoteShards.size ?? 0) > 0;
    const asksForKey =
      keyspace.rules.restartsScripts && keyspace.shard !== null && error.startsWith(scriptNeedsKeyMark);
    const asksForLocks = keyspace.rules.rollsBackScripts && error.startsWith(crossShardErrors.keysLocked);
    return asksForKey || (isForwardable && (asksForLocks || asksForResend(error)))
      ? crossShardErrors.reservedScriptError(error)
      : error;
  }

  log(level: number, text: string): void {
    this.#context?.log(logLevels[level] ?? "notice", text);
  }

  seed(): number {
    return this.#context?.random.below(0x1_0000_0000) ?? 0;
  }

  /** A script that runs on one node only may call all that this build has. */
  get #commandLevel(): number {
    return this.#context?.isLogged === true ? this.#context.keyspace.level : featureLevel;
  }

  #refusal(found: FoundCommand, args: GivenArguments): string | null {
    if (!this.#allowed.has(found) && this.#isNeverAllowed(found)) return this.#refuseCommand(found.command);
    const denial = this.#restricted === null ? null : denialFor(this.#restricted, found, args, this.#dbIndex);
    if (denial !== null) {
      this.#context?.denied({ context: "lua", denial, found, args: stringsOf(args) });
      return errorFor.scriptNotPermitted(denial.text);
    }
    if (this.#rights.isReadOnly && found.isWrite) return errors.scriptReadOnly;
    if (
      this.#context?.caller.noMemory === true &&
      !this.#rights.allowsOom &&
      !this.#hasWritten &&
      found.command.flags.includes("denyoom")
    ) {
      this.#hasLackedMemory = !this.#context.isAboveMaxmemory;
      return shortageOf(this.#context);
    }
    if (this.#hasLackedMemory && found.isWrite)
      this.#context!.attempts.stopAtLimit(shortageError(this.#context!.caller));
    return null;
  }

  #isNeverAllowed(found: FoundCommand): boolean {
    const { command } = found;
    if (!isForScripts(command)) return true;
    if (command.scope === "data" && command.differsBetweenNodes !== undefined)
      return !this.#rights.isReadOnly && command.differsBetweenNodes(this.#context!.keyspace.rules);
    this.#allowed.add(found);
    return false;
  }

  /** The error reply to a command that scripts cannot call. */
  #refuseCommand(command: CommandFacts): string {
    this.hasRefusedCommand ||= isForScripts(command);
    return errors.scriptCommandRefused;
  }

  #lookupProblem([name = "", subname]: readonly string[]): string {
    const commands = this.#context?.commands;
    if (commands?.isLaterThan(this.#commandLevel, name) === true) return errors.scriptCommandUnknown;
    const known = commands?.find(name);
    const isLeading = known?.scope === "container" && subname !== undefined;
    const isKnown = isLeading ? commands?.find(`${name}|${subname}`) : known;
    return isKnown === undefined ? errors.scriptCommandUnknown : errors.scriptCommandArity;
  }

  #answerHere(command: LocalCommand, args: readonly string[], reply: Reply): void {
    if (command.runInScript === undefined) return reply.error(this.#refuseCommand(command));
    const { keyspace, nowMs } = this.#context!;
    const context = { keyspace, nowMs, reply, dbIndex: this.#dbIndex };
    command.runInScript(context, args);
    this.#dbIndex = context.dbIndex;
  }
}
