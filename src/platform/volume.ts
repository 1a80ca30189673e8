// The size and the free space of a file system. All platforms get them from the runtime's statfs.

import { type StatsFs, statfsSync } from "node:fs";
import type { Volume } from "./calls.ts";

/** See `FileCalls`. */
export function volumeAt(path: string): Volume {
  return volumeOf(statfsSync(path));
}

/**
 * POSIX counts blocks in units of `frsize`. On Linux, `bsize` is the preferred size of a transfer, which on virtiofs is 256 times as
 * large. The statfs of macOS has no `frsize`, and counts in units of `bsize`.
 */
export function volumeOf(stats: Pick<StatsFs, "bavail" | "bfree" | "blocks" | "bsize" | "frsize">): Volume {
  return {
    blockBytes: stats.frsize || stats.bsize,
    blockCount: stats.blocks,
    freeCount: stats.bfree,
    availableCount: stats.bavail,
  };
}
