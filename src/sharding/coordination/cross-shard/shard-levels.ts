// A script is rolled back on several shards only if all of them are known to have feature level 16. A shard that has just been added tells
// its level a moment later, and a script waits for that. A shard below level 14 never tells it, and is recognized by answering meanwhile.

import type { Task } from "../../../base/task.ts";
import { validateArgs } from "../../entries/cross-shard/reads.ts";
import { levelOfShard } from "../../state/remote-levels.ts";
import { isTransient } from "../shard-calls.ts";
import { askAll, pause, type Session, timeoutAtOf } from "./session.ts";

const retryMs = 10;

/** Waits until this node knows the level of every shard that will tell it. False if such a shard does not answer. */
export function* awaitShardLevels(session: Session): Task<boolean> {
  const { clock, config, awaitedShards } = session;
  const unknownIds = (): readonly string[] =>
    session.shards().ids.filter((id) => levelOfShard(session.keyspace(), id) === 0 && !awaitedShards.has(id));
  if (!session.keyspace().rules.rollsBackScripts || unknownIds().length === 0) return true;
  const ids = unknownIds();
  const call = { args: validateArgs({ keys: [], isWhole: false }, []), untilMs: timeoutAtOf(session) };
  const replies = yield* askAll(
    session,
    ids.map((shardId) => ({ ...call, shardId, abortAtMs: call.untilMs, isRepeatable: true })),
  );
  if (replies.some((reply) => reply === null || isTransient(reply))) return unknownIds().length === 0;
  const untilMs = clock.monotonicMs() + 2 * config.get("election-timeout");
  while (unknownIds().length > 0 && clock.monotonicMs() < untilMs) yield* pause(session, retryMs);
  for (const id of ids) awaitedShards.add(id);
  return true;
}
