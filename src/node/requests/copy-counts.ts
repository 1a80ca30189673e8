// WAIT on a node or a gateway. It asks the leader of each shard to which the client has written, also across a failover, and replies with
// the lowest count. For a shard whose leader does not answer in time, that is the number of copies that any committed write has.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import type { ClientPort } from "../../engine/ports/client-port.ts";
import { type CallOutcome, isTransient } from "../../engine/slots/call-outcome.ts";
import { integerIn } from "../../engine/slots/encoded-replies.ts";
import type { RemoteShardProxy } from "../../forwarding/remote-shard-proxy.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { WantedCopies } from "./copy-waits.ts";

/** `isFinal`: asking again would not tell more. */
export type Counted = (count: number, isFinal: boolean) => void;

export interface CopyCountsOptions {
  readonly clock: Clock;
  readonly config: Config;
  /** The id of the node's own shard, or of the gateway's home. */
  readonly homeId: () => ShardId;
  readonly remoteShards: () => Pick<RemoteShardProxy, "certainCopiesIn" | "shardsWrittenBy"> | null;
  /** As `certainCopies`, for the home. */
  readonly certainAtHome: () => number;
  /** Asks one shard once, and returns what cancels that. `counted` may be called at once, and after the cancellation. */
  readonly count: (
    client: ClientPort,
    shardId: ShardId,
    copies: WantedCopies,
    counted: Counted,
  ) => () => void;
}

const retryMs = 20;

/** One for each process. */
export class CopyCounts {
  readonly #options: CopyCountsOptions;
  /** By client, what ends its wait for each shard. */
  readonly #waits = new Map<object, Set<() => void>>();

  constructor(options: CopyCountsOptions) {
    this.#options = options;
  }

  /** As `ClusterPort.waitForCopies`. */
  wait(client: ClientPort, copies: WantedCopies, done: (count: number) => void): void {
    const { homeId, remoteShards } = this.#options;
    const shardIds = new Set(remoteShards()?.shardsWrittenBy(client));
    if (client.hasWrittenHome || shardIds.size === 0) shardIds.add(homeId());
    const counts: number[] = [];
    this.#waits.set(client, new Set());
    for (const shardId of shardIds)
      this.#waitFor(client, shardId, copies, (count) => {
        if (counts.push(count) < shardIds.size) return;
        this.#waits.delete(client);
        done(Math.min(...counts));
      });
  }

  /** Answers the client's wait now; false if it has none. */
  end(client: object): boolean {
    const ends = this.#waits.get(client);
    for (const end of [...(ends ?? [])]) end();
    return ends !== undefined;
  }

  #waitFor(
    client: ClientPort,
    shardId: ShardId,
    { timeoutMs, wanted }: WantedCopies,
    done: (count: number) => void,
  ): void {
    const { certainAtHome, clock, config, count, homeId, remoteShards } = this.#options;
    const ends = this.#waits.get(client)!;
    const untilMs = timeoutMs === 0 ? Infinity : clock.monotonicMs() + timeoutMs;
    let known = shardId === homeId() ? certainAtHome() : (remoteShards()?.certainCopiesIn(shardId) ?? 0);
    let cancel: (() => void) | null = null;
    const end = (): void => {
      if (!ends.delete(end)) return;
      limit?.cancel();
      // This node's own count comes with the cancellation.
      cancel?.();
      done(known);
    };
    const ask = (): void => {
      const leftMs = timeoutMs === 0 ? 0 : Math.max(1, Math.ceil(untilMs - clock.monotonicMs()));
      if (ends.has(end)) cancel = count(client, shardId, { wanted, timeoutMs: leftMs }, counted);
    };
    const counted: Counted = (copies, isFinal) => {
      known = Math.max(known, copies);
      if (isFinal || known >= wanted || clock.monotonicMs() >= untilMs) end();
      else if (ends.has(end)) clock.after(retryMs, ask);
    };
    const limitMs = config.get("election-timeout") / 2 + (known >= wanted ? 0 : timeoutMs || Infinity);
    const limit = limitMs > timerMsMax ? null : clock.after(limitMs, end);
    ends.add(end);
    ask();
  }
}

/** A longer wait has no limit here. */
const timerMsMax = 2 ** 31 - 1;

/** Passes the outcome of a question for a count to `counted`. */
export function countedBy(counted: Counted): (outcome: CallOutcome) => void {
  return (outcome) =>
    outcome.kind === "done" ? counted(integerIn(outcome.reply), false) : counted(0, !isTransient(outcome));
}
