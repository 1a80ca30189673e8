// A command on all keys covers the slots that have an owner. A node learns a slot's first owner only by gossip, after that shard may have
// acknowledged writes to the slot. So while some slots seem to have no owner, the command first asks all shards whether they serve any.

import type { Task } from "../../../base/task.ts";
import { isErrorReply } from "../../../engine/slots/encoded-replies.ts";
import { keysArgs, keysResultOf } from "../../../commands/keys/shard-counts.ts";
import { afterRefusal } from "./attempt.ts";
import { askAll, timeoutAtOf, pause, type Session } from "./session.ts";
import type { ShardReply } from "../shard-calls.ts";

/** A slot that migrates between the answers of two shards is in neither of them. The next round finds it. */
const roundsNeeded = 2;
const retryMs = 10;

/** Waits until this node knows an owner for every slot that a shard serves. False if that takes too long. */
export function* awaitSlotOwners(session: Session): Task<boolean> {
  const untilMs = timeoutAtOf(session);
  for (let rounds = 0; rounds < roundsNeeded;) {
    const runs = session.keyspace().shard?.table.runs() ?? [];
    const unowned = runs.filter(({ owner }) => owner === "");
    if (unowned.length === 0) break;
    const args = keysArgs({ slots: unowned, pins: null }, ["dbsize"]);
    const calls = session.shards().ids.map((shardId) => ({ shardId, args, untilMs, user: "" }));
    rounds = (yield* askAll(session, calls)).every(servesNone) ? rounds + 1 : 0;
    if (rounds === 0 && session.clock.monotonicMs() >= untilMs) return false;
    if (rounds === 0) yield* pause(session, retryMs);
  }
  return true;
}

/** A shard that refuses permanently has left the cluster, or is too old to take part in the command. */
function servesNone(reply: ShardReply): boolean {
  if (reply === null || isErrorReply(reply)) return typeof afterRefusal(reply) !== "string";
  return keysResultOf(reply).slots.length === 0;
}
