// Keeps the order of a connection's commands across shards. Commands are under way to one shard at a time, and those for the next shard
// wait for their replies. A series that would take three or more such rounds runs as one transaction instead.
//
//   SET a  SET a2 │ LPUSH b        two rounds
//   SET a  SET b  SET c  SET a     one transaction

import type { Clock } from "../../base/clock.ts";
import { pipelinedKeysOf } from "../../shard-entries/cross-shard/pipelines.ts";
import { publishCommand } from "../../commands/pubsub/publishing.ts";
import type { ClusterNode } from "../../node/cluster-node.ts";
import {
  batchBytesMax,
  batchCallsMax,
  type BatchResult,
  type PipelinedCall,
} from "../../node/coordination/cross-shard/pipeline-batches.ts";
import type { Client } from "./client.ts";
import type { Place } from "./shard-place.ts";

export interface OrderedSenderOptions {
  readonly client: Client;
  readonly node: Pick<ClusterNode, "clusterId" | "crossShard" | "remoteShards">;
  readonly clock: Pick<Clock, "monotonicMs">;
  /** Whether any command is under way to a shard. */
  readonly isBusy: () => boolean;
  /** Sends one command; false if it cannot go, also because others are under way to another shard. */
  readonly send: (place: Place) => boolean;
  /** The commands have run as one transaction, with these encoded replies. */
  readonly answered: (places: readonly Place[], replies: readonly string[]) => void;
  /** Nothing of a transaction was executed: `advance` is to be called. */
  readonly handedBack: () => void;
}

/** As many as a transaction takes. */
const roundsPerTransaction = 3;
/** After a transaction could not run, commands go shard after shard for this long. */
const pauseMsMin = 250;
/** And at least so many times as long as a refused one took: it may have fetched all its values from the tier, and the next is nearly the same. */
const pauseFactor = 10;
/** A series may have failed for its length, as one that a busy shard cannot read in time. The next is a quarter as long, but not below this. */
const shortenedCallsMin = 64;

/** Owned by one client's `ShardQueues`. */
export class OrderedSender {
  /** The commands that have yet to be sent, oldest first. */
  unsent: Place[] = [];
  /** The newest commands went as a transaction, so the next pipeline is likely to, with its first commands for the own shard. */
  usesTransactions = false;
  readonly #options: OrderedSenderOptions;
  #isInTransaction = false;
  /** The newest command under way is a PUBLISH. */
  #isPublishing = false;
  /** A script that only reads is under way. It may have to be sent again with more keys, and must not see a later write then. */
  #hasOpenRead = false;
  #pausedUntilMs = 0;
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
  advance(): Place | null {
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
    const { answered, client, clock, handedBack, node } = this.#options;
    const coordinator = node.crossShard;
    if (this.unsent.length < 2 || coordinator === null || client.noTouch) return false;
    if (clock.monotonicMs() < this.#pausedUntilMs) return false;
    const { calls, roundCount, sizeBytes } = this.#series();
    if (roundCount < roundsPerTransaction || !coordinator.takesPipelines) return false;
    const places = this.unsent.splice(0, calls.length);
    const isWrite = places.some(({ request }) => request.isWrite);
    const shardIds = [...new Set(calls.flatMap((call) => call.shardIds))];
    for (const shardId of isWrite ? shardIds : [])
      if (shardId !== node.clusterId) node.remoteShards?.writesTo(client, shardId);
    const startedMs = clock.monotonicMs();
    const done = (result: BatchResult): void => {
      this.#isInTransaction = false;
      if (typeof result !== "string") {
        this.#callsMax = Math.min(batchCallsMax, this.#callsMax + (this.#callsMax >> 3));
        return answered(places, result);
      }
      this.#callsMax = Math.max(shortenedCallsMin, calls.length >> 2);
      this.unsent = [...places, ...this.unsent];
      const nowMs = clock.monotonicMs();
      const wastedMs = result === "refused" ? nowMs - startedMs : 0;
      this.#pausedUntilMs = nowMs + Math.max(pauseMsMin, pauseFactor * wastedMs);
      handedBack();
    };
    this.#isInTransaction = true;
    coordinator.pipelines.submit({
      user: client.user,
      protocol: client.protocol,
      calls,
      shardIds,
      isWrite,
      load: Math.max(calls.length / batchCallsMax, sizeBytes / batchBytesMax),
      done,
    });
    return true;
  }

  /** The oldest commands, as far as they can be in one transaction, and how many rounds they would take without one. */
  #series(): {
    readonly calls: readonly PipelinedCall[];
    readonly roundCount: number;
    readonly sizeBytes: number;
  } {
    const { client, node } = this.#options;
    const calls: PipelinedCall[] = [];
    let [roundCount, sizeBytes] = [0, 0];
    for (const { asker, sent, sizeBytes: bytes } of this.unsent) {
      const { command, args, dbIndex, report } = sent;
      if (calls.length === this.#callsMax || sizeBytes + bytes > batchBytesMax) break;
      // A report of the keys that were read comes only with a reply of its own.
      const keys =
        asker === client && report === null
          ? pipelinedKeysOf(client.context.commands, { command, args, dbIndex })
          : null;
      const shardIds = keys === null ? null : node.crossShard!.shardsOf(keys);
      if (keys === null || shardIds === null) break;
      const last = calls.at(-1);
      const isAfterPublish = last?.command === publishCommand && command !== publishCommand;
      if (shardIds[0] !== last?.shardIds[0] || isAfterPublish) roundCount++;
      sizeBytes += bytes;
      calls.push({ command, args, dbIndex, keys, shardIds });
    }
    return { calls, roundCount, sizeBytes };
  }
}
