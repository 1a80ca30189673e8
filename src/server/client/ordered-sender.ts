// Keeps the order of a connection's commands across shards. Commands are under way to one shard at a time, and those for the next shard
// wait for their replies. A series that would take three or more such rounds runs as one transaction instead.
//
//   SET a  SET a2 │ LPUSH b        two rounds
//   SET a  SET b  SET c  SET a     one transaction
//
// A transaction with scripts costs more, and may commit only its first commands. So scripts join only a longer series (script-threshold.ts).

import type { Clock } from "../../base/clock.ts";
import type { FoundCall } from "../../engine/slots/footprint.ts";
import { pipelinedKeysOf, pipelinedScriptsOf } from "../../shard-entries/cross-shard/pipelines.ts";
import { publishCommand } from "../../commands/pubsub/publishing.ts";
import type { ClusterNode } from "../../node/cluster-node.ts";
import {
  batchBytesMax,
  batchCallsMax,
  type BatchResult,
  hasRefusableShares,
  type PipelinedCall,
} from "../../coordination/cross-shard/pipeline-batches.ts";
import { scriptRoundsMin } from "../../coordination/cross-shard/script-threshold.ts";
import type { Client } from "./client.ts";
import type { ShardPlace } from "./shard-place.ts";

export interface OrderedSenderOptions {
  readonly client: Client;
  readonly node: Pick<ClusterNode, "clusterId" | "crossShard" | "remoteShards">;
  readonly clock: Pick<Clock, "monotonicMs">;
  /** Whether any command is under way to a shard. */
  readonly isBusy: () => boolean;
  /** Sends one command; false if it cannot go, also because others are under way to another shard. */
  readonly send: (place: ShardPlace) => boolean;
  /** The commands have run as one transaction, with these encoded replies. */
  readonly answered: (places: readonly ShardPlace[], replies: readonly string[]) => void;
  /** Nothing of a transaction was executed: `advance` is to be called. */
  readonly handedBack: () => void;
}

/** As many as a transaction takes. */
const roundsPerTransaction = 3;
/** What a command takes alone if it reads several shards; if it writes them; and what the relay of a script's message adds to a round. */
const splitRounds = { read: 2, write: roundsPerTransaction } as const;
const relayRounds = 2;
/** After a transaction could not run, commands go shard after shard for this long. */
const pauseMsMin = 250;
/** And at least so many times as long as a refused one took: it may have fetched all its values from the tier, and the next is nearly the same. */
const pauseFactor = 10;
/** A series may have failed for its length, as one that a busy shard cannot read in time. The next is a quarter as long, but not below this. */
const shortenedCallsMin = 64;

/** Commands that can be in one transaction. */
interface PlannedSeries {
  readonly calls: readonly PipelinedCall[];
  /** For each call, how many rounds it takes together with those before it, if they are not this one transaction. */
  readonly roundCounts: readonly number[];
  readonly sizeBytes: number;
  readonly hasScripts: boolean;
  /** One of its scripts has published a message before. */
  readonly hasPublishers: boolean;
}

/** Owned by one client's `ShardQueues`. */
export class OrderedSender {
  /** The commands that have yet to be sent, oldest first. */
  unsent: ShardPlace[] = [];
  /** The newest commands went as a transaction, so the next pipeline is likely to, with its first commands for the own shard. */
  usesTransactions = false;
  readonly #options: OrderedSenderOptions;
  #isInTransaction = false;
  /** The newest command under way is a PUBLISH. */
  #isPublishing = false;
  /** A script that only reads is under way. It may have to be sent again with more keys, and must not see a later write then. */
  #hasOpenRead = false;
  #pausedUntilMs = 0;
  /** Until then, commands that need a trial join no transaction. */
  #trialsPausedUntilMs = 0;
  /** Grows by an eighth with each transaction that succeeds. */
  #callsMax = batchCallsMax;

  constructor(options: OrderedSenderOptions) {
    this.#options = options;
  }

  /** Nothing is left to send, and no transaction can hand commands back. */
  get isIdle(): boolean {
    return this.unsent.length === 0 && !this.#isInTransaction;
  }

  /** Sends what may go now. Returns the oldest command if it cannot go although nothing is under way; it stays in `unsent`. */
  advance(): ShardPlace | null {
    const { isBusy, node, send } = this.#options;
    if (this.#isInTransaction) return null;
    if (!isBusy() && this.unsent.length > 0) {
      this.usesTransactions = this.#beginTransaction();
      if (this.usesTransactions) return null;
    }
    for (let place = this.unsent[0]; place !== undefined; place = this.unsent[0]) {
      const { command, isWrite } = place.sent;
      const isPublish = command === publishCommand;
      const mayRunAgain = !isWrite && node.crossShard?.mayRunAgain(place.sent) === true;
      this.#hasOpenRead &&= isBusy();
      // A message reaches the other shards after its commit, and the next command must not overtake it.
      if (isBusy() && ((this.#hasOpenRead && isWrite) || (this.#isPublishing && !isPublish))) return null;
      this.unsent.shift();
      if (!send(place)) {
        this.unsent.unshift(place);
        return isBusy() ? null : place;
      }
      this.#isPublishing = isPublish;
      this.#hasOpenRead ||= mayRunAgain;
    }
    return null;
  }

  #beginTransaction(): boolean {
    const { client, clock, node } = this.#options;
    const coordinator = node.crossShard;
    if (this.unsent.length < 2 || coordinator === null || client.noTouch) return false;
    const startedMs = clock.monotonicMs();
    if (startedMs < this.#pausedUntilMs) return false;
    const firstShard = coordinator.shardOfCall(this.unsent[0]!.sent);
    if (firstShard !== null && this.unsent.every(({ sent }) => coordinator.shardOfCall(sent) === firstShard))
      return false;
    const roundsMin = coordinator.pipelines.scriptThreshold.roundsAt(startedMs);
    const takesScripts =
      this.unsent.length * (1 + relayRounds) >= roundsMin && startedMs >= this.#trialsPausedUntilMs;
    let series = this.#series(takesScripts && coordinator.takesPipelinedScripts);
    if (series.hasScripts && series.roundCounts.at(-1)! < roundsMin) series = this.#series(false);
    const { calls, hasScripts, roundCounts, sizeBytes } = series;
    if (calls.length < 2 || roundCounts.at(-1)! < roundsPerTransaction || !coordinator.takesPipelines)
      return false;
    const places = this.unsent.splice(0, calls.length);
    const isWrite = places.some(({ request }) => request.isWrite);
    const allShards = hasScripts && coordinator.widensPipelines ? coordinator.shardsOf([]) : null;
    const listening = series.hasPublishers ? (allShards ?? []) : [];
    const shardIds = [...new Set([...calls.flatMap((call) => call.shardIds), ...listening])];
    for (const shardId of isWrite ? shardIds : []) node.remoteShards?.writesTo(client, shardId);
    this.#isInTransaction = true;
    coordinator.pipelines.submit({
      user: client.userId,
      protocol: client.protocol,
      calls,
      shardIds,
      isWrite,
      hasScripts,
      mayPublish: allShards?.every((shardId) => shardIds.includes(shardId)) === true,
      roundCount: roundCounts.at(-1)!,
      submittedMs: startedMs,
      load: Math.max(calls.length / batchCallsMax, sizeBytes / batchBytesMax),
      done: (result) => this.#ended(places, series, result, clock.monotonicMs() - startedMs),
    });
    return true;
  }

  #ended(places: readonly ShardPlace[], series: PlannedSeries, result: BatchResult, tookMs: number): void {
    const { answered, handedBack } = this.#options;
    this.#isInTransaction = false;
    const replies = typeof result === "string" ? [] : result.replies;
    if (replies.length < places.length) this.unsent = [...places.slice(replies.length), ...this.unsent];
    if (typeof result === "string") {
      // A trial limits the work of scripts, and a shorter series would get less for the same wait.
      if (!series.hasScripts || result === "refused")
        this.#callsMax = Math.max(shortenedCallsMin, places.length >> 2);
      this.#pausedUntilMs = this.#endOfPause(result === "refused" ? tookMs : 0);
      return handedBack();
    }
    this.#callsMax = Math.min(batchCallsMax, this.#callsMax + (this.#callsMax >> 3));
    const isCut = replies.length < places.length && !result.isFull;
    if (isCut && (series.roundCounts[replies.length - 1] ?? 0) < scriptRoundsMin)
      this.#trialsPausedUntilMs = this.#endOfPause(tookMs);
    answered(places.slice(0, replies.length), replies);
  }

  #endOfPause(wastedMs: number): number {
    return this.#options.clock.monotonicMs() + Math.max(pauseMsMin, pauseFactor * wastedMs);
  }

  /** The oldest commands, as far as they can be in one transaction. */
  #series(takesScripts: boolean): PlannedSeries {
    const { client, clock, node } = this.#options;
    const coordinator = node.crossShard!;
    const nowMs = clock.monotonicMs();
    const calls: PipelinedCall[] = [];
    const roundCounts: number[] = [];
    let [roundCount, sizeBytes] = [0, 0];
    /** The rounds up to the last script; 0 without one. The commands behind it could be a transaction of their own. */
    let roundsToScript = 0;
    /** The rounds up to the last relay; 0 without one. */
    let roundsToRelay = 0;
    for (const place of this.unsent) {
      if (calls.length === this.#callsMax || sizeBytes + place.sizeBytes > batchBytesMax) break;
      const call = this.#callOf(place);
      if (call === null || (nowMs < this.#trialsPausedUntilMs && hasRefusableShares(call))) break;
      const { command, shardIds, split } = call;
      const scripts = command.runsOthers === true ? pipelinedScriptsOf(client.context.commands, call) : [];
      const mayJoin = ({ args }: FoundCall): boolean =>
        takesScripts && coordinator.scripts.mayJoinPipeline(args, shardIds[0]!, nowMs);
      if (!scripts.every(mayJoin)) break;
      const last = calls.at(-1);
      const isAfterPublish = last?.command === publishCommand && command !== publishCommand;
      const isNewRound = shardIds[0] !== last?.shardIds[0] || isAfterPublish || last?.split != null;
      const isShared = scripts.length === 0 && roundCount - roundsToScript >= roundsPerTransaction;
      if (split !== null && !isShared) roundCount += splitRounds[place.sent.isWrite ? "write" : "read"];
      else if (isNewRound && !isShared) roundCount++;
      const publishes = scripts.some(({ args }) => coordinator.scripts.hasPublished(args));
      if (publishes && roundCount > roundsToRelay) roundsToRelay = roundCount += relayRounds;
      if (scripts.length > 0) roundsToScript = roundCount;
      sizeBytes += place.sizeBytes;
      calls.push(call);
      roundCounts.push(roundCount);
    }
    return {
      calls,
      roundCounts,
      sizeBytes,
      hasScripts: roundsToScript > 0,
      hasPublishers: roundsToRelay > 0,
    };
  }

  /** Null if the command cannot be in a transaction. */
  #callOf({ asker, sent }: ShardPlace): PipelinedCall | null {
    const { client, node } = this.#options;
    const coordinator = node.crossShard!;
    // A report of the keys that were read comes only with a reply of its own.
    if (asker !== client || sent.report !== null) return null;
    const { command, args, dbIndex } = sent;
    const keys = pipelinedKeysOf(client.context.commands, { command, args, dbIndex });
    if (keys === null) return null;
    const shardIds = coordinator.shardsOf(keys);
    if (shardIds !== null) return { command, args, dbIndex, keys, shardIds, split: null };
    const split =
      keys.length > 0 && coordinator.widensPipelines ? coordinator.splitOf({ command, args, dbIndex }) : null;
    return (
      split && { command, args, dbIndex, keys, shardIds: split.steps.map(({ shardId }) => shardId), split }
    );
  }
}
