// Runs a script where its keys are. While they are all on one shard, that is one log entry. If it lacks a key there, it has done nothing, and
// is run again as if that key were declared. If that is not enough either, it runs in rounds (rounds.ts).

import type { Task } from "../../base/task.ts";
import {
  type CallOutcome,
  isTransient,
  keysLackedBy,
  outcomeOf,
  unsent,
} from "../../engine/slots/call-outcome.ts";
import type { FoundCall } from "../../engine/slots/footprint.ts";
import { routingKeysOf } from "../../engine/slots/named-keys.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import { awaitEvictions } from "./eviction-waits.ts";
import { provideScripts } from "./scripts.ts";
import { ask, pause, type Session, timeoutAtOf } from "./session.ts";
import { runCommand } from "./transaction.ts";

export const retryMs = 20;

/** Returns the encoded reply of EVAL, FCALL or one of their variants. */
export function* runScript(session: Session, call: FoundCall): Task<string> {
  for (const undeclared: NamedKey[] = []; ;) {
    const outcome = yield* runWithKeys(session, call, undeclared);
    const lacked = keysLackedBy(outcome);
    if (lacked === null) return outcome.reply;
    session.scripts.recordUndeclared(call.args);
    undeclared.push(...lacked);
    if (lacked.length === 0 || undeclared.length > 1) return yield* runCommand(session, call, undeclared);
  }
}

/** Runs the script once, as if `undeclared` were declared too. */
export function* runWithKeys(
  session: Session,
  call: FoundCall,
  undeclared: readonly NamedKey[],
): Task<CallOutcome> {
  const { args, dbIndex } = call;
  const { protocol } = session.requester.reply;
  for (const untilMs = timeoutAtOf(session); ; yield* pause(session, retryMs)) {
    const layout = session.layout();
    const keys = [...routingKeysOf(call, layout.pins), ...undeclared];
    const [shardId = layout.own, ...others] = new Set(keys.map((key) => layout.shardOf(key)));
    if (others.length > 0 || shardId === "")
      return outcomeOf(yield* runCommand(session, call, undeclared.length > 0 ? undeclared : undefined));
    const hasScript = yield* provideScripts(session, [{ shardId, args, dbIndex }]);
    const outcome = hasScript ? yield* ask(session, { shardId, args, dbIndex, untilMs, protocol }) : unsent;
    // A script that ends with an error keeps its writes.
    if (!isTransient(outcome) && outcome.kind !== "lacks-keys")
      yield* awaitEvictions(session, [call], [{ shardId }]);
    // Other temporary errors may be the reply of a script that has run.
    if (outcome.kind !== "unsent" && outcome.kind !== "migrating") return outcome;
    if (session.clock.monotonicMs() >= untilMs) return unsent;
  }
}
