// Clients whose next command waits for a leader, for a lock or for a slot migration. They are held for a while instead of failed: an
// election takes less time than most clients need to recover from an error.

import type { Clock } from "../base/clock.ts";
import type { Config } from "../config/config.ts";
import { pendingCount } from "../node/requests/pending-work.ts";
import type { Client } from "./client/client.ts";
import type { ShardQueues } from "./client/shard-queues.ts";

const checkIntervalMs = 50;

export class HeldClients {
  readonly #clock: Clock;
  readonly #config: Config;
  /** Since when each is held, on the monotonic clock. */
  readonly #sinceMs = new Map<Client, number>();
  readonly #stalledQueues = new Set<ShardQueues>();
  #isCheckPlanned = false;

  constructor(clock: Clock, config: Config) {
    this.#clock = clock;
    this.#config = config;
  }

  /** False while the command has to wait. After `leader-wait-timeout` it gets `refusal`, unless that is null. */
  hold(client: Client, args: readonly string[], refusal: string | null): boolean {
    const nowMs = this.#clock.monotonicMs();
    const sinceMs = this.#sinceMs.get(client);
    if (sinceMs === undefined) {
      this.#sinceMs.set(client, nowMs);
      this.#checkLater();
    }
    if (nowMs - (sinceMs ?? nowMs) < this.#config.get("leader-wait-timeout")) return false;
    if (pendingCount(client) > 0 || refusal === null) return false;
    // The client is not released, so the commands that it has sent meanwhile fail at once, instead of each waiting as long again.
    client.refuse(args, refusal);
    return true;
  }

  /** The client's command was taken, or the client has disconnected. Its next wait gets the full timeout. */
  release(client: Client): void {
    if (this.#sinceMs.size > 0) this.#sinceMs.delete(client);
  }

  /** The queues cannot send now. They are tried again at each check, and at the end of this turn if `isSoon`. */
  stall(queues: ShardQueues, isSoon: boolean): void {
    this.#stalledQueues.add(queues);
    this.#checkLater();
    if (isSoon) this.#clock.endOfTurn(() => queues.retry());
  }

  /** Lets every client try again. */
  resumeAll(): void {
    this.#retryStalled();
    for (const client of [...this.#sinceMs.keys()]) client.connection.resume();
  }

  #checkLater(): void {
    if (!this.#isCheckPlanned) this.#clock.after(checkIntervalMs, this.#check);
    this.#isCheckPlanned = true;
  }

  readonly #check = (): void => {
    this.#isCheckPlanned = false;
    const nowMs = this.#clock.monotonicMs();
    const limitMs = this.#config.get("leader-wait-timeout");
    this.#retryStalled();
    for (const [client, sinceMs] of [...this.#sinceMs]) {
      if (nowMs - sinceMs >= limitMs) client.connection.resume();
      // No more of its commands wait: the next one gets the full time again.
      if (!client.connection.isStalled) this.#sinceMs.delete(client);
    }
    if (this.#sinceMs.size + this.#stalledQueues.size > 0) this.#checkLater();
  };

  #retryStalled(): void {
    for (const queues of [...this.#stalledQueues]) {
      queues.retry();
      if (!queues.isStalled || queues.isClosed) this.#stalledQueues.delete(queues);
    }
  }
}
