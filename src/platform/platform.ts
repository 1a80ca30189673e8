// Everything that vlot needs from the operating system and that differs between systems, or that the runtime does not offer. Other modules
// import this file only. Linux implements all of it. The portable fallback uses POSIX calls and omits the optimizations; macOS is the
// fallback plus its own sync, clock and socket addresses.

import { totalmem } from "node:os";
import type { Platform } from "./calls.ts";
import { darwin } from "./darwin.ts";
import { linux } from "./linux/linux.ts";
import { portable } from "./portable.ts";

export type { AddressSpaceLimit, EndOfInput, HeartbeatCalls, OwnAddress, TcpOption } from "./calls.ts";

/** With the value `portable`, Linux runs on the fallback. For tests. */
export const platformVariable = "VLOT_PLATFORM";

/** Chosen once, so a call through it is a direct call. */
export const platform: Platform = choosePlatform();

/** The memory of the machine or container, or the smallest limit of the process's cgroups. Swap does not count. */
export function machineBytes(): number {
  // `totalmem` gives the host's memory in a container that has its own /proc/meminfo.
  return (
    platform.systemMemory(0)?.limitBytes ?? Math.min(totalmem(), platform.memoryLimitBytes() ?? Infinity)
  );
}

function choosePlatform(): Platform {
  if (process.platform === "darwin") return darwin;
  return process.platform === "linux" && process.env[platformVariable] !== "portable" ? linux : portable;
}
