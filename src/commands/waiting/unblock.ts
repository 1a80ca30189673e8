// How a command ends that waits for keys and gets none: the client has gone, or somebody wants it to stop (CLIENT UNBLOCK). All
// replicas must stop waiting at the same place of the log, so that goes through it as a command of its own, which only nodes
// give.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Command, dataCommand } from "../../engine/command.ts";

/**
 * What the waiting command answers: null, as if its time were up; an error; nothing, as the node that leads has lost the way to
 * the client. Should that be there after all, on another node, its command is asked anew.
 */
export type Unblocking = "timeout" | "error" | "drop";

/** Writes the answer of a command whose waiting ends so; null when it has none. */
export const unblockedAnswers: Readonly<Record<Unblocking, ((reply: Reply) => void) | null>> = {
  timeout: (reply) => reply.nilArray(),
  error: (reply) => reply.error(errors.unblocked),
  drop: null,
};

/** `RAFT.UNBLOCK number how`. */
export const unblockCommand = dataCommand({
  name: "raft.unblock",
  summary: "Internal: unblocks a blocked command on all nodes.",
  since: "0.1.0",
  group: "raft",
  complexity: "O(N) with N keys that the client waits for",
  flags: ["write", "noscript", "no_multi"],
  effects: "none",
  internal: true,
  syntax: "waiter:int how=<'timeout' | 'error' | 'drop'>",
  run(context, args) {
    const { reply } = context;
    const waiterId = parseSafeInteger(args[1] ?? "") ?? 0;
    const how = args[2] ?? "";
    if (!isUnblocking(how)) return reply.error(errors.syntax);
    // Below 0 are each node's own reads.
    reply.integer(waiterId > 0 && context.end(waiterId, unblockedAnswers[how]) ? 1 : 0);
  },
});

/** Whether `how` is a word for it. */
export function isUnblocking(how: string): how is Unblocking {
  return Object.hasOwn(unblockedAnswers, how);
}

export const unblockCommands: readonly Command[] = [unblockCommand];
