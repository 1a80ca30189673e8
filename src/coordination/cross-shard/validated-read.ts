// A read of several shards without locks or log entries. Each shard is read, and then asked whether its keys have changed. If none has,
// all the values existed together at the moment between the two rounds.

import type { Task } from "../../base/task.ts";
import { outcomeOf, unsent } from "../../engine/slots/call-outcome.ts";
import { integerReply, nilArrayReply } from "../../engine/slots/encoded-replies.ts";
import { readArgs, readResultOf, validateArgs } from "../../shard-entries/cross-shard/reads.ts";
import { afterRefusal, type Attempt, type AttemptResult, openingOf, repliesOf } from "./attempt.ts";
import { askAll, decoded } from "./session.ts";

/** The plan has no probes, no writes and no share that is whole. */
export function* validatedRead(attempt: Attempt): Task<AttemptResult> {
  const { session, plan, untilMs, abortAtMs } = attempt;
  const startedMs = session.clock.monotonicMs();
  const openings = Array.from(plan.shares.keys(), (shardId) => ({
    shardId,
    opening: openingOf(attempt, shardId),
  }));
  const outcomes = yield* askAll(
    session,
    openings.map(({ shardId, opening }) => ({ shardId, args: readArgs(opening), untilMs, abortAtMs })),
  );
  const results = outcomes.map((outcome) => decoded(outcome, readResultOf));
  if (!results.every((result) => result !== null)) return afterRefusal(outcomes[results.indexOf(null)]!);
  if (results.some((result) => result.replies === null))
    return outcomeOf(nilArrayReply(session.requester.reply.protocol));
  if (results.some(({ replies }, at) => replies!.length < openings[at]!.opening.calls.length)) return "again";
  if (openings.length > 1) {
    // The first round may have waited for locks, which does not count towards the timeout.
    const waitedMs = session.clock.monotonicMs() - startedMs;
    const verdicts = yield* askAll(
      session,
      openings.map(({ shardId, opening }, at) => ({
        shardId,
        args: validateArgs(opening, results[at]!.position),
        untilMs: untilMs + waitedMs,
        abortAtMs,
      })),
    );
    if (verdicts.includes(unsent)) return "later";
    if (verdicts.some(({ reply }) => reply !== integerReply(1))) return "again";
  }
  session.counts.reads++;
  const byShard = new Map(openings.map(({ shardId }, at) => [shardId, results[at]!.replies!]));
  return outcomeOf(plan.decide([]).merge(repliesOf(plan.steps, byShard)));
}
