// The reply of a command that a corrupt value or a lack of memory has interrupted.

import { CorruptValueError, repairPendingReply } from "../base/corrupt-value.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import type { Reply } from "../resp/reply.ts";
import type { Call } from "./call.ts";
import { leavesSourcesAlone } from "./limits/running-command.ts";
import type { MemoryBudget } from "../base/memory-budget.ts";

/**
 * For a CorruptValueError: names its key, drops what was written to `reply` since it had `sizeBytes`, and returns the error reply. Null for any
 * other error.
 */
export function takeBackReply(
  error: unknown,
  keyspace: Keyspace,
  call: Call,
  { reply, sizeBytes = 0 }: { readonly reply: Reply; readonly sizeBytes: number | undefined },
): string | null {
  if (!(error instanceof CorruptValueError)) return null;
  keyspace.tier?.corruptKeys.name(error, call.args);
  reply.truncate?.(sizeBytes);
  const isPending = error.page !== 0 && keyspace.tier?.corruptKeys.isRepairExpected() === true;
  return isPending ? repairPendingReply(error.key) : error.reply;
}

/** To be called before a logged command. */
export function guardLoggedReply(
  reply: Reply,
  { command }: Call,
  { rules }: Keyspace,
  memory: MemoryBudget,
): void {
  if (reply.guard === undefined) return;
  if (!rules.undoesOperations) reply.guard.begin(needsExactReply(command) ? null : memory, "level-19-write");
  else
    reply.guard.begin(
      memory,
      command.stores !== undefined && leavesSourcesAlone(command) ? "logged-read" : "write",
    );
}

/** The sender of an internal write takes an error to mean that nothing has happened, so no error may replace its reply. */
export function needsExactReply({ internal, isTransaction }: Call["command"]): boolean {
  return internal === true && isTransaction !== true;
}
