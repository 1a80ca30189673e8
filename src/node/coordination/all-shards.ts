// How local commands and subscribed clients on this node reach all shards.

import type { ShardsPort } from "../../engine/ports/shards-port.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { addressParts } from "../../shard-state/remote-shard.ts";
import { type KnownLevels, levelOfShard } from "../../shard-state/remote-levels.ts";
import { ConnectionPool } from "../requests/connection-pool.ts";
import type { ShardCalls } from "./shard-calls.ts";
import type { ShardEnvironment } from "./member.ts";
import { replyOf } from "../requests/node-call.ts";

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
    const replies = ids.map((): string | null => null);
    const untilMs = clock.monotonicMs() + timeoutMs;
    let openCount = ids.length;
    const end = (): void => {
      timer.cancel();
      for (const cancel of cancels) cancel();
      done(replies);
    };
    const timer = clock.after(timeoutMs, end);
    const cancels = ids.map((shardId, at) =>
      calls.ask({ shardId, args, untilMs, isRepeatable: true }, (reply) => {
        replies[at] = reply;
        if (--openCount === 0) end();
      }),
    );
  }

  ask(
    shardId: string,
    args: readonly string[],
    timeoutMs: number,
    done: (reply: string | null) => void,
  ): void {
    const { calls, clock } = this.#options;
    calls.ask({ shardId, args, untilMs: clock.monotonicMs() + timeoutMs, isRepeatable: true }, done);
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
