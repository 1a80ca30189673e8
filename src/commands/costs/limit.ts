// Bounds the work of logged commands outside scripts. Most commands take time by the size of their request or of one value. A few multiply
// sizes (`Work.multiplies`): SORT with many GET, or a union that names one large set a million times, would hold up every replica for
// hours, and again at each restart. They are refused when what is known of their work before the call exceeds the limit.

import { replicatedLimitsLevel } from "../../base/version.ts";
import { defaultLimits } from "../../keyspace/limits.ts";
import type { Budget } from "../../script/script-engine.ts";
import { workErrors } from "../../resp/work-errors.ts";
import type { Invocation } from "../call-refusal.ts";
import type { DataContext } from "../context.ts";
import { WorkMeter } from "./meter.ts";

/** The limit as a multiple of `script-max-steps`, or of its default if that is larger: a charge may be too high by about so much. */
const scriptsPerLimit = 4;

/** A rough estimate will do for so high a limit; an exact one makes SORT with BY take 1.7 times as long. */
const meter = new WorkMeter(32);

/** For one command, or for all commands of one transaction together. */
export class WorkLimit implements Budget {
  stepsLeft: number;
  readonly #context: DataContext;

  constructor(context: DataContext) {
    this.#context = context;
    this.stepsLeft =
      scriptsPerLimit * Math.max(context.keyspace.limits.scriptSteps, defaultLimits.scriptSteps);
  }

  /** The error reply for a call that exceeds what is left; otherwise null, and its work is taken off. */
  refusalOf({ command: { work }, args }: Invocation, dbIndex: number): string | null {
    const context = this.#context;
    if (work?.multiplies !== true || work.before === null) return null;
    if (!context.isLogged || context.keyspace.level < replicatedLimitsLevel) return null;
    meter.begin(context, dbIndex, args, this);
    const steps = work.before(meter);
    meter.end();
    if (steps > this.stepsLeft) return workErrors.tooMuchWork;
    this.stepsLeft -= steps;
    return null;
  }
}

/** As `WorkLimit.refusalOf`, for a command that is not part of a transaction. */
export function refusalOfWork(context: DataContext, call: Invocation): string | null {
  if (call.command.work?.multiplies !== true) return null;
  return new WorkLimit(context).refusalOf(call, context.dbIndex);
}
