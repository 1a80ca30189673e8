// A read whose work follows the stored data, and which has no time limit of its own.

import { Budget } from "../base/budget.ts";
import { completed, type Sliced } from "../base/slices.ts";
import type { DataContext } from "../engine/context.ts";
import type { Reply } from "../resp/reply.ts";
import { withErrorReply } from "./search/queries.ts";

/** What a command that calls `answerInSlices` declares. */
export const slicedRead = { queriedIndex: (): undefined => undefined } as const;

/**
 * Runs `work` in slices, or at once in a script or transaction. It writes the reply, may use `context` until its first pause, and throws
 * BudgetError before the reply begins.
 */
export function answerInSlices(context: DataContext, work: (reply: Reply, budget: Budget) => Sliced): void {
  const { continuation } = context;
  if (continuation === null) return completed(work(context.reply, context.budget));
  const budget = new Budget(context.budget.limits);
  continuation.run(budget, (reply) => limitingSlices(work(reply, budget), budget));
}

/** Applies the limit on steps to each slice of `work`. Returns the error reply by which it has failed, or null. */
export function limitingSlices(work: Sliced, budget: Budget): Sliced<string | null> {
  return withErrorReply(renewingSteps(work, budget), budget);
}

function* renewingSteps(work: Sliced, budget: Budget): Sliced {
  for (const _ of work) {
    yield;
    budget.allowSteps(budget.spentSteps + budget.limits.stepsMax);
  }
}
