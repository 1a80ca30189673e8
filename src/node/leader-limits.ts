// What a leader does about the limits on memory and work. It writes its configured limits to the log whenever the replicated ones
// differ, has keys evicted, and refuses writes before they reach the log when their refusal is already certain.

import { replicatedLimitsLevel } from "../base/version.ts";
import { limitsArgs, limitsCommand } from "../commands/server/limits.ts";
import type { Config } from "../config/config.ts";
import { areSameLimits, type Limits } from "../keyspace/limits.ts";
import { Eviction, type EvictionOptions } from "./eviction.ts";
import type { ClusterMemberOptions } from "./member-options.ts";
import { OwnCall } from "./requests/own-call.ts";
import { Request } from "./requests/request.ts";
import { refusalOfWrite } from "./requests/write-admission.ts";

export type LeaderLimitsOptions = EvictionOptions & Pick<ClusterMemberOptions, "commands" | "isMemoryFull">;

export class LeaderLimits {
  readonly #options: LeaderLimitsOptions;
  readonly #eviction: Eviction;
  #configured: Limits;
  /** The newest limits on their way through the log; null when none are. */
  #proposed: Limits | null = null;

  constructor(options: LeaderLimitsOptions) {
    const { config } = options;
    this.#options = options;
    this.#eviction = new Eviction(options);
    this.#configured = configuredLimits(config);
    for (const name of ["maxmemory", "maxmemory-policy", "script-max-steps"] as const) {
      config.onChange(name, () => {
        this.#configured = configuredLimits(config);
      });
    }
  }

  /** To be called when entries have been applied, and periodically. */
  look(): void {
    this.#replicateLimits();
    this.#eviction.look();
  }

  /** The error reply to a write that must not enter the log; null for others. */
  refusalOf(request: Request): string | null {
    // So that changed limits are in the log before the write.
    this.#replicateLimits();
    const { commands, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const isMemoryFull = this.#options.isMemoryFull() || this.#eviction.isStuck || keyspace.isFull;
    return refusalOfWrite(request, { commands, level: member.level, isMemoryFull, keyspace });
  }

  #replicateLimits(): void {
    const { member } = this.#options;
    const limits = this.#configured;
    if (areSameLimits(limits, this.#proposed ?? member.replica.stateMachine.keyspace.limits)) return;
    if (member.disposition !== "serve" || member.level < replicatedLimitsLevel) return;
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
