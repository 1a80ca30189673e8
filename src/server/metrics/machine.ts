// The facts about a node's machine and process, which operators would otherwise look up on each machine.

import { arch, availableParallelism, release, totalmem, type as systemName } from "node:os";
import { compiledBytes } from "../../engine/scripts/programs.ts";
import { platform } from "../../platform/platform.ts";

export interface MachineFigures {
  /** The operating system, its release and the architecture. */
  readonly system: string;
  readonly processId: number;
  readonly executable: string;
  readonly processors: number;
  /** The limit on open files and connections; null if there is none or it is unknown. */
  readonly openFilesMax: number | null;
  /** `always`, `madvise` or `never`; "" if unknown. */
  readonly hugePages: string;
  /** The free space on the disk with the data; null if unknown. */
  readonly disk: { readonly totalBytes: number; readonly freeBytes: number } | null;
  /** The container's memory limit; null without one. */
  readonly memoryLimitBytes: number | null;
  readonly memoryBytes: number;
  /** Of the compiled scripts and functions, which the process keeps for itself. */
  readonly compiledBytes: number;
  /** In microseconds, since the process started. */
  readonly cpuTime: NodeJS.CpuUsage;
}

/** Asked for at the start: once the file has been replaced, the system says so in its name. */
const executable = process.execPath;

/** Provides the facts about a server's machine. */
export type Machine = (directory: string) => MachineFigures;

/** The machine of this process; `directory` is the data directory. */
export const ownMachine: Machine = (directory) => ({
  system: `${systemName()} ${release()} ${arch() === "x64" ? "x86_64" : arch()}`,
  processId: process.pid,
  executable,
  // Most sections of INFO need none of these, and each asks the system.
  get processors() {
    return availableParallelism();
  },
  get openFilesMax() {
    return platform.openFilesMax();
  },
  get hugePages() {
    return platform.hugePagesMode();
  },
  get disk() {
    return diskOf(directory);
  },
  get memoryLimitBytes() {
    return platform.memoryLimitBytes();
  },
  memoryBytes: totalmem(),
  compiledBytes: compiledBytes(),
  cpuTime: process.cpuUsage(),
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
