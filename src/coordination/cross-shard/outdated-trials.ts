// A shard tries its part at its own time, and runs it at the transaction's, which may be later, or earlier in a later round. If a key
// expires in between, a limit could stop the real run. So that shard tries its part again, under the same locks.

import type { Task } from "../../base/task.ts";
import type { Prepared } from "../../shard-entries/cross-shard/messages.ts";
import { tryAgainArgs } from "../../shard-entries/cross-shard/try.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { afterRefusal, type Attempt, type AttemptResult } from "./attempt.ts";
import { askAll, decoded } from "./session.ts";

/** Null if all parts hold at `atMs`. Updates the sizes of their replies in `prepared`. */
export function* repeatOutdatedTrials(
  { session }: Attempt,
  id: string,
  prepared: Map<ShardId, Prepared>,
  atMs: number,
): Task<AttemptResult | null> {
  const outdated = [...prepared].filter(
    ([, { clockMs, triedUntilMs }]) => triedUntilMs !== undefined && (atMs < clockMs || atMs >= triedUntilMs),
  );
  if (outdated.length === 0) return null;
  const { clock, config, replyBytesMax } = session;
  const untilMs = clock.monotonicMs() + config.get("election-timeout");
  const call = { args: tryAgainArgs(atMs, id), untilMs, replyBytesMax };
  const outcomes = yield* askAll(
    session,
    outdated.map(([shardId]) => ({ ...call, shardId })),
  );
  for (const [at, [shardId, before]] of outdated.entries()) {
    const replyBytes = decoded(outcomes[at]!, (reader) => reader.number());
    if (replyBytes === null) return afterRefusal(outcomes[at]!);
    if (before.replyBytes !== undefined) prepared.set(shardId, { ...before, replyBytes });
  }
  return null;
}
