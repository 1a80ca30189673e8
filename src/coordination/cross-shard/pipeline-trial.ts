// The coordinator's side of trying a pipeline with scripts (shard-entries/cross-shard/pipelined-scripts.ts). Each shard tells how many of
// its calls it can run, and the transaction commits the calls before the first one that some shard cannot:
//
//   calls       a1  b1  a2  b2  a3  b3
//   shard a     3 of its 3
//   shard b     1 of its 3
//   committed   a1  b1  a2

import type { InnerCall } from "../../engine/transactions/codec.ts";
import type { MessagePlace } from "../../shard-entries/cross-shard/messages.ts";
import type { Task } from "../../base/task.ts";
import { pipelinedScriptsOf } from "../../shard-entries/cross-shard/pipelines.ts";
import { readTried, type Tried, tryArgs } from "../../shard-entries/cross-shard/try.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { TriedEnding } from "./attempt.ts";
import type { PipelinedCall, Series } from "./pipeline-batches.ts";
import { askAll, decoded, type Session } from "./session.ts";

interface GrowingEnding {
  triedCount: number;
  readonly calls: InnerCall[];
  readonly messagePlaces: MessagePlace[];
}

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
  readonly #batch: readonly Series[];

  constructor(session: Session, batch: readonly Series[]) {
    this.#session = session;
    this.#batch = batch;
    this.#calls = batch.flatMap(({ calls }) => calls);
    this.callCount = this.#calls.length;
  }

  /** As `Attempt.tryParts`. */
  *run(id: string, atMs: number): Task<ReadonlyMap<ShardId, TriedEnding> | "later" | "alone"> {
    const { clock, config, replyBytesMax } = this.#session;
    const startMs = clock.monotonicMs();
    const untilMs = startMs + config.get("election-timeout");
    const shardIds = [...new Set(this.#batch.flatMap((series) => series.shardIds))];
    const mayPublish = this.#batch.some((series) => series.mayPublish);
    const call = { args: tryArgs(atMs, id, mayPublish), untilMs, abortAtMs: untilMs, replyBytesMax };
    const outcomes = yield* askAll(
      this.#session,
      shardIds.map((shardId) => ({ ...call, shardId })),
    );
    const trials = outcomes.map((outcome) => decoded(outcome, readTried));
    if (!trials.every((tried) => tried !== null)) return "later";
    this.roundTripMs = clock.monotonicMs() - startMs;
    this.waitingCount = trials.reduce((sum, { waitingCount }) => sum + waitingCount, 0);
    const endings = this.#cut(new Map(shardIds.map((shardId, at) => [shardId, trials[at]!])));
    return this.callCount === 0 ? "alone" : endings;
  }

  /** Returns how many of its calls each shard runs, and the messages of those. */
  #cut(trials: ReadonlyMap<ShardId, Tried>): ReadonlyMap<ShardId, TriedEnding> {
    const { clock, commands, scripts } = this.#session;
    const endings = new Map<ShardId, GrowingEnding>(
      trials.keys().map((shardId) => [shardId, { triedCount: 0, calls: [], messagePlaces: [] }]),
    );
    const mayPublish = this.#batch.flatMap((series) => series.calls.map(() => series.mayPublish));
    for (const [at, call] of this.#calls.entries()) {
      const stopped = call.shardIds.find(
        (shardId) => endings.get(shardId)!.triedCount === trials.get(shardId)!.count,
      );
      const stop = stopped === undefined ? null : trials.get(stopped)!.stop;
      const [first = ""] = call.shardIds;
      const message = trials.get(first)!.messages.get(endings.get(first)!.triedCount);
      if (stop !== null || (message !== undefined && !mayPublish[at])) {
        for (const { args } of stop === "call" ? pipelinedScriptsOf(commands, call) : [])
          scripts.recordAlone(args, clock.monotonicMs());
        this.callCount = at;
        this.isFull = stop === "full";
        break;
      }
      if (message !== undefined) addMessage(endings, message, first);
      for (const shardId of call.shardIds) endings.get(shardId)!.triedCount++;
    }
    return endings;
  }
}

/** The next call of the shard `source` publishes `message`. */
function addMessage(endings: ReadonlyMap<ShardId, GrowingEnding>, message: InnerCall, source: ShardId): void {
  for (const [shardId, { calls, messagePlaces, triedCount }] of endings) {
    calls.push(message);
    messagePlaces.push({ at: triedCount, isOwn: shardId === source });
  }
}
