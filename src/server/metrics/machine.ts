// The facts about a node's machine that affect its performance, which operators would otherwise look up on each machine.

import { availableParallelism } from "node:os";
import { platform } from "../../platform/platform.ts";

export interface MachineFigures {
  readonly processors: number;
  /** The limit on open files and connections; null if there is none or it is unknown. */
  readonly openFilesMax: number | null;
  /** `always`, `madvise` or `never`; "" if unknown. */
  readonly hugePages: string;
  /** The free space on the disk with the data; null if unknown. */
  readonly disk: { readonly totalBytes: number; readonly freeBytes: number } | null;
  /** The container's memory limit; null without one. */
  readonly memoryLimitBytes: number | null;
}

/** Provides the facts about a server's machine. */
export type Machine = (directory: string) => MachineFigures;

/** The machine of this process; `directory` is the data directory. */
export const ownMachine: Machine = (directory) => ({
  processors: availableParallelism(),
  openFilesMax: platform.openFilesMax(),
  hugePages: platform.hugePagesMode(),
  disk: diskOf(directory),
  memoryLimitBytes: platform.memoryLimitBytes(),
});

function diskOf(directory: string): MachineFigures["disk"] {
  try {
    const { availableCount, blockBytes, blockCount } = platform.volumeAt(directory);
    return { totalBytes: blockCount * blockBytes, freeBytes: availableCount * blockBytes };
  } catch (error) {
    if (error instanceof Error && "syscall" in error) return null;
    throw error;
  }
}
