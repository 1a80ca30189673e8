// The ways from this node to all shards, for local commands and for clients that listen.

import type { ShardsPort } from "../../engine/ports/shards-port.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { addressParts } from "../state/remote-shard.ts";
import { type KnownLevels, levelOfShard } from "../state/remote-levels.ts";
import { credentialsOf } from "../../node/configured.ts";
import type { ShardCalls } from "./cross-shard/shard-calls.ts";
import { IdleLines } from "./idle-lines.ts";
import type { RemoteShardCallOptions } from "./remote-shard-calls.ts";

export interface AllShardsOptions extends RemoteShardCallOptions {
  readonly calls: ShardCalls;
  readonly levels: () => KnownLevels;
}

/** One for each member. */
export class AllShards implements ShardsPort {
  readonly #options: AllShardsOptions;
  readonly #lines = new IdleLines();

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

  poll(
    address: string,
    args: readonly string[],
    timeoutMs: number,
    done: (answer: ReplyValue | null) => void,
  ): void {
    const { clock, config, network } = this.#options;
    const call = {
      clock,
      network,
      ...addressParts(address),
      credentials: credentialsOf(config),
      args,
      timeoutMs,
    };
    this.#lines.call(call, (answer) => done(answer.kind === "reply" ? answer.value : null));
  }

  levelOf(shardId: string): number {
    return levelOfShard(this.#options.levels(), shardId);
  }

  hangUp(): void {
    this.#lines.close();
  }
}
