// Orders published messages with the other commands of clients that see all shards as one server. A publisher gets its reply when the
// other shards have its message. A subscriber gets another shard's reply when this node has delivered the messages from before.

import type { CallOutcome } from "../../engine/slots/call-outcome.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { ShardCalls } from "../shard-calls.ts";
import { validateArgs } from "../../shard-entries/cross-shard/reads.ts";
import { relayedCommand } from "../../shard-entries/spreading.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { ShardEnvironment } from "../member.ts";

export interface MessageWaitsOptions extends Pick<ShardEnvironment, "clock" | "config"> {
  readonly calls: Pick<ShardCalls, "ask">;
  readonly keyspace: () => Keyspace;
  /** As `ClusterPort.catchUp`. */
  readonly catchUp: (done: () => void) => boolean;
}

/** Each `done` is called once in a later turn, also if a shard does not answer. */
export class MessageWaits {
  readonly #options: MessageWaitsOptions;
  /** The waits of this turn share one call for each shard. */
  readonly #publishers = new Map<ShardId, { index: number; readonly waiting: (() => void)[] }>();
  readonly #subscribers: (() => void)[] = [];
  /** By shard: the newest entry whose publisher was answered before all other shards had its messages. */
  readonly #unrelayed = new Map<ShardId, number>();

  constructor(options: MessageWaitsOptions) {
    this.#options = options;
  }

  /** Waits until the messages up to the entry at `index` of that shard are committed on the others. */
  afterRelay(shardId: ShardId, index: number, done: () => void): void {
    const known = this.#publishers.get(shardId);
    const publishers = known ?? { index, waiting: [] };
    publishers.index = Math.max(publishers.index, index);
    publishers.waiting.push(done);
    if (known !== undefined) return;
    this.#publishers.set(shardId, publishers);
    this.#options.clock.endOfTurn(() => {
      this.#publishers.delete(shardId);
      this.#ask(shardId, [relayedCommand.name, String(publishers.index)], ({ kind }) => {
        if (publishers.index >= (this.#unrelayed.get(shardId) ?? 0)) {
          if (kind === "done") this.#unrelayed.delete(shardId);
          else this.#unrelayed.set(shardId, publishers.index);
        }
        for (const each of publishers.waiting) each();
      });
    });
  }

  /** Whether a message that each shard publishes itself could overtake an acknowledged one. If so, the relays are asked for again. */
  hasUnrelayed(shardIds: readonly ShardId[]): boolean {
    for (const [shardId, index] of this.#unrelayed) {
      if (shardIds.includes(shardId)) this.afterRelay(shardId, index, () => undefined);
      else this.#unrelayed.delete(shardId);
    }
    return this.#unrelayed.size > 0;
  }

  /** Waits until this node has applied the messages that its shard has committed, or has prepared as a part of a transaction. */
  afterDelivery(done: () => void): void {
    const { catchUp, keyspace } = this.#options;
    this.#ask(keyspace().shard?.id ?? "", wholeReadArgs(), () => catchUp(done) || done());
  }

  /**
   * Waits until all shards have run the parts that they have prepared, or for half of `election-timeout`. A write's reply does not wait for
   * its parts, so their notifications can come later.
   */
  afterPrepared(done: () => void): void {
    const { calls, clock, config, keyspace } = this.#options;
    if (this.#subscribers.push(done) > 1) return;
    clock.endOfTurn(() => {
      const waiting = this.#subscribers.splice(0);
      const { shard } = keyspace();
      const shardIds = [shard?.id ?? "", ...(shard?.remoteShards.keys() ?? [])];
      const untilMs = clock.monotonicMs() + config.get("election-timeout") / 2;
      let openCount = shardIds.length;
      for (const shardId of shardIds)
        calls.ask({ shardId, args: wholeReadArgs(), isRepeatable: true, untilMs, abortAtMs: untilMs }, () => {
          if (--openCount === 0) for (const each of waiting) each();
        });
    });
  }

  /** As `ClusterPort.afterOwnParts`. */
  afterOwnParts(done: (haveRun: boolean) => void): void {
    const { calls, clock, config, keyspace } = this.#options;
    const untilMs = clock.monotonicMs() + config.get("election-timeout");
    const call = { shardId: keyspace().shard?.id ?? "", args: wholeReadArgs(), isRepeatable: true, untilMs };
    calls.ask({ ...call, abortAtMs: untilMs }, ({ kind }) => done(kind === "done"));
  }

  #ask(shardId: ShardId, args: readonly string[], done: (outcome: CallOutcome) => void): void {
    this.#options.calls.ask({ shardId, args, isRepeatable: true }, done);
  }
}

/** A read of the whole shard waits for all locks. */
function wholeReadArgs(): readonly string[] {
  return validateArgs({ keys: [], isWhole: true }, []);
}
