// The keys that the source of a migration stores, but no longer serves. The target may have its copies of them already, so a key would be
// back after its `evicted` notification, or have two `expired` notifications.

import { slotOfKey } from "../shard-state/pins.ts";
import { hasSlot } from "../shard-state/slots.ts";
import type { Keyspace } from "./keyspace.ts";

/** Whether the key's slot is fenced, so that the key must not be evicted. O(1) while no slot migrates. */
export function isFenced({ pins, rules, shard }: Keyspace, dbIndex: number, key: string): boolean {
  if (shard === null || shard.outgoingMigrations.size === 0 || !rules.sparesFencedKeys) return false;
  return shard.standingOf(slotOfKey(pins, dbIndex, key)) === "fenced";
}

/** Whether the key is a copy that a migration has left behind, and that is yet to be freed. */
export function isLeftBehind({ pins, rules, shard }: Keyspace, dbIndex: number, key: string): boolean {
  if (shard === null || shard.outgoingMigrations.size === 0 || !rules.sparesFencedKeys) return false;
  const slot = slotOfKey(pins, dbIndex, key);
  if (shard.table.isOwn(slot)) return false;
  return shard.outgoingMigrations
    .values()
    .some(({ slots, stage }) => stage === "released" && hasSlot(slots, slot));
}
