// How much memory a node has left for data. It is measured, and not derived from `used_memory`, which can be a fifth of what the data take or
// a hundred times as much, and which knows nothing of garbage, indexes, clients or other processes.
//
//   available  what the machine and the cgroups can still give to this process (platform/linux/available-memory.ts)
//   margin     what is kept for writes under way, snapshots and garbage: 64 MB and a sixteenth of the memory in use, at most a seventh of the limit
//   reusable   what deletions have freed within the process, and the allocator has not returned to the system (reusable-memory.ts)
//   slack      available + reusable - margin, where requests in flight use the margin first. Below 0 the memory is *nearly full*,
//              and the data must not grow.
//
// growth-limit.ts keeps the data within the slack, and server/garbage-limit.ts collects garbage before it uses the slack up.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import { type MemoryBudget, reserveShare } from "../../base/memory-budget.ts";
import { humanBytes } from "../../base/numbers/human-bytes.ts";
import type { Config } from "../../config/config.ts";
import type { Replica } from "../replica/replica.ts";
import { ReusableMemory } from "./reusable-memory.ts";

export interface MemorySpaceOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly config: Config;
  readonly logger: Logger;
  readonly memoryBudget: MemoryBudget;
  /** Not used before `tick`. */
  readonly member: { readonly replica: Replica };
}

const megabyte = 1024 * 1024;
/** A node with more slack than this counts as having no limit, and measures only once a second. */
const slackBytesMax = 4096 * megabyte;
const distantIntervalMs = 1000;
/** Between two measurements of the process while entries are applied. One takes 10 µs. */
const sampleIntervalMs = 5;
/** The whole system is measured again when the process has changed by this share of the slack, and by a megabyte. */
const remeasuredShare = 1 / 16;
/** How much of the amplification is left after one more sample. A process grows in steps, so most samples show none. */
const amplificationDecay = 0.8;
/** A follower that keeps up has applied an entry, and has reported its memory, within this time. */
const recentMs = 5000;
/** With `maxmemory`, the operator has chosen the limit, so the data may use this share of the margin. */
const maxmemoryShare = 1 / 4;
/** Data that hover around the limit must not fill the node's log with lines about it. */
const reportIntervalMs = 10_000;

/** One for each member. While the node is idle and has enough memory, only `refresh` measures. */
export class MemorySpace {
  marginBytes = 0;
  /** Null while it is not known, and with `oom-protection no`. */
  slackBytes: number | null = null;
  /** The anonymous memory of this process. */
  processBytes = 0;
  /** What is left for requests, commands and replies when the slack is 0. */
  keptBytes = 0;
  /** The part of that which requests in flight have. */
  transientBytes = 0;
  /** An estimate, which serves many small writes but not one large allocation. */
  reusableBytes = 0;
  isNearlyFull = false;
  /** How much writes under way may need: 0 while the memory is nearly full, Infinity while it is far from that or not protected. */
  growthBytes = Infinity;
  /** The memory that a byte of the log has recently taken; at least 1. A script or `SUNIONSTORE` can take far more than its size. */
  amplification = 1;
  readonly #options: MemorySpaceOptions;
  readonly #isOn: () => boolean;
  readonly #reusable = new ReusableMemory();
  #measuredMs = -Infinity;
  /** Whether anything has happened since the last measurement of the system. */
  #isStale = true;
  #sampledMs = -Infinity;
  #sampled = { index: 0, dataBytes: 0, processBytes: 0 };
  /** `MemoryBudget.spareBytes` with what is reusable, and the size of the data when that was computed. */
  #spareBytes = Infinity;
  #dataBytes = 0;
  /** The smallest size of the process since `#periodMs`, and in the period before. */
  #smallestBytes = Infinity;
  #earlierSmallestBytes = Infinity;
  #periodMs = -Infinity;
  #isReported = false;
  #nextReportMs = 0;

  constructor(options: MemorySpaceOptions) {
    this.#options = options;
    this.#isOn = options.config.watch("oom-protection");
  }

  /** This node takes part in refusing growth. */
  get isProtected(): boolean {
    return this.slackBytes !== null;
  }

  /** What commands may use, now that the data have `dataBytes`; Infinity unless `isProtected`. It measures if the data have changed much. */
  spareBytesAt(dataBytes: number): number {
    const changedBytes = Math.abs(dataBytes - this.#dataBytes);
    const isOld = changedBytes > Math.abs(this.#spareBytes) * remeasuredShare + this.marginBytes / 64;
    if (isOld || this.#measuredMs === -Infinity) this.#measure();
    return this.#spareBytes - Math.max(0, dataBytes - this.#dataBytes);
  }

  /** For the leader: the size of the data at which nothing would be left. */
  get reportedCapacityBytes(): number {
    return Math.max(1, Math.floor(this.#dataBytes + this.#spareBytes));
  }

  /** By how much the process has grown within the last seconds. Followers may have yet to grow as much. */
  get recentGrowthBytes(): number {
    return Math.max(0, this.processBytes - Math.min(this.#smallestBytes, this.#earlierSmallestBytes));
  }

  /** Growth is refused soon, so a node with more memory should lead. */
  get isShort(): boolean {
    return this.growthBytes < 1.25 * this.marginBytes;
  }

  /** `growthBytes` for the leader, which does not know what this follower has yet to apply. */
  get reportedGrowthBytes(): number {
    const { growthBytes } = this;
    if (growthBytes === 0 || growthBytes === Infinity) return growthBytes;
    const leftBytes = growthBytes - this.#options.member.replica.unappliedBytes;
    return Math.floor(Math.max(this.marginBytes / 2, leftBytes));
  }

  /** The garbage from which a collection is due at the latest. */
  get garbageBytesMax(): number {
    return this.growthBytes === Infinity ? Infinity : Math.max(this.slackBytes! / 2, this.marginBytes / 8);
  }

  /** Whether the slack is gone right now. It measures, which takes 0.1 ms. */
  isUsedUp(): boolean {
    this.#measure();
    return this.slackBytes !== null && this.slackBytes < 0;
  }

  /** Frees all garbage at once. */
  collectGarbage(): void {
    this.#options.memoryBudget.collectGarbage();
  }

  /** Less than some gigabytes are left, so `sample` has to follow applied entries. */
  get isLimited(): boolean {
    return this.growthBytes < Infinity;
  }

  /** Entries have been applied, so the next tick measures. */
  applied(): void {
    this.#isStale = true;
    if (this.isLimited) this.sample();
  }

  /** Measures the process, unless that was done a few milliseconds ago. */
  sample(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#sampledMs < sampleIntervalMs) return;
    this.#sampledMs = nowMs;
    this.processBytes = this.#options.memoryBudget.gauge.processBytes() ?? this.processBytes;
    const changedBytes = Math.abs(this.processBytes - this.#options.memoryBudget.processBytes);
    if (changedBytes > Math.max(megabyte, this.slackBytes! * remeasuredShare)) this.#measure();
    else this.#compute();
    this.#learnAmplification();
  }

  /** Measures for the node's status, which INFO and the server's housekeeping ask for: other programs change what is left too. */
  refresh(): void {
    const ageMs = this.#options.clock.monotonicMs() - this.#measuredMs;
    if (this.slackBytes !== null && ageMs >= sampleIntervalMs) this.#measure();
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, member } = this.#options;
    const isNear = this.slackBytes !== null && this.slackBytes < this.marginBytes + this.processBytes / 4;
    this.#isStale ||= !member.replica.stateMachine.isLoaded || this.#isOn() !== (this.slackBytes !== null);
    const isDue = this.growthBytes < Infinity || clock.monotonicMs() - this.#measuredMs >= distantIntervalMs;
    if ((this.#isStale || isNear) && isDue) this.#measure();
    else this.#compute();
    this.#report();
  }

  #measure(): void {
    const { clock, memoryBudget } = this.#options;
    this.#measuredMs = clock.monotonicMs();
    this.#isStale = false;
    memoryBudget.measure();
    this.processBytes = memoryBudget.processBytes;
    this.#compute();
  }

  #compute(): void {
    const { dataBytes, limits, residentBytes } = this.#options.member.replica.stateMachine.keyspace;
    const { processBytes } = this;
    const { memoryBudget } = this.#options;
    const { limitBytes, marginBytes } = memoryBudget;
    if (!this.#isOn() || limitBytes === Infinity) {
      this.slackBytes = null;
      this.isNearlyFull = false;
      this.growthBytes = this.#spareBytes = Infinity;
      return;
    }
    const availableBytes = memoryBudget.availableBytes - (processBytes - memoryBudget.processBytes);
    this.marginBytes = marginBytes;
    this.keptBytes = marginBytes * (1 - reserveShare - (limits.memoryBytes === 0 ? 0 : maxmemoryShare));
    const sizes = { dataBytes: residentBytes, processBytes };
    this.reusableBytes = this.#reusable.bytesAt(sizes, marginBytes * (1 - reserveShare));
    this.#spareBytes = availableBytes + this.reusableBytes - marginBytes * reserveShare;
    this.#dataBytes = dataBytes;
    this.#recordSize();
    this.transientBytes = Math.min(memoryBudget.transientBytes, this.keptBytes / 2);
    const slackBytes = Math.floor(this.#spareBytes + this.transientBytes - this.keptBytes);
    this.slackBytes = slackBytes;
    const wasNearlyFull = this.isNearlyFull;
    // For the other nodes of the machine, these requests use the slack up. They cannot collect this process's garbage before they refuse.
    const isClose = !wasNearlyFull && slackBytes < 2 * this.transientBytes;
    if (isClose && memoryBudget.collectIfGrown(slackBytes >= 0)) return this.#measure();
    this.isNearlyFull = slackBytes < (wasNearlyFull ? marginBytes / 16 : 0);
    if (this.isNearlyFull && wasNearlyFull) this.#reusable.stayedFull(sizes);
    else if (this.isNearlyFull) this.#reusable.becameFull(sizes, this.reusableBytes);
    if (this.isNearlyFull) this.growthBytes = 0;
    else if (slackBytes > slackBytesMax) this.growthBytes = Infinity;
    else this.growthBytes = Math.floor(this.#spareBytes);
  }

  #recordSize(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#periodMs >= recentMs) {
      this.#earlierSmallestBytes = this.#smallestBytes;
      this.#smallestBytes = Infinity;
      this.#periodMs = nowMs;
    }
    this.#smallestBytes = Math.min(this.#smallestBytes, this.processBytes);
  }

  #learnAmplification(): void {
    const { log, stateMachine, unappliedBytes } = this.#options.member.replica;
    const before = this.#sampled;
    const index = stateMachine.appliedIndex;
    if (index === before.index) return;
    const { processBytes } = this;
    const dataBytes = stateMachine.keyspace.residentBytes;
    this.#sampled = { index, dataBytes, processBytes };
    if (before.index + 1 < log.firstIndex || index < before.index) return;
    const loggedBytes = Math.max(1, log.sizeBytesAfter(before.index) - unappliedBytes);
    const grownBytes = Math.max(processBytes - before.processBytes, dataBytes - before.dataBytes);
    this.amplification = Math.max(1, this.amplification * amplificationDecay, grownBytes / loggedBytes);
  }

  #report(): void {
    const { clock, logger, memoryBudget } = this.#options;
    if (this.isNearlyFull === this.#isReported || clock.monotonicMs() < this.#nextReportMs) return;
    this.#isReported = this.isNearlyFull;
    this.#nextReportMs = clock.monotonicMs() + reportIntervalMs;
    if (!this.isNearlyFull) return logger.notice("There is memory for more data again");
    logger.warning(
      `The memory is nearly full: this process uses ${humanBytes(this.processBytes)}, and its machine or cgroup has ` +
        `${humanBytes(memoryBudget.availableBytes)} left of ${humanBytes(memoryBudget.limitBytes)}. Once that is so on the leader or a majority, ` +
        "commands that add data get OOM. Delete keys, or add memory",
    );
  }
}
