// A client's next command has to see the eviction that its write has caused. A leader cannot tell for which client a coordinator has written,
// so the coordinator waits before it replies: it sends each shard an empty read, which the leader holds until that eviction is applied.
// The transaction is committed by then, and its shards release their locks independently of this wait.

import type { Config } from "../../config/config.ts";
import type { Limits } from "../../keyspace/limits.ts";
import { mayEvict } from "../../keyspace/memory-limit.ts";
import type { Task } from "../../base/task.ts";
import { goesThroughLog } from "../../engine/command.ts";
import { foundCalls } from "../../engine/slots/footprint.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { readArgs } from "../../shard-entries/cross-shard/reads.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { askAll, type Session } from "./session.ts";

/** A shard on which calls have run, or are about to. */
export interface WrittenShard {
  readonly shardId: ShardId;
  /** If its part may not have run yet: one of its keys, for whose lock the read waits. */
  readonly lockedKey?: NamedKey | undefined;
}

const emptyRead = {
  isWhole: false,
  checked: [],
  watched: [],
  protocol: 2,
  isPipeline: false,
  calls: [],
} as const;

/** Waits for at most half an election timeout, and not at all if `calls` only read or no key may be evicted. */
export function* awaitEvictions(
  session: Session,
  calls: readonly InnerCall[],
  shards: Iterable<WrittenShard>,
): Task<void> {
  const { clock, commands, config } = session;
  if (!expectsEviction(config, session.keyspace().limits)) return;
  if (!foundCalls(commands, calls).some(({ command }) => goesThroughLog(command))) return;
  const untilMs = clock.monotonicMs() + config.get("election-timeout") / 2;
  yield* askAll(
    session,
    Array.from(shards, ({ shardId, lockedKey }) => ({
      shardId,
      args: readArgs({ ...emptyRead, keys: lockedKey === undefined ? [] : [lockedKey] }),
      untilMs,
      abortAtMs: untilMs,
    })),
  );
}

/** Whether the next write may cause an eviction. Changed options enter the log just before that write, so `applied` may not have them yet. */
export function expectsEviction(config: Config, applied: Limits): boolean {
  return (
    mayEvict(applied) || (config.get("maxmemory") > 0 && config.get("maxmemory-policy") !== "noeviction")
  );
}
