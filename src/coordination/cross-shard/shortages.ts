// The home of a transaction knows that a participant is short of space, but not of which kind, so it always refuses with OOM.

import { type CallOutcome, outcomeOf } from "../../engine/slots/call-outcome.ts";
import { errors } from "../../resp/errors.ts";
import type { Prepared } from "../../shard-entries/cross-shard/messages.ts";

/** The home's `refusal`, with the error of a full disk if that is what a participant lacks. */
export function withKindOfShortage(refusal: CallOutcome, participants: Iterable<Prepared>): CallOutcome {
  if (!Iterator.from(participants).some(({ lacksDisk }) => lacksDisk === true)) return refusal;
  return outcomeOf(refusal.reply.replace(errors.outOfMemory, errors.diskNearlyFull));
}
