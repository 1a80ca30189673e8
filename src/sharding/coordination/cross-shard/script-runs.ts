// Runs a script where its keys are. If it reaches an undeclared key of another shard before its first write, it has done nothing, and is
// run again as if that key were declared.

import type { Task } from "../../../archive/task.ts";
import { errorReply } from "../../../engine/slots/encoded-replies.ts";
import { type FoundCall, idOfKey } from "../../../engine/slots/footprint.ts";
import { neededKeyIn } from "../../../engine/slots/missing-keys.ts";
import { routingKeysOf } from "../../../engine/slots/named-keys.ts";
import type { NamedKey } from "../../../engine/slots/text-lists.ts";
import { crossShardErrors } from "../../../resp/cross-shard-errors.ts";
import { shardErrors } from "../../../resp/shard-errors.ts";
import { provideScripts } from "./scripts.ts";
import { ask, pause, type Session, timeoutAtOf } from "./session.ts";
import { onlyReplyIn, runTransaction } from "./transaction.ts";

/** A script that needs more gets the error that names the next one. */
const undeclaredKeysMax = 16;
const retryMs = 20;

/** Returns the encoded reply of EVAL, FCALL or one of their variants. */
export function* runScript(session: Session, call: FoundCall): Task<string> {
  const undeclared = new Map<string, NamedKey>();
  const untilMs = timeoutAtOf(session);
  for (;;) {
    const reply = yield* runOnce(session, call, [...undeclared.values()], untilMs);
    const needed = reply === null ? null : neededKeyIn(reply);
    if (reply !== null && (needed === null || undeclared.size === undeclaredKeysMax)) return reply;
    if (needed !== null) session.scripts.recordUndeclared(call.args);
    if (needed !== null && !undeclared.has(idOfKey(needed))) undeclared.set(idOfKey(needed), needed);
    else if (session.clock.monotonicMs() >= untilMs) return errorReply(crossShardErrors.notExecuted);
    // A slot is migrating, or this node has yet to hear of its new owner.
    else yield* pause(session, retryMs);
  }
}

/** Null if the script was not executed. */
function* runOnce(
  session: Session,
  call: FoundCall,
  undeclared: readonly NamedKey[],
  untilMs: number,
): Task<string | null> {
  const { args, dbIndex } = call;
  const layout = session.layout();
  const keys = [...routingKeysOf(call, layout.pins), ...undeclared];
  const [shardId = layout.own, ...others] = new Set(keys.map((key) => layout.shardOf(key)));
  if (others.length > 0 || shardId === "") {
    const transaction = {
      watched: [],
      calls: [call],
      ...(undeclared.length > 0 && { undeclaredKeys: undeclared }),
    };
    return onlyReplyIn(yield* runTransaction(session, transaction));
  }
  if (!(yield* provideScripts(session, [{ shardId, args, dbIndex }]))) return null;
  const { protocol } = session.requester.reply;
  const reply = yield* ask(session, { shardId, args, dbIndex, untilMs, protocol });
  return reply !== null && isSlotMigrating(reply) ? null : reply;
}

/** Other errors that begin with TRYAGAIN may be the reply of a script that has run. */
function isSlotMigrating(reply: string): boolean {
  return reply.startsWith(`-${shardErrors.slotMigrating(0).split("0")[0]}`);
}
