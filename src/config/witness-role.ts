// What `role witness` means for the other options.

import type { Config } from "./config.ts";

/** A witness compacts its log so many times within `witness-log-size`, which keeps its files below twice that size. */
const witnessCompactions = 16;
const witnessSegmentBytes = 8 * 1024 * 1024;
const witnessSegmentCountMax = 512;

/** Whether this process stores only the log. */
export function isWitness(config: Config): boolean {
  return config.get("role") === "witness";
}

/** The growth of the log after which it is compacted; 0 for never. */
export function compactionBytesOf(config: Config): number {
  const bytes = config.get("log-max-file-size");
  return isWitness(config)
    ? Math.min(bytes || Infinity, Math.floor(config.get("witness-log-size") / witnessCompactions))
    : bytes;
}

/** A whole segment is resident while it is verified at the start, so a witness has small ones, unless there would be too many files. */
export function segmentBytesMaxOf(config: Config): number {
  return isWitness(config)
    ? Math.max(witnessSegmentBytes, config.get("witness-log-size") / witnessSegmentCountMax)
    : Infinity;
}
