// The server's periodic work: garbage collection, samples for rates, and closing idle or slow clients. It runs less often while no client is active.

import { Spares } from "../base/spares.ts";
import type { Timer } from "../base/clock.ts";
import { bytesLeftBehind } from "../keyspace/left-behind.ts";
import { usedMemory } from "../keyspace/memory-limit.ts";
import { guestMsMax } from "./client/admission.ts";
import type { Memory } from "./metrics/memory-usage.ts";
import type { WorkloadHistory } from "./metrics/workload-history.ts";
import type { ServerOptions } from "./server-options.ts";
import type { Server } from "./server.ts";

/** Between two rounds of housekeeping: idle clients, soft limits, samples for rates. */
const housekeepingMs = 250;
/** The interval while the node is idle: each round wakes the process and opens files, which then takes 0.5 ms. */
const restMs = 5000;
/**
 * An idle node or a witness releases its mapped files if more than this is resident. Within seconds, an idle node maps about 33 MB
 * again, so it needs a higher limit after the first release: to release them repeatedly took a third of its CPU time.
 */
const fileBytesMax = { first: 32 * 1024 * 1024, again: 40 * 1024 * 1024 } as const;
/** In a larger process mapped files matter little, and measuring them makes the system scan all pages: 60 ms for 4 GB. */
const largeProcessBytes = 512 * 1024 * 1024;

export interface HousekeepingOptions extends ServerOptions {
  readonly memory: Memory;
  readonly history: WorkloadHistory;
}

/** One for each server. */
export class Housekeeping {
  readonly #server: Server;
  readonly #options: HousekeepingOptions;
  #timer: Timer | null = null;
  #isIdle = false;
  /** Mapped files have been released since the node became idle. */
  #hasReleased = false;
  #readsBeforeIdle = 0;
  #leftBytes = bytesLeftBehind();

  constructor(server: Server, options: HousekeepingOptions) {
    this.#server = server;
    this.#options = options;
  }

  start(): void {
    const { clock } = this.#options;
    const pauseMs = this.#isIdle ? restMs : housekeepingMs;
    const dueMs = clock.monotonicMs() + pauseMs;
    this.#timer = clock.after(pauseMs, () => {
      this.#run(dueMs);
      this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#isIdle = false;
  }

  /** Returns to the short interval, because the data may grow again. */
  wake(): void {
    if (!this.#isIdle) return;
    this.stop();
    this.start();
  }

  /** Bytes have arrived on a socket. Heartbeats of other nodes arrive on the same port, and do not count. */
  dataReceived(): void {
    if (this.#isIdle && this.#server.statistics.readsProcessed !== this.#readsBeforeIdle) this.wake();
  }

  #run(dueMs: number): void {
    const { clock, cluster, history, mappedFiles, memory, memoryBudget, status } = this.#options;
    const { garbageLimit, messaging, statistics } = this.#server;
    const nowMs = clock.monotonicMs();
    memory.collectYoung();
    garbageLimit.check();
    if (memoryBudget.isShort) memoryBudget.check();
    const { used, files, rss } = memory.usage(status.raftStatus().log.mappedBytes);
    memory.collectOld(used - (cluster.keyspace?.storedBytes ?? 0));
    statistics.sample(nowMs);
    history.poll(clock.wallMs());
    statistics.noteMemory(usedMemory(cluster.keyspace), used);
    messaging.publishNodeChanges();
    statistics.slowCommands.latency.note("event-loop", nowMs - dueMs);
    statistics.slowCommands.latency.note("aof-fsync-always", status.takeLongestSyncMs());
    this.#closeLateClients(nowMs);
    // Loading a snapshot into a tier leaves garbage without any client.
    this.#isIdle = this.#mayIdle && this.#leftBytes === bytesLeftBehind();
    this.#leftBytes = bytesLeftBehind();
    Spares.dropUnused();
    this.#readsBeforeIdle = statistics.readsProcessed;
    if (rss - files >= largeProcessBytes) mappedFiles.keepProgram();
    else this.#releaseFiles(files);
  }

  #releaseFiles(residentBytes: number): void {
    const { cluster, mappedFiles } = this.#options;
    this.#hasReleased &&= this.#isIdle;
    if (!this.#isIdle && !cluster.isWitness) return;
    if (residentBytes <= (this.#hasReleased ? fileBytesMax.again : fileBytesMax.first)) return;
    mappedFiles.release();
    this.#hasReleased = !cluster.isWitness;
  }

  /** No client has done anything for a while, and none has to be closed later. */
  get #mayIdle(): boolean {
    // Checking its log makes much of a witness's executable resident.
    if (this.#options.cluster.isWitness && this.#options.cluster.isLoading) return false;
    if (!this.#server.statistics.isQuiet || this.#options.config.get("timeout") > 0) return false;
    for (const client of this.#server.clients)
      if (client.outputBytes > 0 || client.connection.isGuest) return false;
    return true;
  }

  #closeLateClients(nowMs: number): void {
    const idleMsMax = this.#options.config.get("timeout") * 1000;
    for (const client of this.#server.clients) {
      const { connection } = client;
      if (client.outputBytes > 0) connection.checkUnreadOutput(nowMs);
      if (connection.isGuest && nowMs - client.createdAtMs > guestMsMax) connection.turnAway();
      const isExempt = idleMsMax === 0 || connection.isWaiting || client.type !== "normal";
      if (isExempt || !connection.isInactiveSince(nowMs - idleMsMax)) continue;
      this.#options.logger.verbose("Closing idle client");
      connection.close();
    }
  }
}
