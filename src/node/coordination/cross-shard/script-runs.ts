// Runs a script where its keys are. While they are all on one shard, that is one log entry. If it lacks a key there, it has done nothing, and
// is run again as if that key were declared.

import type { Task } from "../../../base/task.ts";
import { errorReply } from "../../../engine/slots/encoded-replies.ts";
import { type FoundCall, idOfKey } from "../../../engine/slots/footprint.ts";
import { keysLackedBy } from "../../../engine/slots/missing-keys.ts";
import { routingKeysOf } from "../../../engine/slots/named-keys.ts";
import type { NamedKey } from "../../../engine/slots/text-lists.ts";
import { crossShardErrors } from "../../../resp/cross-shard-errors.ts";
import { shardErrors } from "../../../resp/shard-errors.ts";
import { awaitEvictions } from "./eviction-waits.ts";
import { provideScripts } from "./scripts.ts";
import { isTransient } from "../shard-calls.ts";
import { ask, pause, rulesOfAllShards, type Session, timeoutAtOf } from "./session.ts";
import { onlyReplyIn, runTransaction } from "./transaction.ts";

/** Below feature level 16, a script that needs more gets the error that names the next one. */
const undeclaredKeysMax = 16;
const retryMs = 20;

/** Returns the encoded reply of EVAL, FCALL or one of their variants. */
export function* runScript(session: Session, call: FoundCall): Task<string> {
  const undeclared = new Map<string, NamedKey>();
  let untilMs = timeoutAtOf(session);
  for (;;) {
    const reply = yield* runOnce(session, call, [...undeclared.values()], untilMs);
    const lacked = reply === null ? [] : keysLackedBy(reply);
    if (lacked === null || (undeclared.size === undeclaredKeysMax && reply !== null)) return reply!;
    const hasRounds = rulesOfAllShards(session).rollsBackScripts;
    // Below that level, the script itself may have returned this error.
    if (!hasRounds && reply === errorReply(crossShardErrors.keysLocked)) return reply;
    const [needed] = lacked;
    if (reply !== null) session.scripts.recordUndeclared(call.args);
    const isNew = needed !== undefined && !undeclared.has(idOfKey(needed));
    if (reply !== null && hasRounds && (!isNew || undeclared.size > 0))
      return onlyReplyIn(
        yield* runTransaction(session, {
          watched: [],
          calls: [call],
          undeclaredKeys: [...undeclared.values(), ...lacked],
        }),
      );
    if (isNew) {
      undeclared.set(idOfKey(needed), needed);
      // It may have waited long for locks.
      untilMs = timeoutAtOf(session);
    } else if (session.clock.monotonicMs() >= untilMs) return errorReply(crossShardErrors.notExecuted);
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
  // A script that ends with an error keeps its writes.
  if (reply !== null && !isTransient(reply) && keysLackedBy(reply) === null)
    yield* awaitEvictions(session, [call], [{ shardId }]);
  return reply !== null && isSlotMigrating(reply) ? null : reply;
}

/** Other errors that begin with TRYAGAIN may be the reply of a script that has run. */
function isSlotMigrating(reply: string): boolean {
  return reply.startsWith(`-${shardErrors.slotMigrating(0).split("0")[0]}`);
}
