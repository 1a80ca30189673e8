// Bounds the work of commands outside scripts. Most commands take time by the size of their request or of one value. A few multiply
// sizes (`Work.multiplies`): SORT with many GET, or a union that names one large set a million times, would hold up every replica for
// hours, and again at each restart. They are refused when what is known of their work before the call exceeds the limit. A transaction
// multiplies too, so its commands are charged like those of a script.

import type { GivenArguments } from "../../base/argument-views.ts";
import { defaultLimits } from "../../keyspace/limits.ts";
import type { Reply } from "../../resp/reply.ts";
import { workErrors } from "../../resp/work-errors.ts";
import type { Budget } from "../../script/script-engine.ts";
import type { Invocation } from "../call-refusal.ts";
import type { DataCommand } from "../command.ts";
import type { DataContext } from "../context.ts";
import { CountingReply } from "./counting-reply.ts";
import { WorkMeter } from "./meter.ts";
import { argumentSteps, bytesOfArguments, replySteps } from "./work.ts";
import { innerRefusalForLostKey } from "../lost-keys.ts";
import type { Call } from "../call.ts";

/** The limit as a multiple of `script-max-steps`, or of its default if that is larger: a charge may be too high by about so much. */
const scriptsPerLimit = 4;

/** A rough estimate will do for so high a limit; an exact one makes SORT with BY take 1.7 times as long. */
const meter = new WorkMeter(32);

/** The error reply for a command, not part of a transaction, that needs a lost value or too much work; otherwise null. */
export function refusalOfValues(context: DataContext, call: Call): string | null {
  return context.lostKeys.refusalOf(call, context.isLogged) ?? refusalOfWork(context, call);
}

/** The error reply for a command, not part of a transaction, that is known to exceed the limit; otherwise null. */
function refusalOfWork(context: DataContext, call: Invocation): string | null {
  const { work } = call.command;
  if (work === undefined || work.multiplies === false || work.before === null || !isLimited(context))
    return null;
  const { args } = call;
  if (!context.isLogged && isShort(args)) return null;
  if (work.multiplies !== true && !work.multiplies(args)) return null;
  const budget = { stepsLeft: stepsMaxOf(context) };
  meter.begin(context, context.dbIndex, args, budget);
  const steps = work.before(meter);
  meter.end();
  return steps > budget.stepsLeft ? workErrors.tooMuchWork : null;
}

/** Runs the commands of one transaction within one limit on work, and charges their replies to its room. `end` has to follow. */
export class TransactionBudget implements Budget {
  stepsLeft: number;
  readonly #context: DataContext;
  readonly #protocol: 2 | 3 | null;
  readonly #counting: CountingReply;

  /** `protocol` is that of the client, if all replicas know it. */
  constructor(context: DataContext, protocol: 2 | 3 | null = null) {
    this.#context = context;
    this.#protocol = protocol;
    this.#counting = new CountingReply(context.attempts.isLimited ? context.attempts.admitsReply : null);
    this.stepsLeft = stepsMaxOf(context);
  }

  /** Runs the call and charges it, or refuses it if it is known to need more than is left. A script has a limit of its own. */
  execute(
    { command, args }: { readonly command: DataCommand; readonly args: GivenArguments },
    dbIndex: number,
    reply: Reply,
  ): void {
    const context = this.#context;
    const { work } = command;
    const counting = this.#counting;
    const refusal = context.lostKeys.isOn
      ? innerRefusalForLostKey(context, { command, args, dbIndex }, false)
      : null;
    if (refusal !== null) return reply.error(refusal);
    counting.begin(reply, this.#protocol ?? reply.protocol);
    if (work === undefined || !isLimited(context))
      return void context.execute(command, args, dbIndex, context.attempts.isLimited ? counting : reply);
    meter.begin(context, dbIndex, args, this);
    const known = argumentSteps(work, meter.views) + (work.before?.(meter) ?? 0);
    if (known > this.stepsLeft) context.attempts.refuseCall(workErrors.tooMuchWork, reply);
    else {
      context.execute(command, args, dbIndex, counting);
      const after = meter.visitSteps() + (work.after?.(meter, counting) ?? 0);
      this.stepsLeft -= known + replySteps(work, counting) + after;
    }
    meter.end();
  }

  end(): void {
    this.#counting.end();
  }
}

/** So few arguments multiply by little, and for a read the estimate is not worth its time. */
function isShort(args: readonly string[]): boolean {
  return args.length <= 16 && bytesOfArguments(args, 0) <= 1024;
}

function isLimited({ isLogged, keyspace }: DataContext): boolean {
  return !isLogged || keyspace.rules.limitsWork;
}

function stepsMaxOf({ keyspace }: DataContext): number {
  return scriptsPerLimit * Math.max(keyspace.limits.scriptSteps, defaultLimits.scriptSteps);
}
