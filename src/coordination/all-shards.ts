// How local commands and subscribed clients on this node reach all shards.

import type { ShardsPort } from "../engine/ports/shards-port.ts";
import { type CallOutcome, unsent } from "../engine/slots/call-outcome.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import { addressParts } from "../shard-state/remote-shard.ts";
import { type KnownLevels, levelOfShard } from "../shard-state/remote-levels.ts";
import { ConnectionPool } from "../calls/connection-pool.ts";
import { askEach, type ShardCalls } from "./shard-calls.ts";
import type { ShardEnvironment } from "./member.ts";
import { replyOf } from "../calls/node-call.ts";

export interface AllShardsOptions extends Pick<ShardEnvironment, "clock"> {
  readonly calls: ShardCalls;
  readonly levels: () => KnownLevels;
}

/** One for each member. */
export class AllShards implements ShardsPort {
  readonly #options: AllShardsOptions;
  readonly #pool = new ConnectionPool();

  constructor(options: AllShardsOptions) {
    this.#options = options;
  }

  askAll(
    args: readonly string[],
    timeoutMs: number,
    done: (replies: readonly (string | null)[]) => void,
  ): void {
    const { calls, clock } = this.#options;
    const { shard } = this.#options.levels();
    const ids = shard === null ? [] : [shard.id, ...shard.remoteShards.keys()];
    const untilMs = clock.monotonicMs() + timeoutMs;
    let outcomes: readonly CallOutcome[] = ids.map(() => unsent);
    // Unlike the calls, the timer ends even if the member stops.
    const end = (): void => {
      timer.cancel();
      cancel();
      done(outcomes.map(replyIn));
    };
    const timer = clock.after(timeoutMs, end);
    const all = ids.map((shardId) => ({ shardId, args, untilMs, isRepeatable: true }));
    const cancel = askEach(calls, all, (soFar, isLast) => {
      outcomes = soFar;
      if (isLast) end();
    });
  }

  ask(
    shardId: string,
    args: readonly string[],
    timeoutMs: number,
    done: (reply: string | null) => void,
  ): void {
    const { calls, clock } = this.#options;
    const untilMs = clock.monotonicMs() + timeoutMs;
    calls.ask({ shardId, args, untilMs, isRepeatable: true }, (outcome) => done(replyIn(outcome)));
  }

  poll(
    address: string,
    args: readonly string[],
    timeoutMs: number,
    done: (answer: ReplyValue | null) => void,
  ): void {
    const call = { address: addressParts(address), args, timeoutMs, pool: this.#pool };
    this.#options.calls.callNode(call, (answer) => done(replyOf(answer)));
  }

  levelOf(shardId: string): number {
    return levelOfShard(this.#options.levels(), shardId);
  }

  closeConnections(): void {
    this.#pool.close();
  }
}

function replyIn({ kind, reply }: CallOutcome): string | null {
  return kind === "unsent" ? null : reply;
}
