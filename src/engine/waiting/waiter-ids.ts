// The ids of blocked commands that went through the log. From feature level 9 on they are counted; below it they follow from the position.

import { rulesAt } from "../../base/level-rules.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { countedIdsFrom } from "../../keyspace/waiters.ts";

/** Below feature level 9, a command's seed and waiter id are `index * commandsPerEntryMax + ordinal`. */
export const commandsPerEntryMax = 0x10_0000;

/** Whether the command that becomes the shared waiter `waiterId` comes after `keyspace`, the state at `appliedIndex`. */
export function isFutureWaiter(
  waiterId: number,
  { level, waiters }: Keyspace,
  appliedIndex: number,
): boolean {
  if (rulesAt(level).countsWaiters) return waiterId > countedIdsFrom + waiters.issuedCount;
  return Math.floor(waiterId / commandsPerEntryMax) > appliedIndex;
}
