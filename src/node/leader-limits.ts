// What a leader does about the limits on memory and work. It writes its configured limits to the log whenever the replicated ones
// differ, has keys evicted, and refuses writes before they reach the log when their refusal is already certain.

import { humanBytes } from "../base/numbers/human-bytes.ts";
import { limitsArgs, limitsCommand } from "../commands/server/limits.ts";
import type { Config } from "../config/config.ts";
import { areSameLimits, type Limits } from "../keyspace/limits.ts";
import { isOutOfMemory, usedMemory } from "../keyspace/memory-limit.ts";
import { Eviction, type EvictionOptions } from "./eviction.ts";
import { LeaderSeriesOptions } from "./leader-series-options.ts";
import { LeaderStreamSettings } from "./leader-stream-settings.ts";
import type { ClusterMemberOptions } from "./member-options.ts";
import { OwnCall } from "./requests/own-call.ts";
import { Request } from "./requests/request.ts";
import { admitWrite, refusalWhenFull } from "./requests/write-admission.ts";

export type LeaderLimitsOptions = EvictionOptions & Pick<ClusterMemberOptions, "commands" | "logger">;

/** Data that hover around the limit must not fill the node's log with lines about it. */
const reportIntervalMs = 10_000;

export class LeaderLimits {
  readonly #options: LeaderLimitsOptions;
  readonly #eviction: Eviction;
  readonly #streamSettings: LeaderStreamSettings;
  readonly #seriesOptions: LeaderSeriesOptions;
  #configured: Limits;
  /** The newest limits that are proposed but not yet applied; null if there are none. */
  #proposed: Limits | null = null;
  /** Whether the last log line reported full memory, and when the next line is allowed. */
  #isReportedFull = false;
  #nextReportMs = 0;

  constructor(options: LeaderLimitsOptions) {
    const { config } = options;
    this.#options = options;
    this.#eviction = new Eviction(options);
    this.#streamSettings = new LeaderStreamSettings(options);
    this.#seriesOptions = new LeaderSeriesOptions(options);
    this.#configured = configuredLimits(config);
    for (const name of ["maxmemory", "maxmemory-policy", "script-max-steps"] as const) {
      config.onChange(name, () => {
        this.#configured = configuredLimits(config);
      });
    }
  }

  /** To be called when entries have been applied, and periodically. */
  poll(): void {
    this.#replicateLimits();
    this.#eviction.poll(this.#usable);
    this.#report();
  }

  /** The error reply to a write that must not enter the log; null for others. */
  refusalOf(request: Request): string | null {
    // So that changed limits are in the log before the write.
    this.#replicateLimits();
    const { commands, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const isMemoryFull = isOutOfMemory(keyspace, this.#usable);
    const refusal = admitWrite(request, commands, member.level);
    if (refusal !== null || !(isMemoryFull || keyspace.isFull)) return refusal;
    return refusalWhenFull(request, commands, member.level, keyspace);
  }

  /** The configured limits, without eviction while a member's build is too old for it. */
  get #usable(): Limits {
    const limits = this.#configured;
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

  #replicateLimits(): void {
    this.#streamSettings.replicate();
    this.#seriesOptions.replicate();
    const { member } = this.#options;
    const limits = this.#configured;
    if (areSameLimits(limits, this.#proposed ?? member.replica.stateMachine.keyspace.limits)) return;
    if (member.disposition === "serve" && member.rules.replicatesLimits) this.#propose(limits);
  }

  #propose(limits: Limits): void {
    const { member } = this.#options;
    const call = new OwnCall(() => {
      if (this.#proposed === limits) this.#proposed = null;
    });
    const request = new Request(call, limitsCommand, limitsArgs(limits), 0, true);
    if (member.replica.submitWrite(request)) this.#proposed = limits;
  }
}

function configuredLimits(config: Config): Limits {
  const memoryBytes = Math.min(config.get("maxmemory"), Number.MAX_SAFE_INTEGER);
  const policy = memoryBytes === 0 ? "noeviction" : config.get("maxmemory-policy");
  const scope = policy.startsWith("volatile") ? "volatile" : "all";
  return {
    memoryBytes,
    evicts: policy === "noeviction" ? "none" : scope,
    scriptSteps: config.get("script-max-steps"),
  };
}
