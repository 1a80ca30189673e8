// The last step of a shutdown. A reply that is never sent can have the only copy of a popped element. So the node takes no more data
// commands, ends those that are blocked, and waits until every open reply has left. A client whose command was not executed sees only
// that its connection is closed, as with Redis.

import type { Clock, Timer } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import { pendingCount } from "../node/requests/pending-work.ts";
import type { Client } from "./client/client.ts";

export interface LastRepliesOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly clients: () => Iterable<Client>;
  /** Those of this node itself and of other nodes' clients, too. */
  readonly openRequests: () => number;
  /** While it is set, the node holds the data commands of its clients and of other nodes. */
  readonly setClosing: (isClosing: boolean) => void;
  /** As `CLIENT UNBLOCK id ERROR`. */
  readonly unblock: (client: Client, done: () => void) => void;
}

const pollMs = 5;

export class LastReplies {
  readonly #options: LastRepliesOptions;
  readonly #unblocking = new Set<Client>();
  #timer: Timer | null = null;

  constructor(options: LastRepliesOptions) {
    this.#options = options;
  }

  /** Calls `done` when nothing is open, which may be at once, or after `timeoutMs`. */
  deliver(timeoutMs: number, done: () => void): void {
    this.#timer?.cancel();
    this.#options.setClosing(true);
    this.#poll(this.#options.clock.monotonicMs() + timeoutMs, done);
  }

  /** The node takes commands again. */
  cancel(): void {
    this.#timer?.cancel();
    this.#options.setClosing(false);
  }

  #poll(untilMs: number, done: () => void): void {
    const { clients, clock, logger, openRequests } = this.#options;
    for (const client of [...clients()]) if (client.wait.isForKeys) this.#unblock(client);
    const owedCount = [...clients()].filter(isOwedReplies).length;
    if (owedCount + openRequests() > 0 && clock.monotonicMs() < untilMs) {
      this.#timer = clock.after(pollMs, () => this.#poll(untilMs, done));
      return;
    }
    if (owedCount > 0)
      logger.warning(
        `Closing ${owedCount} connections with open replies: the node has no leader, or the clients do not read`,
      );
    done();
  }

  /** The request may meet a leader change, and is then made again. */
  #unblock(client: Client): void {
    if (this.#unblocking.has(client)) return;
    this.#unblocking.add(client);
    client.wait.isEndedByShutdown = true;
    this.#options.unblock(client, () => this.#unblocking.delete(client));
  }
}

/** Subscribers, monitors and replicas always have more to get. */
function isOwedReplies(client: Client): boolean {
  if (pendingCount(client) > 0 || (client.wait.isForLater && client.wait.isForwarding)) return true;
  return client.outputBytes > 0 && client.type === "normal" && !client.inbox.isMonitor;
}
