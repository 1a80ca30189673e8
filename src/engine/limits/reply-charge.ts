// The reply of a write is part of it. An operation with a savepoint is charged as the reply is written (counting-reply.ts). A single command has
// no savepoint, so one that replies with stored data calls these functions before it changes anything. They throw BudgetError.

import type { Collection } from "../../values/collections/collection.ts";
import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import { BudgetError } from "../../base/budget.ts";
import type { DataContext } from "../context.ts";
import { encodedBytes } from "./counting-reply.ts";

/** For `bytes` of stored data in the reply. */
export function chargeReply({ attempts, room }: DataContext, bytes: number): void {
  const refusal = attempts.needsLimits ? room.addReply(bytes) : null;
  if (refusal !== null) throw new BudgetError(refusal);
}

/** As `chargeReply` for an upper bound. `noteReply` follows with what the command has replied. */
export function checkReply({ attempts, room }: DataContext, bytes: number): void {
  const refusal = attempts.needsLimits ? room.refusalOfReply(bytes) : null;
  if (refusal !== null) throw new BudgetError(refusal);
}

/** Later operations of the entry have so much less room. It does not throw. */
export function noteReply({ attempts, room }: DataContext, bytes: number): void {
  if (attempts.needsLimits) room.noteReply(bytes);
}

/**
 * Whether a command that replies with what it removes from `value` has to call `chargeElements`. Otherwise even all of the value would fit, and
 * the reply is charged by how much the data shrink.
 */
export function mustChargeRemoved({ attempts, room }: DataContext, value: Collection): boolean {
  return attempts.needsLimits && !room.admitsRemoved(value.dataBytes);
}

/** For the elements that `write` passes to its output, each with `besideBytes` more. */
export function chargeElements(
  context: DataContext,
  write: (output: TextOutput) => void,
  besideBytes: number = 0,
): void {
  const elementBytes = encodedBytes.string + besideBytes;
  let bytes = 0;
  write({
    bulk: (text) => void (bytes += text.length + elementBytes),
    bulkSlice: (_bytes, from, to) => void (bytes += to - from + elementBytes),
  });
  chargeReply(context, bytes);
}
