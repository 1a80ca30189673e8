// What TS.CREATE and TS.ALTER set, and what the duplicate policies do.

import type { Uint64 } from "../../base/numbers/uint64.ts";

/** RDB files and snapshots have a policy's position. "none" stands for the present value of `ts-duplicate-policy`. */
export const duplicatePolicies = ["none", "block", "last", "first", "min", "max", "sum"] as const;
export type DuplicatePolicy = (typeof duplicatePolicies)[number];

export interface Settings {
  /** How much older than the latest sample another may be; 0 for no limit. */
  readonly retentionMs: Uint64;
  readonly chunkBytes: number;
  /** It decides the count of samples in a chunk, and the format of RDB files. Samples are always compressed in memory. */
  readonly isUncompressed: boolean;
  readonly duplicatePolicy: DuplicatePolicy;
  /** With the policy "last", a sample that is within both distances of the latest one is dropped. */
  readonly ignoredMs: Uint64;
  readonly ignoredDifference: number;
}

export const defaultSettings: Settings = {
  retentionMs: 0,
  chunkBytes: 4096,
  isUncompressed: false,
  duplicatePolicy: "block",
  ignoredMs: 0,
  ignoredDifference: 0,
};

/** The range of `chunkBytes`. */
export const chunkBytesMin = 48;
export const chunkBytesMax = 1024 * 1024;

/** The value that stays when a sample meets one with the same time; null if the policy refuses that. */
export function mergedValue(policy: DuplicatePolicy, stored: number, given: number): number | null {
  if (policy === "block" || policy === "none") return null;
  if (Number.isNaN(stored) !== Number.isNaN(given)) {
    if (policy !== "first" && policy !== "last") return null;
    return Number.isNaN(given) ? stored : given;
  }
  if (policy === "sum") return given + stored;
  const keepsStored =
    policy === "first" || (policy === "min" && stored < given) || (policy === "max" && stored > given);
  return keepsStored ? stored : given;
}
