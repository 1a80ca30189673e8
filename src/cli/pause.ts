// Waiting, for subcommands that look at something more than once.

import { systemClock } from "../platform/system-clock.ts";

/** Resolves after so long. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => void systemClock.after(ms, resolve));
}
