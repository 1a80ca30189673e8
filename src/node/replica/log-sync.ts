// When the log is synced, and how the Raft core learns of that. One sync runs at a time, and what arrives meanwhile forms the next entry
// (group commit). A leader syncs in the background. So does a follower, which meanwhile applies earlier entries: that gives 12 % more SETs a
// second with 50 clients, and 10 to 30 % with pipelines of 16. A follower syncs a small entry on the event loop, which is quicker (0.18 ms
// against 0.22 ms through the thread pool, and 10 % more SETs a second with one client). So does the only member of a cluster on a fast
// disk: it has nothing to send meanwhile, and saves two thread switches. No node syncs on the event loop while its disk is slow, because it
// has to answer heartbeats, or during a snapshot, when a sync can take 50 ms and more.
//
// A leader with followers gains nothing by syncing on the loop: in a bare replicated write, both ways take 0.44 ms. And a disk that
// stalls would stop it, while the followers could commit without that disk.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Raft } from "../../raft/raft.ts";
import type { LogIndex, Term } from "../../raft/types.ts";
import type { DiskError } from "../../storage/disk/disk.ts";
import type { Log } from "../../storage/log/log.ts";
import type { WriteTrace } from "../requests/write-trace.ts";
import { slowSyncMs, SyncStatistics } from "./sync-statistics.ts";

export interface LogSyncOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly raft: Raft;
  readonly log: Log;
  /** When it is off, written entries count as stable without a sync. */
  readonly fsync: () => boolean;
  readonly isWritingSnapshot: () => boolean;
  readonly trace?: WriteTrace;
  readonly events: LogSyncEvents;
}

export interface LogSyncEvents {
  /** The core has been told that more entries are stable, and its `Ready` has to be handled. */
  stable(): void;
  /** The same, by a sync in the background: a turn may begin. */
  stableLater(): void;
  /** The disk has failed. */
  failed(error: unknown): void;
}

/** From this duration of a sync on, the disk counts as slow. */
const slowDiskMs = 10;
/** How far a leader's slow disk may fall behind its followers. At twice this size the compactor begins no snapshot. */
const unsyncedBytesMax = 8 * 1024 * 1024;
/** The throughput of a disk that is slow but not stalled. */
const slowBytesPerMs = 50_000;
/** A follower syncs more than this in the background. */
const syncedAtOnceBytesMax = 4096;
/** The only member of a cluster syncs up to this much on the loop, if its last sync took less than this long: reads wait meanwhile. */
const syncedAloneBytesMax = 256 * 1024;
const fastDiskMs = 1;

/** The syncs of one replica's log; see the file's header. */
export class LogSync {
  readonly statistics = new SyncStatistics();
  readonly #options: LogSyncOptions;
  /** When the sync under way in the background began; null when there is none. */
  #startedMs: number | null = null;
  /** How long the last one took. */
  #lastMs = 0;
  /** When a slow disk would have finished the current sync. */
  #dueMs = 0;
  #loopDueMs = Infinity;
  /** For how long the loop could not have seen the end of the current sync. */
  #lateMs = 0;
  /** A sync has been requested, which counts even with log-fsync off. */
  #isWanted = false;
  #stopped = false;

  constructor(options: LogSyncOptions) {
    this.#options = options;
  }

  /** A sync is under way in the background. */
  get isUnderWay(): boolean {
    return this.#startedMs !== null;
  }

  /** For how long the sync in the background has been under way; 0 when there is none. */
  get pendingMs(): number {
    return this.#startedMs === null ? 0 : this.#options.clock.monotonicMs() - this.#startedMs;
  }

  /** The last sync took long, or the current one does. */
  get isSlow(): boolean {
    return this.#lastMs >= slowDiskMs || this.pendingMs >= slowDiskMs;
  }

  /** Whether a leader may propose more before the current sync has ended, and leave it to the followers to commit that. */
  get mayFallBehind(): boolean {
    const { log } = this.#options;
    if (!this.isSlow) return false;
    // A segment that fills up before the previous one is durable has to be synced on the loop.
    return log.sizeBytesAfter(log.durableIndex) < Math.min(unsyncedBytesMax, log.activeSegmentBytes / 2);
  }

  /** Term and vote were saved in `tookMs`, on the same disk. */
  noteHardStateSync(tookMs: number): void {
    this.#lastMs = tookMs;
    this.statistics.recordRecent(tookMs, this.#options.clock.monotonicMs());
    if (tookMs > slowSyncMs)
      this.#options.logger.warning(
        `Slow sync of term and vote: ${Math.round(tookMs)} ms. Is the disk overloaded?`,
      );
  }

  /** By how much the current sync exceeds the time that a slow disk would need for it; 0 if it does not. */
  get overdueMs(): number {
    return this.#startedMs === null ? 0 : Math.max(0, this.#options.clock.monotonicMs() - this.#dueMs);
  }

  /** The loop is to run again by `dueMs`. The time by which it is late, as in a long command, is not reported as the disk's. */
  expectLoop(dueMs: number): void {
    this.#addLateTime();
    this.#loopDueMs = dueMs;
  }

  #addLateTime(): void {
    if (this.#startedMs === null) return;
    const lateMs = this.#options.clock.monotonicMs() - Math.max(this.#loopDueMs, this.#startedMs);
    if (lateMs > 0) this.#lateMs += lateMs;
  }

  /** No further events are reported. */
  stop(): void {
    this.#stopped = true;
  }

  /** The next `begin` syncs the log, even with log-fsync off. Returns whether that would start a sync now. */
  want(): boolean {
    const { log } = this.#options;
    this.#isWanted = true;
    return !this.isUnderWay && log.durableIndex < log.lastIndex;
  }

  /** Starts a sync of what is not synced yet, unless one is under way. */
  begin(): void {
    const { clock, fsync, log, trace } = this.#options;
    if (this.#stopped || this.isUnderWay) return;
    const isUsual = fsync();
    if (!isUsual) this.#trustUnsynced();
    if (this.#stopped || (!isUsual && !this.#isWanted) || log.durableIndex >= log.lastIndex) return;
    this.#isWanted = false;
    const sizeBytes = log.sizeBytesAfter(log.durableIndex);
    if (isUsual && this.#isSyncedAtOnce(sizeBytes)) return this.now();
    this.#startedMs = clock.monotonicMs();
    this.#lateMs = 0;
    if (trace?.isOn === true) trace.mark("syncing", log.lastIndex);
    this.#dueMs = this.#startedMs + sizeBytes / slowBytesPerMs;
    log.syncInBackground((error, index, term) => this.#ended(error, index, term));
  }

  #isSyncedAtOnce(sizeBytes: number): boolean {
    const { isWritingSnapshot, log, raft } = this.#options;
    if (log.isNaming || this.isSlow || isWritingSnapshot()) return false;
    if (raft.role !== "leader") return sizeBytes <= syncedAtOnceBytesMax;
    if (this.#lastMs >= fastDiskMs || sizeBytes > syncedAloneBytesMax) return false;
    for (const { id, staysLearner } of raft.membership.members)
      if (id !== raft.id && staysLearner !== true) return false;
    return true;
  }

  /** Syncs on the loop, and tells the core until it has nothing left to store. */
  now(): void {
    const { clock, events, log, raft, trace } = this.#options;
    while (log.durableIndex < log.lastIndex && !this.#stopped) {
      const startedMs = clock.monotonicMs();
      if (trace?.isOn === true) trace.mark("syncing", log.lastIndex);
      try {
        log.sync();
      } catch (error) {
        events.failed(error);
        return;
      }
      const tookMs = this.#note(startedMs);
      if (trace?.isOn === true) trace.mark("synced", log.lastIndex);
      raft.stable(log.lastIndex, log.termAt(log.lastIndex));
      trace?.longWaits.synced(tookMs);
      events.stable();
    }
  }

  /** With log-fsync off what is written counts as stable, also what came in while it was still on. */
  #trustUnsynced(): void {
    const { events, log, raft } = this.#options;
    const { lastIndex } = log;
    if (raft.stableIndex >= lastIndex) return;
    try {
      // Unwritten entries would otherwise be lost with the process.
      if (log.isNaming) log.sync();
      else log.requireFiles(raft.stableIndex);
    } catch (error) {
      return events.failed(error);
    }
    raft.stable(lastIndex, log.termAt(lastIndex));
    events.stable();
  }

  #ended(error: DiskError | null, index: LogIndex, term: Term): void {
    const { events, raft, trace } = this.#options;
    const startedMs = this.#startedMs ?? 0;
    this.#addLateTime();
    this.#startedMs = null;
    if (this.#stopped) return;
    if (error !== null) return events.failed(error);
    const tookMs = this.#note(startedMs, this.#lateMs);
    if (trace?.isOn === true) trace.mark("synced", index);
    raft.stable(index, term);
    trace?.longWaits.synced(tookMs);
    if (trace?.isOn === true) trace.markCommitted();
    events.stableLater();
  }

  /** Returns how long the sync took that has ended. */
  #note(startedMs: number, lateMs = 0): number {
    const nowMs = this.#options.clock.monotonicMs();
    this.#lastMs = nowMs - startedMs;
    // Short delays cannot be told from a sync that is still running.
    const tookMs = this.#lastMs - (lateMs > slowDiskMs ? lateMs : 0);
    this.statistics.note(tookMs);
    this.statistics.recordRecent(tookMs, nowMs);
    if (tookMs > slowSyncMs)
      this.#options.logger.warning(`Slow log sync: ${Math.round(tookMs)} ms. Is the disk overloaded?`);
    return tookMs;
  }
}
