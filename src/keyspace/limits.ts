// The limits under which commands are applied. Nodes may be configured differently, so the leader writes its values to the log
// (RAFT.LIMITS) and all replicas use those.

/** Which keys may be evicted when the data reach the memory limit. */
export const evictionScopes = ["none", "volatile", "all"] as const;
export type EvictionScope = (typeof evictionScopes)[number];

export interface Limits {
  /** `maxmemory`; 0 for no limit. */
  readonly memoryBytes: number;
  /** Follows from `maxmemory-policy`. */
  readonly evicts: EvictionScope;
  /** `script-max-steps`. */
  readonly scriptSteps: number;
}

/** In force until the log sets others. Part of feature level 9: changing a value here changes the result of stored entries. */
export const defaultLimits: Limits = { memoryBytes: 0, evicts: "none", scriptSteps: 5_000_000_000 };

export function areSameLimits(a: Limits, b: Limits): boolean {
  return a.memoryBytes === b.memoryBytes && a.evicts === b.evicts && a.scriptSteps === b.scriptSteps;
}
