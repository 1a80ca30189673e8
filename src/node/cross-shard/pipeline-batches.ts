// Runs a series of pipelined commands of one connection, which go to several shards, as one transaction. The series of all connections
// that have the same user, protocol and shards share a transaction, one at a time, so they do not wait for each other's locks. A series
// that only reads first tries a read without locks. What cannot be done this way is handed back, to be sent shard after shard.

import { callback, startTask, type Task } from "../../archive/task.ts";
import { unconditional } from "../../commands/cross-shard/conditions.ts";
import { type FoundCall, idOfKey } from "../../commands/cross-shard/footprint.ts";
import { type Plan, type Share, shareOf, sortedShares } from "../../commands/cross-shard/plan.ts";
import type { Step } from "../../commands/cross-shard/splits.ts";
import type { NamedKey } from "../../commands/cross-shard/text-lists.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { Requester } from "../requests/request.ts";
import type { AttemptResult } from "./attempt.ts";
import type { Session } from "./session.ts";
import { isUnknownOutcome } from "./shard-calls.ts";
import { type Findings, TwoPhaseCommit } from "./two-phase-commit.ts";
import { validatedRead } from "./validated-read.ts";

/** One command of a series. */
export interface PipelinedCall extends FoundCall {
  readonly keys: readonly NamedKey[];
  /** The shard of its keys; all shards for PUBLISH, the coordinator's own first. The reply is that of the first. */
  readonly shardIds: readonly ShardId[];
}

export interface Series {
  readonly requester: Requester;
  readonly calls: readonly PipelinedCall[];
  readonly isWrite: boolean;
  /** Of all arguments. */
  readonly sizeBytes: number;
  /** Gets the encoded replies in a later turn; null if nothing was executed. */
  readonly done: (replies: readonly string[] | null) => void;
}

/** Limits of a series and of a transaction: a part runs without a pause. */
export const batchCallsMax = 2048;
export const batchBytesMax = 1024 * 1024;

/** While a shard cannot be reached, locks on the others are held for this long at most. */
const sendingMsMax = 50;
const attemptsMax = 3;

/** The replies; "refused" if the cause may be one of the commands; "unavailable" if it is a shard. */
type BatchResult = readonly string[] | "refused" | "unavailable";

export class PipelineBatches {
  readonly #sessionOf: (requester: Requester) => Session;
  /** For each group with a transaction under way, the series that wait for the next. */
  readonly #waiting = new Map<string, Series[]>();

  constructor(sessionOf: (requester: Requester) => Session) {
    this.#sessionOf = sessionOf;
  }

  /** Transactions under way. */
  get openCount(): number {
    return this.#waiting.size;
  }

  submit(series: Series): void {
    if (series.isWrite) this.#enqueue(series);
    else startTask(this.#read(series));
  }

  *#read(series: Series): Task<void> {
    const session = this.#sessionOf(series.requester);
    const { plan, replies } = planOf(series.calls);
    const result = yield* validatedRead({ session, plan, checked: [], untilMs: sendingEndOf(session) });
    if (result === "again") this.#enqueue(series);
    else series.done(replies());
  }

  #enqueue(series: Series): void {
    const { calls, requester } = series;
    const shardIds = [...new Set(calls.flatMap((call) => call.shardIds))].sort();
    const group = `${requester.reply.protocol} ${shardIds.join()} ${requester.user}`;
    const waiting = this.#waiting.get(group);
    if (waiting !== undefined) return void waiting.push(series);
    this.#waiting.set(group, [series]);
    startTask(this.#drain(group, this.#sessionOf(requester)));
  }

  *#drain(group: string, { clock }: Session): Task<void> {
    const waiting = this.#waiting.get(group)!;
    while (waiting.length > 0) {
      // Other connections may have series in this turn.
      yield* callback<null>((done) => clock.endOfTurn(() => done(null)));
      const batch = takeBatch(waiting);
      const result = yield* this.#commit(batch);
      if (result !== "refused" || batch.length === 1) answer(batch, result);
      else for (const series of batch) answer([series], yield* this.#commit([series]));
    }
    this.#waiting.delete(group);
  }

  *#commit(batch: readonly Series[]): Task<BatchResult> {
    const session = this.#sessionOf(batch[0]!.requester);
    const calls = batch.flatMap((series) => series.calls);
    const { plan, replies } = planOf(calls);
    const findings: Findings = { clockMs: 0, home: null, owners: new Set() };
    let result: AttemptResult = "again";
    for (let count = 0; count < attemptsMax && result === "again"; count++) {
      if (count > 0) session.counts.retries++;
      const attempt = { session, plan, checked: [], untilMs: sendingEndOf(session) };
      result = yield* new TwoPhaseCommit(attempt, findings).run();
    }
    if (typeof result === "string") return "unavailable";
    const { reply } = result;
    return replies() ?? (isUnknownOutcome(reply) ? calls.map(() => reply) : "refused");
  }
}

function sendingEndOf({ clock }: Session): number {
  return clock.monotonicMs() + sendingMsMax;
}

/** Removes the oldest series from `waiting`: at least one, and as many as fit. */
function takeBatch(waiting: Series[]): readonly Series[] {
  let [callCount, sizeBytes] = [0, 0];
  const end = waiting.findIndex((series) => {
    callCount += series.calls.length;
    sizeBytes += series.sizeBytes;
    return callCount > batchCallsMax || sizeBytes > batchBytesMax;
  });
  return waiting.splice(0, end < 0 ? waiting.length : Math.max(1, end));
}

function answer(batch: readonly Series[], result: BatchResult): void {
  let end = 0;
  for (const { calls, done } of batch)
    done(typeof result === "string" ? null : result.slice(end, (end += calls.length)));
}

/** `replies` gives those of the calls once the plan has run, and null until then. */
function planOf(calls: readonly PipelinedCall[]): { plan: Plan; replies(): readonly string[] | null } {
  const unsorted = new Map<ShardId, Share>();
  const steps: Step[] = [];
  const firstSteps: number[] = [];
  for (const { args, dbIndex, keys, shardIds } of calls) {
    firstSteps.push(steps.length);
    for (const shardId of shardIds) {
      steps.push({ shardId, dbIndex, args });
      const share = shareOf(unsorted, shardId);
      for (const key of keys) share.keys.set(idOfKey(key), key);
    }
  }
  let replies: readonly string[] | null = null;
  const merge = (all: readonly string[]): string => {
    replies = firstSteps.map((at) => all[at]!);
    return "";
  };
  const shares = sortedShares(unsorted);
  const facts = {
    home: shares.keys().next().value!,
    isClusterWide: false,
    gathering: null,
    isPipeline: true,
  };
  return { plan: { ...unconditional({ steps, merge }), shares, ...facts }, replies: () => replies };
}
