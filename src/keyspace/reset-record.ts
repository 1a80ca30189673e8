// Whether an operator has ever set this shard's time back (engine/time-reset.ts). Shards move their clocks forward to the time in each
// other's messages, so a shard that has not been reset yet would otherwise undo the reset of this one.

import type { Keyspace } from "./keyspace.ts";

/** The replicated setting with the time that was given up last. */
export const resetSetting = "time reset from";

/** After a reset, a shard follows another one's clock only this far. */
const leadMsMax = 60_000;

/** Whether a shard whose own time is `ownMs` moves its clock to `otherMs`, the time of another shard. */
export function followsClock(
  { settings }: Pick<Keyspace, "settings">,
  ownMs: number,
  otherMs: number,
): boolean {
  return otherMs > ownMs && (otherMs <= ownMs + leadMsMax || !settings.has(resetSetting));
}

/** Moves the shard's clock forward to the time of another shard, if it follows that. */
export function followClock(keyspace: Keyspace, otherMs: number): void {
  if (followsClock(keyspace, keyspace.clockMs, otherMs)) keyspace.beginEntry(otherMs);
}
