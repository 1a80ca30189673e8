// Lowers the priority of a process that runs beside the server, so that the server gets the CPU first.

import { setPriority } from "node:os";
import { platform } from "../platform/platform.ts";

const lowest = 19;

/** Lets all others go first, unless the system would end this process for that. */
export function lowerPriority(): void {
  if (!isWatched()) setPriority(lowest);
}

/**
 * Whether systemd, which names each start of a service, lets this one make only certain system calls. Who makes another one is killed,
 * and this may be one of them (SystemCallFilter=~@resources).
 */
function isWatched(): boolean {
  return process.env["INVOCATION_ID"] !== undefined && platform.hasSystemCallFilter();
}
