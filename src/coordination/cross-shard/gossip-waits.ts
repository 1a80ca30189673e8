// Some commands need facts about all shards that this node learns only by gossip. They wait for those facts here.

import type { Task } from "../../base/task.ts";
import { type CallOutcome, isTransient } from "../../engine/slots/call-outcome.ts";
import { keysArgs, keysResultOf } from "../../commands/keys/shard-counts.ts";
import { validateArgs } from "../../shard-entries/cross-shard/reads.ts";
import { levelOfShard } from "../../shard-state/remote-levels.ts";
import { askAll, pause, type Session, timeoutAtOf } from "./session.ts";

/** A slot that migrates between the answers of two shards is in neither of them. The next round finds it. */
const roundsNeeded = 2;
const retryMs = 10;

/**
 * Waits until this node knows an owner for every slot that a shard serves. False if that takes too long. A command on all keys covers only
 * slots with a known owner, and a slot's first owner may have acknowledged writes before its gossip arrives.
 */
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
function servesNone(outcome: CallOutcome): boolean {
  return outcome.kind === "done" ? keysResultOf(outcome.reply).slots.length === 0 : !isTransient(outcome);
}

/**
 * Waits until this node knows the feature level of every shard that will tell it. False if such a shard does not answer. A script is rolled
 * back on several shards only if all of them are known to have level 16. A new shard tells its level a moment after it was added. A shard
 * below level 14 never tells it, and is recognized by answering meanwhile.
 */
export function* awaitShardLevels(session: Session): Task<boolean> {
  const { clock, config, awaitedShards } = session;
  const unknownIds = (): readonly string[] =>
    session.shards().ids.filter((id) => levelOfShard(session.keyspace(), id) === 0 && !awaitedShards.has(id));
  if (!session.keyspace().rules.rollsBackScripts || unknownIds().length === 0) return true;
  const ids = unknownIds();
  const call = { args: validateArgs({ keys: [], isWhole: false }, []), untilMs: timeoutAtOf(session) };
  const outcomes = yield* askAll(
    session,
    ids.map((shardId) => ({ ...call, shardId, abortAtMs: call.untilMs, isRepeatable: true })),
  );
  if (outcomes.some(isTransient)) return unknownIds().length === 0;
  const untilMs = clock.monotonicMs() + 2 * config.get("election-timeout");
  while (unknownIds().length > 0 && clock.monotonicMs() < untilMs) yield* pause(session, retryMs);
  for (const id of ids) awaitedShards.add(id);
  return true;
}
