// The keys of a slot that a migration has fenced are not evicted. The target may have its copy of them already, so that a key would be back
// after its `evicted` notification.

import { slotOfKey } from "../shard-state/pins.ts";
import type { Keyspace } from "./keyspace.ts";

/** Whether the key's slot is fenced, so that the key must not be evicted. O(1) while no slot migrates. */
export function isFenced({ pins, rules, shard }: Keyspace, dbIndex: number, key: string): boolean {
  if (shard === null || shard.outgoingMigrations.size === 0 || !rules.sparesFencedKeys) return false;
  return shard.standingOf(slotOfKey(pins, dbIndex, key)) === "fenced";
}
