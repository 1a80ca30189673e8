// How a transaction keeps within the reply limit of its coordinator (forwarding/reply-limits.ts). The other shards try their parts at PREPARE
// and report the size of their replies. The home runs its part at COMMIT with what is left, and aborts the transaction if that is too little.

import { type CallOutcome, outcomeOfError } from "../../engine/slots/call-outcome.ts";
import type { Verdict } from "../../engine/slots/conditions.ts";
import { integerReply } from "../../engine/slots/encoded-replies.ts";
import { workErrorFor } from "../../resp/work-errors.ts";
import type { Prepared } from "../../shard-entries/cross-shard/messages.ts";
import { travelBytesMax } from "../../shard-entries/cross-shard/travelling-values.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { Attempt } from "./attempt.ts";
import { rulesOfAllShards } from "./session.ts";

/** The limit for the COMMIT. It is negative if the other shards have exceeded the whole limit together. */
export function homeReplyLimitOf({ session }: Attempt, all: IteratorObject<Prepared>): number | undefined {
  const { replyBytesMax } = session;
  return replyBytesMax === undefined
    ? undefined
    : all.reduce((left, { replyBytes = 0 }) => left - replyBytes, replyBytesMax);
}

/** Only for a transaction with a limit. */
export function refusalOfReply({ session }: Attempt): CallOutcome {
  return outcomeOfError(workErrorFor.replyNotHeld(session.replyBytesMax!));
}

/** The values that travel to the home pass through the coordinator as replies. */
export function travelBytesMaxOf({ session }: Attempt): number {
  return Math.min(travelBytesMax, session.replyBytesMax ?? Infinity);
}

/** A pop is not known at PREPARE, so it cannot be tried. Returns its shard if it will take elements and that is not the home; else null. */
export function homeForPop(
  { plan, session }: Attempt,
  probes: ReadonlyMap<ShardId, readonly string[]>,
  { late }: Verdict,
): ShardId | null {
  if (plan.isPop !== true || !rulesOfAllShards(session).limitsHeldReplies) return null;
  const { shardId } = late[0]!;
  return shardId !== plan.home && probes.get(shardId)!.includes(integerReply(1)) ? shardId : null;
}
