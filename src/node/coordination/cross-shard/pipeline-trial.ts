// The coordinator's side of trying a pipeline with scripts (shard-entries/cross-shard/pipelined-scripts.ts). Each shard tells how many of
// its calls it can run, and the transaction commits the calls before the first one that some shard cannot:
//
//   calls       a1  b1  a2  b2  a3  b3
//   shard a     3 of its 3
//   shard b     1 of its 3
//   committed   a1  b1  a2

import type { Task } from "../../../base/task.ts";
import { pipelinedScriptsOf } from "../../../shard-entries/cross-shard/pipelines.ts";
import { readTried, type Tried, tryArgs } from "../../../shard-entries/cross-shard/try.ts";
import type { ShardId } from "../../../shard-state/slot-table.ts";
import type { PipelinedCall } from "./pipeline-batches.ts";
import { askAll, decoded, type Session } from "./session.ts";

/** One for each transaction. */
export class PipelineTrial {
  /** How many of the calls are committed. */
  callCount: number;
  /** The others are left because a part has reached its limits. */
  isFull = false;
  /** How long the shards took for the trial; Infinity without one. */
  roundTripMs = Infinity;
  /** The clients that were waiting for the locks then. */
  waitingCount = 0;
  readonly #session: Session;
  readonly #calls: readonly PipelinedCall[];

  constructor(session: Session, calls: readonly PipelinedCall[]) {
    this.#session = session;
    this.#calls = calls;
    this.callCount = calls.length;
  }

  /** As `Attempt.tryParts`. */
  *run(id: string, atMs: number): Task<ReadonlyMap<ShardId, number> | "later" | "alone"> {
    const { clock, config } = this.#session;
    const startMs = clock.monotonicMs();
    const untilMs = startMs + config.get("election-timeout");
    const shardIds = [...new Set(this.#calls.flatMap((call) => call.shardIds))];
    const call = { args: tryArgs(atMs, id), untilMs, abortAtMs: untilMs };
    const outcomes = yield* askAll(
      this.#session,
      shardIds.map((shardId) => ({ ...call, shardId })),
    );
    const trials = outcomes.map((outcome) => decoded(outcome, readTried));
    if (!trials.every((tried) => tried !== null)) return "later";
    this.roundTripMs = clock.monotonicMs() - startMs;
    this.waitingCount = trials.reduce((sum, { waitingCount }) => sum + waitingCount, 0);
    const counts = this.#cut(new Map(shardIds.map((shardId, at) => [shardId, trials[at]!])));
    return this.callCount === 0 ? "alone" : counts;
  }

  /** Returns how many of its calls each shard runs. */
  #cut(trials: ReadonlyMap<ShardId, Tried>): ReadonlyMap<ShardId, number> {
    const { clock, commands, scripts } = this.#session;
    const counts = new Map(trials.keys().map((shardId) => [shardId, 0]));
    for (const [at, call] of this.#calls.entries()) {
      const stopped = call.shardIds.find((shardId) => counts.get(shardId) === trials.get(shardId)!.count);
      if (stopped === undefined) {
        for (const shardId of call.shardIds) counts.set(shardId, counts.get(shardId)! + 1);
        continue;
      }
      const { stop } = trials.get(stopped)!;
      for (const { args } of stop === "call" ? pipelinedScriptsOf(commands, call) : [])
        scripts.recordAlone(args, clock.monotonicMs());
      this.callCount = at;
      this.isFull = stop === "full";
      break;
    }
    return counts;
  }
}
