// What a leader does about the limits on memory, disk space and work. It writes them to the log (leader-options.ts), has keys evicted, and
// refuses writes before they reach the log when their refusal is already certain.

import { humanBytes } from "../../base/numbers/human-bytes.ts";
import type { Limits } from "../../keyspace/limits.ts";
import { hasEvictableKeys, isOutOfMemory, usedMemory } from "../../keyspace/memory-limit.ts";
import { Eviction, type EvictionOptions } from "./eviction.ts";
import { FeedCaps, type FeedCapsOptions } from "./feed-caps.ts";
import { LeaderOptions, limitOptions, seriesOptions, streamOptions } from "./leader-options.ts";
import type { ClusterMemberOptions } from "../member/member-options.ts";
import type { Request } from "../../engine/requests/request.ts";
import { errors } from "../../resp/errors.ts";
import { admitWrite, isAmong, refusalWhenFull, refusalWithoutSpace } from "../requests/write-admission.ts";
import { EntryAllowance } from "../space/entry-allowance.ts";
import { diskOf, GrowthLimit, type GrowthLimitOptions, memoryOf } from "../space/growth-limit.ts";

export type LeaderLimitsOptions = EvictionOptions &
  FeedCapsOptions &
  GrowthLimitOptions &
  Pick<ClusterMemberOptions, "commands">;

/** Data that hover around the limit must not fill the node's log with lines about it. */
const reportIntervalMs = 10_000;

export class LeaderLimits {
  readonly diskGrowth: GrowthLimit;
  readonly memoryGrowth: GrowthLimit;
  readonly allowance: EntryAllowance;
  readonly eviction: Eviction;
  readonly #options: LeaderLimitsOptions;
  readonly #feedCaps: FeedCaps;
  readonly #limits: LeaderOptions<Limits>;
  readonly #groups: readonly Pick<LeaderOptions<unknown>, "replicate">[];
  /** Whether the last log line reported full memory, and when the next line is allowed. */
  #isReportedFull = false;
  #nextReportMs = 0;
  /** The last term in which `tick` ran while this node served. Before that, the limits may be those of a follower. */
  #polledTerm = 0;

  constructor(options: LeaderLimitsOptions) {
    this.#options = options;
    this.diskGrowth = new GrowthLimit(options, diskOf(options));
    this.memoryGrowth = new GrowthLimit(options, memoryOf(options));
    this.allowance = new EntryAllowance(options.member, this.diskGrowth);
    this.eviction = new Eviction(options);
    this.#feedCaps = new FeedCaps(options, this.allowance);
    this.#limits = new LeaderOptions(limitOptions, options);
    this.#groups = [
      new LeaderOptions(streamOptions, options),
      new LeaderOptions(seriesOptions, options),
      this.#limits,
    ];
  }

  applied(): void {
    if (this.#options.member.raft.role !== "leader") return;
    if (this.#areInUse) this.tick();
    else this.#replicateOptions();
  }

  /** Whether `maxmemory` is set, disks or memory are within some gigabytes of being full, or that is not known yet. */
  get #areInUse(): boolean {
    const { raft, space } = this.#options.member;
    if (this.#polledTerm !== raft.currentTerm || this.#limits.configured.memoryBytes > 0) return true;
    return Math.min(space.growthBytes, this.diskGrowth.growthBytes, this.memoryGrowth.growthBytes) < Infinity;
  }

  /** To be called periodically. */
  tick(): void {
    const { disposition, raft } = this.#options.member;
    if (disposition === "serve") this.#polledTerm = raft.currentTerm;
    this.#replicateOptions();
    this.eviction.tick(this.#usable);
    this.#report();
    const { memory, replica, space } = this.#options.member;
    this.diskGrowth.tick();
    this.memoryGrowth.tick();
    this.#feedCaps.tick();
    const batchBytes = Math.max(this.diskGrowth.growthBytes / 4, space.marginBytes / 16);
    replica.limitBatches(Math.min(batchBytes, space.unappliedBytesMax));
    // While growth is refused, the scripts that still run may add data too.
    const pipelinedBytes = Math.max(this.memoryGrowth.growthBytes, memory.marginBytes / 4) / 4;
    replica.pipelineLimit.set(pipelinedBytes, memory.amplification);
  }

  /** The error reply to a write that must not enter the log; null for others. */
  refusalOf(request: Request): string | null {
    // So that changed limits are in the log before the write.
    this.#replicateOptions();
    const { commands, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const isMemoryFull = isOutOfMemory(keyspace, this.#usable);
    const refusal = admitWrite(request, commands, member.level) ?? this.#growthRefusalOf(request);
    if (refusal !== null || !(isMemoryFull || keyspace.isFull)) return refusal;
    return refusalWhenFull(request, commands, member.level, keyspace);
  }

  /** What may be added to the data before commands that need memory are refused; negative while they are. */
  get headroomBytes(): number {
    const { keyspace } = this.#options.member.replica.stateMachine;
    const limits = this.#usable;
    if (this.memoryGrowth.isReached) return -1;
    const isUnlimited = limits.memoryBytes === 0 || hasEvictableKeys(keyspace, limits);
    return isUnlimited ? Number.MAX_SAFE_INTEGER : Math.floor(limits.memoryBytes - usedMemory(keyspace));
  }

  #growthRefusalOf(request: Request): string | null {
    const { diskGrowth, memoryGrowth } = this;
    const lacksDisk = !diskGrowth.admits(request);
    if (!lacksDisk && memoryGrowth.admits(request)) return null;
    const { commands, member } = this.#options;
    if (lacksDisk && !isAmong(member.space.admittedWrites, request)) return errors.diskNearlyFull;
    const isStrict = !member.rules.logsAllowance && (diskGrowth.isExceeded || memoryGrowth.isExceeded);
    return refusalWithoutSpace(request, commands, member.level, { lacksDisk, isStrict });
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
