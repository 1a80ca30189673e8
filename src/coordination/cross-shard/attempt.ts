// Types and functions that all methods of running a plan share.

import type { Task } from "../../base/task.ts";
import { type CallOutcome, isTransient, outcomeOfError } from "../../engine/slots/call-outcome.ts";
import { errorReply } from "../../engine/slots/encoded-replies.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import type { Ending, Opening } from "../../shard-entries/cross-shard/messages.ts";
import type { Plan } from "../../shard-entries/cross-shard/plan.ts";
import type { Step } from "../../engine/slots/splits.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import type { LockSet } from "../../shard-state/lock-set.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { Session } from "./session.ts";

export interface Attempt {
  readonly session: Session;
  readonly plan: Plan;
  /** Otherwise it changes nothing, and can be repeated whatever has become of it. */
  readonly isWrite: boolean;
  /** The client's commands, as far as permissions depend on them. */
  readonly checked: readonly InnerCall[];
  /** On the monotonic clock. */
  readonly untilMs: number;
  /** From then on, replies to reads and PREPAREs are not waited for either. */
  readonly abortAtMs?: number;
  /** The keys on which it gives way to reservations. */
  readonly taken?: LockSet;
  /** Lets the node's other transactions on the same keys begin, although this one has not ended. */
  readonly leaveQueue?: () => void;
  /** For a pipeline with scripts. Once all shards are locked, it finds what each is to run, or why nothing can be committed. */
  readonly tryParts?: (
    id: string,
    atMs: number,
  ) => Task<ReadonlyMap<ShardId, TriedEnding> | "later" | "alone">;
}

/** What a trial decides about the ending of a shard. */
export type TriedEnding = Pick<Ending, "calls" | "messagePlaces" | "triedCount">;

/**
 * The outcome of EXEC; or nothing has happened, and another attempt is to follow:
 *
 *   again       at once
 *   later       after a pause, because a shard is unavailable
 *   next        as the next round, which takes over the locks (rounds.ts)
 *   contended   at once, because a later round did not get its locks, or what it had only guessed
 *   reserved    after a pause, because a blocked client has yet to take its element
 *   alone       at once, because the batch that it was in has failed
 */
export type AttemptResult = CallOutcome | "again" | "later" | "next" | "contended" | "reserved" | "alone";

/** The steps of one shard, in their order. */
export function stepsOf(steps: readonly Step[], shardId: ShardId): readonly Step[] {
  return steps.filter((step) => step.shardId === shardId);
}

/** One shard's share of the plan; only the home checks permissions. */
export function openingOf({ session, plan, checked }: Attempt, shardId: ShardId): Opening {
  const { keys, isWhole, watched } = plan.shares.get(shardId)!;
  return {
    keys: [...keys.values()],
    isWhole,
    checked: shardId === plan.home ? checked : [],
    watched,
    protocol: session.requester.reply.protocol,
    isPipeline: plan.isPipeline === true,
    calls: stepsOf(plan.steps, shardId),
  };
}

/** The replies of `steps`, given those of each shard's steps in their order. */
export function repliesOf(
  steps: readonly Step[],
  byShard: ReadonlyMap<ShardId, readonly string[]>,
): string[] {
  const counts = new Map<ShardId, number>();
  return steps.map(({ shardId }) => {
    const at = counts.get(shardId) ?? 0;
    counts.set(shardId, at + 1);
    return byShard.get(shardId)?.[at] ?? errorReply(crossShardErrors.replyLost);
  });
}

/** What follows from a shard's refusal to take part. */
export function afterRefusal(refusal: CallOutcome): AttemptResult {
  if (isTransient(refusal)) return refusal.kind === "reserved" ? "reserved" : "later";
  return finalOf(refusal);
}

/** A refusal as the client gets it. The commands between shards mean nothing to the client. */
export function finalOf(refusal: CallOutcome): CallOutcome {
  return refusal.kind === "too-old" ? outcomeOfError(crossShardErrors.shardTooOld) : refusal;
}
