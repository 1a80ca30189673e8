// Closes clients for the memory that they take: one whose unsent replies exceed client-output-buffer-limit, and the largest ones when all
// together exceed maxmemory-clients, or the memory of the process. As in Redis, replies count before the socket has been offered them: the system would take megabytes.

import type { Clock } from "../../base/clock.ts";
import { humanBytes } from "../../base/numbers/human-bytes.ts";
import { type MemoryBudget, reserveShare } from "../../base/memory-budget.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Statistics } from "../metrics/statistics.ts";
import type { Client } from "./client.ts";

export interface ClientMemoryOptions {
  readonly config: Config;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
  readonly memoryBudget: MemoryBudget;
  readonly statistics: Statistics;
  readonly clients: ReadonlyMap<number, Client>;
}

/** Redis does not count so much of a client's replies. */
const uncountedReplyBytes = 16 * 1024;
/** A lower maxmemory-clients would leave no connection with which to raise it. */
const limitBytesMin = 128 * 1024;
/** What a smaller client leaves is mostly young garbage. */
const droppedBytesMin = 256 * 1024;
/** To close a smaller client would free next to nothing. */
export const closedBytesMin: number = 32 * 1024;
/** A client that has neither sent nor taken a byte for so long is stalled. */
const stalledMs = 1000;
/**
 * While memory is short, a client is closed once this share of the reserve is in use. The large reply of an active client may have taken all
 * that was left. That of a write may have elements which are nowhere else, so its client is closed only to save the process.
 */
const closingShares = {
  stalled: -Infinity,
  active: 1 / 8,
  stalledWriter: 1 / 4,
  activeWriter: 1 / 2,
} as const;

/** The memory of all clients of one node. */
export class ClientMemory {
  /** The memory that large clients took when they were closed, since the start. Only a full collection of garbage frees it. */
  droppedBytes = 0;
  readonly #options: ClientMemoryOptions;
  /** 0 for none; nothing is counted then. */
  #limitBytes = 0;
  /** What each client took when it was last checked, and the sum of that. */
  readonly #counted = new Map<Client, number>();
  #totalBytes = 0;

  constructor(options: ClientMemoryOptions) {
    this.#options = options;
    this.#adoptLimit();
    options.memoryBudget.onShortage(() => this.#relieve());
    for (const name of ["maxmemory-clients", "maxmemory"] as const)
      options.config.onChange(name, () => this.#adoptLimit());
  }

  /** To be called before the client's replies are sent. */
  beforeFlush(client: Client): void {
    // The parts of a snapshot are no replies to an application.
    if (client.outputBytes > uncountedReplyBytes && client.lastCommand !== "raft.snapshot")
      client.connection.checkOutputLimit();
    this.check(client);
  }

  /** The client may take more than before. O(1), and O(clients log clients) when the sum has reached the limit. */
  check(client: Client): void {
    if (this.#limitBytes === 0 || this.#options.clients.get(client.id) !== client) return;
    this.#count(client);
    if (this.#totalBytes > this.#limitBytes) this.#evict();
  }

  /** Closes the clients that hold most, unless collecting garbage is enough. O(clients log clients). */
  #relieve(): void {
    const { clients, clock, logger, memoryBudget, statistics } = this.#options;
    const stalledSinceMs = clock.monotonicMs() - stalledMs;
    const { usedReserveShare } = memoryBudget;
    const large = [...clients.values()]
      .map((client) => holdingOf(client, client.connection.isInactiveSince(stalledSinceMs)))
      .filter(
        ({ bytes, client, share }) => bytes >= closedBytesMin && !client.noEvict && share <= usedReserveShare,
      )
      .toSorted((one, other) => one.share - other.share || other.bytes - one.bytes);
    if (large.length === 0) return;
    memoryBudget.collectGarbage(true);
    if (!memoryBudget.isShort) return;
    const reserveBytes = memoryBudget.marginBytes * reserveShare;
    let { spareBytes } = memoryBudget;
    for (const { bytes, client, share } of large) {
      // Others free more than enough, so that the next client is not closed a moment later.
      if (spareBytes >= (client.connection.holdsWriteReply ? -share : 1) * reserveBytes) break;
      logger.warning(
        `Closing a client that holds ${humanBytes(bytes)}, because no memory is left: ${client.describe()}`,
      );
      statistics.evictedClients++;
      client.connection.close();
      spareBytes += bytes;
    }
    memoryBudget.collectGarbage(true);
  }

  /** The client is gone. */
  forget(client: Client): void {
    const bytes = totalBytesOf(client);
    if (bytes >= droppedBytesMin) this.droppedBytes += bytes;
    this.#totalBytes -= this.#counted.get(client) ?? 0;
    this.#counted.delete(client);
  }

  #adoptLimit(): void {
    const { config, clients } = this.#options;
    const text = config.get("maxmemory-clients");
    const bytes = text.endsWith("%") ? (config.get("maxmemory") * Number.parseInt(text)) / 100 : Number(text);
    this.#limitBytes = bytes === 0 ? 0 : Math.max(bytes, limitBytesMin);
    if (this.#limitBytes > 0) for (const client of clients.values()) this.#count(client);
  }

  #count(client: Client): void {
    const bytes = client.noEvict ? 0 : totalBytesOf(client);
    this.#totalBytes += bytes - (this.#counted.get(client) ?? 0);
    this.#counted.set(client, bytes);
  }

  #evict(): void {
    const { logger, statistics } = this.#options;
    // Replies may have left since.
    for (const client of this.#counted.keys()) this.#count(client);
    if (this.#totalBytes <= this.#limitBytes) return;
    for (const [client] of [...this.#counted].sort(([, one], [, other]) => other - one)) {
      if (this.#totalBytes <= this.#limitBytes) return;
      logger.notice(`Evicting client: ${client.describe()}`);
      statistics.evictedClients++;
      client.connection.close();
    }
  }
}

interface Holding {
  readonly client: Client;
  readonly bytes: number;
  /** One of `closingShares`. */
  readonly share: number;
}

/** What closing the client would free. The input of an active client is limited by the window, unless the client is blocked. */
function holdingOf(client: Client, isStalled: boolean): Holding {
  const { inbox, outputBytes, transaction, wait } = client;
  const bufferedBytes = isStalled || wait.isForOthers ? totalBytesOf(client) : outputBytes;
  const { active, activeWriter, stalled, stalledWriter } = closingShares;
  const [ifStalled, ifActive] = client.connection.holdsWriteReply
    ? [stalledWriter, activeWriter]
    : [stalled, active];
  const share = isStalled ? ifStalled : ifActive;
  return { client, share, bytes: bufferedBytes + inbox.subscribedBytes + transaction.watchedBytes };
}

/** `tot-mem` of CLIENT LIST. */
export function totalBytesOf(client: Client): number {
  const { inputBytes, argumentBytes, outputBytes, replyBuffer, transaction } = client;
  const requestBytes = inputBytes + argumentBytes + transaction.queuedBytes;
  return requestBytes + Math.max(replyBuffer.bytes, outputBytes) + client.connection.socketBytes;
}
