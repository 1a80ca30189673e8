// The reply of a command that a corrupt value has interrupted.

import { CorruptValueError, repairPendingReply } from "../base/corrupt-value.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import type { Reply } from "../resp/reply.ts";
import type { Call } from "./call.ts";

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
