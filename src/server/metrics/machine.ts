// The machine under a node, as far as it decides how well the node can work: what operators would otherwise look up on each.

import { statfsSync } from "node:fs";
import { availableParallelism } from "node:os";
import { platform } from "../../platform/platform.ts";

export interface MachineFigures {
  readonly processors: number;
  /** Files and connections that the process may have open; null without a limit, or where nobody can tell. */
  readonly openFilesMax: number | null;
  /** `always`, `madvise` or `never`; "" where nobody can tell. */
  readonly hugePages: string;
  /** Of the disk that the data are on; null when it cannot be asked. */
  readonly disk: { readonly totalBytes: number; readonly freeBytes: number } | null;
  /** What the container may take; null without a limit. */
  readonly memoryLimitBytes: number | null;
}

/** Where a server learns of its machine. */
export type Machine = (directory: string) => MachineFigures;

/** That of this process; `directory` is where its data are. */
export const ownMachine: Machine = (directory) => ({
  processors: availableParallelism(),
  openFilesMax: platform.openFilesMax(),
  hugePages: platform.hugePagesMode(),
  disk: diskOf(directory),
  memoryLimitBytes: platform.memoryLimitBytes(),
});

function diskOf(directory: string): MachineFigures["disk"] {
  try {
    const { blocks, bavail, bsize } = statfsSync(directory);
    return { totalBytes: blocks * bsize, freeBytes: bavail * bsize };
  } catch (error) {
    if (error instanceof Error && "syscall" in error) return null;
    throw error;
  }
}
