// Clients whose next command waits for a leader, for a lock or for a slot migration. They are held for a while instead of failed: an
// election takes less time than most clients need to recover from an error.

import type { Clock } from "../base/clock.ts";
import type { Config } from "../config/config.ts";
import { errors } from "../resp/errors.ts";
import type { Client } from "./client/client.ts";
import { argsWithRest, beginBlocking, blockingOf, verdictOnHeld } from "./client/held-blocking.ts";
import type { Request } from "../engine/requests/request.ts";
import type { ShardQueues } from "./client/shard-queues.ts";
import type { Outcome } from "./client/start-rule.ts";

interface Hold {
  /** Since when its wait counts towards the timeout, on the monotonic clock. */
  sinceMs: number;
  /** The command at hand waits until its own timeout. */
  isBlocking: boolean;
}

const checkIntervalMs = 50;

export class HeldClients {
  readonly #clock: Clock;
  readonly #config: Config;
  readonly #holds = new Map<Client, Hold>();
  readonly #stalledQueues = new Set<ShardQueues>();
  #isCheckPlanned = false;

  constructor(clock: Clock, config: Config) {
    this.#clock = clock;
    this.#config = config;
  }

  /**
   * After `leader-wait-timeout` the command gets `refusal`; the time in which that is null does not count.
   * With a `request`, it may wait for its own timeout instead: held-blocking.ts.
   */
  hold(
    client: Client,
    args: readonly string[],
    refusal: string | null,
    request: Request | null = null,
  ): Outcome {
    const nowMs = this.#clock.monotonicMs();
    const hold = this.#holds.get(client) ?? { sinceMs: nowMs, isBlocking: false };
    this.#holds.set(client, hold);
    this.#checkLater();
    if (refusal === null) hold.sinceMs = nowMs;
    const isOverdue = nowMs - hold.sinceMs >= this.#config.get("leader-wait-timeout");
    let verdict = isOverdue ? "refuse" : "wait";
    const blocking = request === null ? null : blockingOf(client, request);
    if (request !== null && blocking !== null) {
      hold.isBlocking = blocking.isDelayed = true;
      verdict = verdictOnHeld(client, request, isOverdue);
    }
    if (verdict === "wait" || !client.queue.isEmpty || refusal === null) return "waits";
    hold.isBlocking = false;
    // The client is not released, so the commands that it has sent meanwhile fail at once, instead of each waiting as long again.
    if (verdict === "refuse") client.refuse(args, refusal);
    else client.timeOut();
    return "started";
  }

  /**
   * For each dispatch of a command that may block. One that was held or returned gets the rest of its time. True if it has been answered
   * instead, because of CLIENT UNBLOCK.
   */
  endsBlocking(client: Client, request: Request): boolean {
    const nowMs = this.#clock.monotonicMs();
    const blocking = beginBlocking(client, request, nowMs);
    if (blocking?.isDelayed !== true) return false;
    request.args = argsWithRest(client, request, nowMs);
    if (blocking.unblocking === null || !client.queue.isEmpty) return false;
    blocking.isUnblocked = true;
    this.release(client);
    if (blocking.unblocking === "error") client.refuse(request.args, errors.unblocked);
    else client.timeOut();
    return true;
  }

  /** The client's command was taken, or the client has disconnected. Its next wait gets the full timeout. */
  release(client: Client): void {
    if (this.#holds.size > 0) this.#holds.delete(client);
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
    for (const client of [...this.#holds.keys()]) client.connection.resume();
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
    for (const [client, { isBlocking, sinceMs }] of [...this.#holds]) {
      const isOverdue = nowMs - sinceMs >= limitMs;
      // As for any blocked command, the end of the input means that the client has gone.
      if (isOverdue && isBlocking && client.queue.isEmpty && client.hasGone()) continue;
      if (isOverdue || isBlocking) client.connection.resume();
      // No more of its commands wait: the next one gets the full time again.
      if (!client.connection.isStalled) this.#holds.delete(client);
    }
    if (this.#holds.size + this.#stalledQueues.size > 0) this.#checkLater();
  };

  #retryStalled(): void {
    for (const queues of [...this.#stalledQueues]) {
      queues.retry();
      if (!queues.isStalled || queues.isClosed) this.#stalledQueues.delete(queues);
    }
  }
}
