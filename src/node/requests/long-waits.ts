// Finds what slow commits waited for: a disk, the network, or the CPU. A write is committed when the last node that its majority needed has
// stored it, so whatever delayed that node delayed the write.
//
//   this node      what it computed meanwhile, or waited for the CPU, does not count as disk time, though the sync may have ended only then
//   another node   tells how long its disk took; the rest went to the CPU if that node's heartbeat thread had to speak for it, or if this
//                  one computed nearly all the time, so that it may have seen the answer late; else to the network
//
// It reads the clock once when an entry is proposed, and once when it is committed.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import type { LogIndex, Message, NodeId } from "../../raft/types.ts";
import type { LongWait, Request } from "../../engine/requests/request.ts";

export interface PastWait {
  readonly wait: LongWait;
  /** On the monotonic clock. */
  readonly endedMs: number;
}

export interface LongWaitsOptions {
  readonly clock: Pick<Clock, "monotonicMs" | "processorTime">;
  readonly id: NodeId;
  readonly commitIndex: () => LogIndex;
  readonly config: Config;
  /** Whether leaders understand how long a follower's disk took. */
  readonly mayTell: () => boolean;
}

/** How many of the newest uncommitted entries are tracked. */
const entriesMax = 4096;
/** The interval between two readings of the CPU time, each of which costs 10 µs. */
const cpuPollMs = 25;
/** A node that computes for this share of an interval has hardly read its sockets. */
const heldUpPart = 0.9;
/** Faster syncs are not reported to the leader. */
const reportedSyncMsMin = 5;

export class LongWaits {
  readonly #options: LongWaitsOptions;
  /** What SLOWLOG and LATENCY keep. */
  readonly #loggedMicros: () => number;
  readonly #eventMs: () => number;
  /** By place: the index of an entry, and when it was proposed. */
  readonly #indexes = new Float64Array(entriesMax);
  readonly #proposedMs = new Float64Array(entriesMax);
  /** The first entry proposed here that is not committed; 0 for none. */
  #oldest: LogIndex = 0;
  /** The wait of the last committed entry that was slow, until that entry is applied. */
  #found: LongWait | null = null;
  #foundIndex: LogIndex = 0;
  /** The CPU time at the last reading, null if it is unavailable, and the time of that reading. */
  #cpuMs: number | null = null;
  #cpuPolledAtMs = 0;
  /** For how long the disk of each has worked while the oldest entry waited. */
  readonly #diskMs = new Map<NodeId, number>();
  /** When the heartbeat threads of others last spoke for them. */
  readonly #busyAtMs = new Map<NodeId, number>();
  #last: PastWait | null = null;
  /** Of this node's last sync, until the leader is told. */
  #syncMs = 0;

  constructor(options: LongWaitsOptions) {
    this.#options = options;
    this.#loggedMicros = options.config.watch("slowlog-log-waiting-longer-than");
    this.#eventMs = options.config.watch("latency-monitor-threshold");
  }

  /** The threshold for a long wait, in milliseconds. */
  get #thresholdMs(): number {
    const loggedMicros = this.#loggedMicros();
    return Math.min(this.#eventMs() || Infinity, loggedMicros < 0 ? Infinity : loggedMicros / 1000);
  }

  // ── On a leader ─────────────────────────────────────────────────────────────────────────────────────────────────

  /** An entry was proposed here. */
  proposed(index: LogIndex): void {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const place = index % entriesMax;
    this.#indexes[place] = index;
    this.#proposedMs[place] = nowMs;
    if (this.#oldest === 0) this.#oldest = index;
    if (nowMs - this.#cpuPolledAtMs < cpuPollMs) return;
    this.#cpuPolledAtMs = nowMs;
    this.#cpuMs = this.#cpuNowMs;
  }

  /** Another node has answered, which may have committed entries. */
  heard(message: Message): void {
    if (message.kind !== "AppendEntriesResponse" || !message.success) return;
    const { from, matchIndex, round, diskMs = 0 } = message;
    // A message of a heartbeat thread acknowledges no entry and no round.
    if (matchIndex === 0 && round === 0) this.#busyAtMs.set(from, this.#options.clock.monotonicMs());
    else this.#stored(from, diskMs);
  }

  /** This node's disk has taken `tookMs` to store entries, which may have committed them. */
  synced(tookMs: number): void {
    this.#syncMs = tookMs;
    this.#stored(this.#options.id, tookMs);
  }

  #stored(nodeId: NodeId, tookMs: number): void {
    const oldest = this.#oldest;
    if (oldest === 0) return;
    const commitIndex = this.#options.commitIndex();
    const place = oldest % entriesMax;
    const isKnown = this.#indexes[place] === oldest;
    if (tookMs >= reportedSyncMsMin && isKnown) this.#recordDisk(nodeId, tookMs, this.#proposedMs[place]!);
    if (commitIndex < oldest) return;
    const next = commitIndex + 1;
    this.#oldest = this.#indexes[next % entriesMax] === next ? next : 0;
    if (isKnown) this.#committed(oldest, nodeId, this.#proposedMs[place]!);
    if (this.#diskMs.size > 0) this.#diskMs.clear();
  }

  #recordDisk(nodeId: NodeId, tookMs: number, sinceMs: number): void {
    const waitedMs = this.#options.clock.monotonicMs() - sinceMs;
    // The sync may have begun for earlier entries.
    this.#diskMs.set(nodeId, Math.min(waitedMs, tookMs + (this.#diskMs.get(nodeId) ?? 0)));
  }

  /** The entry at `index`, proposed at `sinceMs`, had to wait for `nodeId` last. */
  #committed(index: LogIndex, nodeId: NodeId, sinceMs: number): void {
    const totalMs = this.#options.clock.monotonicMs() - sinceMs;
    if (totalMs < this.#thresholdMs) return;
    const computedMs = this.#computedMs(totalMs);
    const isOwn = nodeId === this.#options.id;
    const diskMs = Math.min(this.#diskMs.get(nodeId) ?? 0, isOwn ? totalMs - computedMs : totalMs);
    const restMs = totalMs - diskMs;
    const isBusy = isOwn || (this.#busyAtMs.get(nodeId) ?? -Infinity) >= sinceMs;
    const processorMs = isBusy || computedMs >= heldUpPart * totalMs ? restMs : 0;
    this.#found = { totalMs, diskMs, networkMs: restMs - processorMs, processorMs, nodeId };
    this.#foundIndex = index;
    this.#last = { wait: this.#found, endedMs: sinceMs + totalMs };
  }

  /** The last wait that was long, of any write; null when there was none. */
  get last(): PastWait | null {
    return this.#last;
  }

  /** For about how much of the last `totalMs` this thread has used a CPU or waited for one. */
  #computedMs(totalMs: number): number {
    const nowMs = this.#cpuNowMs;
    return nowMs === null || this.#cpuMs === null ? 0 : Math.min(totalMs, nowMs - this.#cpuMs);
  }

  get #cpuNowMs(): number | null {
    const time = this.#options.clock.processorTime?.() ?? null;
    return time === null ? null : time.usedMs + time.waitedMs;
  }

  /** The entry at `index` is about to be applied: tells the first of its writes if they had to wait for long. */
  tell(requests: readonly Request[], index: LogIndex): void {
    if (this.#found === null || index < this.#foundIndex) return;
    const write = requests.find(({ isWrite }) => isWrite);
    if (write !== undefined && index === this.#foundIndex) write.longWait = this.#found;
    this.#found = null;
  }

  // ── On a follower ───────────────────────────────────────────────────────────────────────────────────────────────

  /** The same message; with how long the disk took, when an answer had to wait for that. */
  explain(message: Message): Message {
    if (this.#syncMs < reportedSyncMsMin || message.kind !== "AppendEntriesResponse") return message;
    const diskMs = Math.round(this.#syncMs);
    this.#syncMs = 0;
    return message.success && this.#options.mayTell() ? { ...message, diskMs } : message;
  }
}
