// What a leader does about the limits on memory, disk space and work. It writes them to the log (leader-options.ts), has keys evicted, and
// refuses writes before they reach the log when their refusal is already certain.

import { humanBytes } from "../base/numbers/human-bytes.ts";
import type { Limits } from "../keyspace/limits.ts";
import { hasEvictableKeys, isOutOfMemory, usedMemory } from "../keyspace/memory-limit.ts";
import { Eviction, type EvictionOptions } from "./eviction.ts";
import { LeaderOptions, limitOptions, seriesOptions, streamOptions } from "./leader-options.ts";
import type { ClusterMemberOptions } from "./member-options.ts";
import type { Request } from "../engine/requests/request.ts";
import { admitWrite, refusalWhenFull, refusalWithoutDiskSpace } from "./requests/write-admission.ts";
import { GrowthLimit, type GrowthLimitOptions } from "./space/growth-limit.ts";

export type LeaderLimitsOptions = EvictionOptions &
  GrowthLimitOptions &
  Pick<ClusterMemberOptions, "commands">;

/** Data that hover around the limit must not fill the node's log with lines about it. */
const reportIntervalMs = 10_000;

export class LeaderLimits {
  readonly growth: GrowthLimit;
  readonly eviction: Eviction;
  readonly #options: LeaderLimitsOptions;
  readonly #limits: LeaderOptions<Limits>;
  readonly #groups: readonly Pick<LeaderOptions<unknown>, "replicate">[];
  /** Whether the last log line reported full memory, and when the next line is allowed. */
  #isReportedFull = false;
  #nextReportMs = 0;

  constructor(options: LeaderLimitsOptions) {
    this.#options = options;
    this.growth = new GrowthLimit(options);
    this.eviction = new Eviction(options);
    this.#limits = new LeaderOptions(limitOptions, options);
    this.#groups = [
      new LeaderOptions(streamOptions, options),
      new LeaderOptions(seriesOptions, options),
      this.#limits,
    ];
  }

  /** To be called when entries have been applied, and periodically. */
  poll(): void {
    this.#replicateOptions();
    this.eviction.poll(this.#usable);
    this.#report();
    this.growth.poll();
  }

  /** The error reply to a write that must not enter the log; null for others. */
  refusalOf(request: Request): string | null {
    // So that changed limits are in the log before the write.
    this.#replicateOptions();
    const { commands, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const isMemoryFull = isOutOfMemory(keyspace, this.#usable);
    const refusal = admitWrite(request, commands, member.level) ?? this.#diskRefusalOf(request);
    if (refusal !== null || !(isMemoryFull || keyspace.isFull)) return refusal;
    return refusalWhenFull(request, commands, member.level, keyspace);
  }

  /** What may be added to the data before commands that need memory are refused; negative while they are. */
  get headroomBytes(): number {
    const { keyspace } = this.#options.member.replica.stateMachine;
    const limits = this.#usable;
    const isUnlimited = limits.memoryBytes === 0 || hasEvictableKeys(keyspace, limits);
    return isUnlimited ? Number.MAX_SAFE_INTEGER : Math.floor(limits.memoryBytes - usedMemory(keyspace));
  }

  #diskRefusalOf(request: Request): string | null {
    const { commands, member } = this.#options;
    if (this.growth.admits(request)) return null;
    return refusalWithoutDiskSpace(request, commands, member.level, this.growth.isExceeded);
  }

  /** The configured limits, without eviction while a member's build is too old for it. */
  get #usable(): Limits {
    const limits = this.#limits.configured;
    return this.#options.member.rules.evictsKeys ? limits : { ...limits, evicts: "none" };
  }

  #report(): void {
    const { clock, config, logger, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const limits = this.#usable;
    const isFull = isOutOfMemory(keyspace, limits);
    if (isFull === this.#isReportedFull || member.disposition !== "serve") return;
    if (clock.monotonicMs() < this.#nextReportMs) return;
    this.#isReportedFull = isFull;
    this.#nextReportMs = clock.monotonicMs() + reportIntervalMs;
    const figures = `used memory is ${humanBytes(usedMemory(keyspace))}, maxmemory is ${humanBytes(limits.memoryBytes)}`;
    if (!isFull) return logger.notice(`Accepting all commands again: ${figures}`);
    logger.warning(
      `Refusing commands that need memory: ${figures}, and ${config.get("maxmemory-policy")} leaves no key to evict. Delete keys or raise maxmemory.`,
    );
  }

  #replicateOptions(): void {
    for (const group of this.#groups) group.replicate();
  }
}
