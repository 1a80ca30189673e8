// Runs a series of pipelined commands of one connection, which go to several shards, as one transaction. The series of all connections
// that have the same user and protocol, and need no further shard, share a transaction, one at a time, so they do not wait for each other's locks. Series
// that only read first try a read without locks. What cannot be done this way is handed back, to be sent shard after shard.
// Series with scripts have transactions of their own. Those, and any with a call that `hasRefusableShares`, are tried first, and may commit
// only their first commands (pipeline-trial.ts).

import { callback, startTask, type Task } from "../../base/task.ts";
import { goesThroughLog } from "../../engine/command.ts";
import { unconditional } from "../../engine/slots/conditions.ts";
import { errorReply } from "../../engine/slots/encoded-replies.ts";
import { type FoundCall, idOfKey } from "../../engine/slots/footprint.ts";
import { type Plan, type Share, shareOf, sortedShares } from "../../shard-entries/cross-shard/plan.ts";
import type { Split, Step } from "../../engine/slots/splits.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import { errors } from "../../resp/errors.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { AttemptResult } from "./attempt.ts";
import { ScriptThreshold } from "./script-threshold.ts";
import { PipelineTrial } from "./pipeline-trial.ts";
import { replyCopyCount, rulesOfAllShards, type Session, type SessionClient } from "./session.ts";
import { Findings, TwoPhaseCommit } from "./two-phase-commit.ts";
import { validatedRead } from "./validated-read.ts";

/** With the keys of each step. */
export interface KeySplit extends Split {
  readonly keys: readonly (readonly NamedKey[])[];
}

/** One command of a series. */
export interface PipelinedCall extends FoundCall {
  readonly keys: readonly NamedKey[];
  /** The shards of its keys; all shards for PUBLISH, the coordinator's own first. Without `split`, the reply is that of the first. */
  readonly shardIds: readonly ShardId[];
  /** For a command with keys on several shards: one step for each of `shardIds`. */
  readonly split: KeySplit | null;
}

/**
 * Whether a limit could stop the call on one of its shards and not on another. The work of a share that changes values depends on those
 * values; a share that only replaces or removes keys is never stopped.
 */
export function hasRefusableShares({ command, split }: Pick<PipelinedCall, "command" | "split">): boolean {
  return split !== null && command.keySpecs.some(({ flags }) => flags.includes("RW"));
}

export interface Series {
  readonly user: string;
  readonly protocol: 2 | 3;
  readonly calls: readonly PipelinedCall[];
  /** Of all calls, and those that take part only for the messages of scripts. */
  readonly shardIds: readonly ShardId[];
  readonly isWrite: boolean;
  readonly hasScripts: boolean;
  /** All shards take part, and no earlier message is being relayed, so its scripts may publish. */
  readonly mayPublish: boolean;
  /** The round trips that the calls would take without this transaction. */
  readonly roundCount: number;
  /** On the monotonic clock. */
  readonly submittedMs: number;
  /** Its share of the most that a batch holds. */
  readonly load: number;
  /** Called in a later turn. */
  readonly done: (result: BatchResult) => void;
}

/** Limits of a series and of a transaction: a part runs without a pause. */
export const batchCallsMax = 2048;
export const batchBytesMax = 1024 * 1024;

/** While a shard cannot be reached, locks on the others are held for this long at most. */
const sendingMsMax = 50;
/** A shard that hangs, or has locked a key, holds up the series of other connections for this share of `election-timeout` at most. */
const preparingShare = 1 / 4;
const attemptsMax = 3;
/** A batch has the commands of many clients, so it gets the reply limit of so many transactions. */
const batchWeight = 8;
/** For a read beside writes whose outcome is unknown. It cannot be repeated, because it would see the later ones. */
const lostRead = errorReply(errors.timeoutNoReplyToRead);

/** What a transaction has done. */
export interface Executed {
  /** The encoded replies of the first calls. The other calls, which only a trial can leave, were not executed. */
  readonly replies: readonly string[];
  /** Those calls were left only because the transaction had reached its limits. */
  readonly isFull: boolean;
}

/** If nothing was executed: "refused" if the cause may be one of the commands, "unavailable" if it is a shard. */
export type BatchResult = Executed | "refused" | "unavailable";

interface Group {
  /** The series that the group began with. */
  readonly first: Series;
  /** The series that wait for the next transaction. */
  readonly waiting: Series[];
}

/** One for each node. */
export class PipelineBatches {
  readonly scriptThreshold = new ScriptThreshold();
  readonly #sessionOf: (series: Series) => Session;
  /** Each has a transaction under way. */
  readonly #groups = new Set<Group>();

  constructor(sessionOf: (client: SessionClient) => Session) {
    this.#sessionOf = ({ protocol, user }) =>
      sessionOf({ userId: user, reply: { protocol }, noTouch: false, isClosed: false });
  }

  /** Transactions under way. */
  get openCount(): number {
    return this.#groups.size;
  }

  submit(series: Series): void {
    for (const { first, waiting } of this.#groups)
      if (mayJoin(series, first)) return void waiting.push(series);
    const group = { first: series, waiting: [series] };
    this.#groups.add(group);
    startTask(this.#drain(group, this.#sessionOf(series)));
  }

  *#drain(group: Group, { clock }: Session): Task<void> {
    const { waiting } = group;
    while (waiting.length > 0) {
      // Other connections may have series in this turn.
      yield* callback<null>((done) => clock.endOfTurn(() => done(null)));
      const batch = waiting.splice(0, fittingCount(waiting));
      const result = yield* this.#run(batch);
      if (result !== "refused" || batch.length === 1) answer(batch, result);
      else for (const series of batch) answer([series], yield* this.#run([series]));
    }
    this.#groups.delete(group);
  }

  /** Each shard gets an equal part of the reply limit, because it runs its commands without knowing the replies of the other shards. */
  *#run(batch: readonly Series[]): Task<BatchResult> {
    const session = this.#sessionOf(batch[0]!);
    const { replyLimits } = session;
    const copyCount = replyCopyCount * new Set(batch.flatMap(({ shardIds }) => shardIds)).size;
    const hasLimit = batch[0]!.isWrite && rulesOfAllShards(session).limitsHeldReplies;
    const replyBytesMax = hasLimit ? replyLimits.limitFor(batch, copyCount, batchWeight) : undefined;
    const result = yield* this.#runIn({ ...session, replyBytesMax }, batch);
    replyLimits.release(batch);
    return result;
  }

  *#runIn(session: Session, batch: readonly Series[]): Task<BatchResult> {
    const calls = batch.flatMap((series) => series.calls);
    const { plan, replies } = planOf(batch, session.keyspace().shard?.id ?? "");
    const findings = new Findings();
    const trial = new PipelineTrial(session, batch);
    const { hasScripts, isWrite } = batch[0]!;
    const tryParts = hasScripts || calls.some(hasRefusableShares) ? { tryParts: trial.run.bind(trial) } : {};
    let readMs = Infinity;
    let result: AttemptResult = "again";
    for (let count = 0; count < attemptsMax && result === "again"; count++) {
      if (count > 0) session.counts.retries++;
      const nowMs = session.clock.monotonicMs();
      const abortAtMs = nowMs + session.config.get("election-timeout") * preparingShare;
      const untilMs = nowMs + sendingMsMax;
      const attempt = { session, plan, isWrite, checked: [], untilMs, abortAtMs, ...tryParts };
      const needsLocks = count > 0 || isWrite;
      result = yield* needsLocks ? new TwoPhaseCommit(attempt, findings).run() : validatedRead(attempt);
      if (!needsLocks) readMs = session.clock.monotonicMs() - nowMs;
    }
    const { callCount, isFull } = trial;
    if (result === "alone") return { replies: [], isFull };
    // It may have waited too long for the locks of other nodes.
    if (typeof result === "string" && hasScripts) this.scriptThreshold.raise(session.clock.monotonicMs());
    if (typeof result === "string") return "unavailable";
    const { kind, reply } = result;
    const lostReplyOf = ({ command }: FoundCall): string => (goesThroughLog(command) ? reply : lostRead);
    const all = replies() ?? (kind === "unknown" ? calls.map(lostReplyOf) : null);
    if (all === null) return "refused";
    if (hasScripts && trial.roundTripMs < Infinity && callCount === calls.length)
      this.#weigh(batch, Math.min(readMs, trial.roundTripMs), trial.waitingCount);
    return { replies: all.slice(0, callCount), isFull };
  }

  /** For series with scripts that have taken locks, and were executed to their end. */
  #weigh(batch: readonly Series[], roundTripMs: number, waitingCount: number): void {
    const nowMs = this.#sessionOf(batch[0]!).clock.monotonicMs();
    const roundCount = batch.reduce((sum, series) => sum + series.roundCount, 0);
    const tookMs = batch.reduce((sum, { submittedMs }) => sum + nowMs - submittedMs, 0);
    this.scriptThreshold.record({ roundCount, tookRounds: tookMs / roundTripMs, waitingCount }, nowMs);
  }
}

function mayJoin(series: Series, first: Series): boolean {
  if (series.isWrite !== first.isWrite || series.user !== first.user || series.protocol !== first.protocol)
    return false;
  if (series.hasScripts !== first.hasScripts) return false;
  return series.shardIds.every((shardId) => first.shardIds.includes(shardId));
}

/** How many of the oldest members fit into one batch: at least one. */
export function fittingCount(members: readonly { readonly load: number }[]): number {
  let room = 1;
  const end = members.findIndex(({ load }) => (room -= load) < 0);
  return end < 0 ? members.length : Math.max(1, end);
}

function answer(batch: readonly Series[], result: BatchResult): void {
  let end = 0;
  for (const { calls, done } of batch)
    done(
      typeof result === "string"
        ? result
        : { ...result, replies: result.replies.slice(end, (end += calls.length)) },
    );
}

/** `replies` gives those of the calls once the plan has run, and null until then. The own shard is the home if it can be, which saves a round trip. */
function planOf(batch: readonly Series[], own: ShardId): { plan: Plan; replies(): readonly string[] | null } {
  const calls = batch.flatMap((series) => series.calls);
  const unsorted = new Map<ShardId, Share>();
  for (const shardId of batch.flatMap(({ shardIds }) => shardIds)) shareOf(unsorted, shardId);
  const steps: Step[] = [];
  for (const { args, dbIndex, keys, shardIds, split } of calls)
    for (const [at, shardId] of shardIds.entries()) {
      steps.push({ shardId, dbIndex, args: split?.steps[at]!.args ?? args });
      const share = shareOf(unsorted, shardId);
      for (const key of split?.keys[at] ?? keys) share.keys.set(idOfKey(key), key);
    }
  let replies: readonly string[] | null = null;
  const merge = (all: readonly string[]): string => {
    let end = 0;
    replies = calls.map(({ shardIds, split }) => {
      const ofCall = all.slice(end, (end += shardIds.length));
      return split?.merge(ofCall) ?? ofCall[0]!;
    });
    return "";
  };
  const shares = sortedShares(unsorted);
  const facts = {
    home: shares.has(own) ? own : shares.keys().next().value!,
    isClusterWide: false,
    gathering: null,
    isPipeline: true,
  };
  return { plan: { ...unconditional({ steps, merge }), shares, ...facts }, replies: () => replies };
}
