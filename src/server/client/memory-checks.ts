// Redis refuses a command that needs memory already when it is queued after MULTI. Only the leader of the command's shard knows whether memory
// is short, so any other process asks it, and holds the client meanwhile. It refuses only by an answer that is newer than the command. An answer
// that there is memory is reused until the shard could have filled it, so that a shard far below its limit is asked once a second.
// If memory runs out between two questions, or the leader does not answer, EXEC is refused instead.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import { integerIn } from "../../engine/slots/encoded-replies.ts";
import { headroomWord, type ShardLeaders } from "../../node/requests/leader-questions.ts";
import type { Client } from "./client.ts";

export interface MemoryChecksOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly node: { readonly leaders: ShardLeaders };
}

/** The assumed growth of a shard's data: 100 MB a second. */
const growthBytesPerMs = 100_000;
const reuseMsMax = 1000;

/** One for each process. */
export class MemoryChecks {
  readonly #options: MemoryChecksOptions;
  readonly #maxMemory: () => number;
  /** Until when each shard is taken to have memory, on the monotonic clock. */
  readonly #freeUntilMs = new Map<string, number>();
  readonly #waiting = new WeakSet<Client>();
  /** The client whose answer has just come, while its input is processed. */
  #answered: { readonly client: Client; readonly shardId: string; readonly isFull: boolean } | null = null;

  constructor(options: MemoryChecksOptions) {
    const { config } = options;
    this.#options = options;
    this.#maxMemory = config.watch("maxmemory");
    for (const name of ["maxmemory", "maxmemory-policy"] as const)
      config.onChange(name, () => this.#freeUntilMs.clear());
  }

  /** Whether the shard is out of memory. With `wait`, the client is resumed when that is known. */
  check(client: Client, shardId: string): "free" | "full" | "wait" {
    const { clock } = this.#options;
    if (this.#waiting.has(client)) return "wait";
    if (this.#maxMemory() === 0) return "free";
    const answered = this.#answered;
    if (answered?.client === client && answered.shardId === shardId) return answered.isFull ? "full" : "free";
    if (clock.monotonicMs() < (this.#freeUntilMs.get(shardId) ?? 0)) return "free";
    return this.#ask(client, shardId) ? "wait" : "free";
  }

  #ask(client: Client, shardId: string): boolean {
    const { clock, config, node } = this.#options;
    const askedMs = clock.monotonicMs();
    const question = { args: [headroomWord], waitMs: config.get("election-timeout") / 2, limitsReply: true };
    const cancel = node.leaders.ask(shardId, question, ({ kind, reply }) => {
      const headroomBytes = kind === "done" ? integerIn(reply) : Infinity;
      const sinceMs = kind === "done" ? askedMs : clock.monotonicMs();
      this.#freeUntilMs.set(shardId, sinceMs + Math.min(reuseMsMax, headroomBytes / growthBytesPerMs));
      clock.endOfTurn(() => {
        this.#waiting.delete(client);
        this.#answered = { client, shardId, isFull: headroomBytes < 0 };
        client.connection.resume();
        this.#answered = null;
      });
    });
    if (cancel !== null) this.#waiting.add(client);
    return cancel !== null;
  }
}
