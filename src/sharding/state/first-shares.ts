// The initial slots of a shard that has just joined: an even share of all slots, taken from the shards that own more than their
// share.

import type { ShardId } from "./slot-table.ts";
import { rangesOf, slotCount, type SlotRange } from "./slots.ts";

export interface SlotShare {
  readonly source: ShardId;
  readonly target: ShardId;
  readonly slots: readonly SlotRange[];
}

/**
 * Gives each of `newcomers` up to 1/`shardCount` of all slots, taking the highest slots of the shards that own the most. A shard
 * that owns no more than its share gives none. Slots without a known owner are left out.
 */
export function firstShares(
  ownerOf: (slot: number) => ShardId,
  newcomers: readonly ShardId[],
  shardCount: number,
): readonly SlotShare[] {
  const shareSize = Math.floor(slotCount / shardCount);
  const owned = new Map<ShardId, number[]>();
  for (let slot = 0; slot < slotCount; slot++) {
    const slots = owned.get(ownerOf(slot)) ?? [];
    slots.push(slot);
    owned.set(ownerOf(slot), slots);
  }
  owned.delete("");
  // The highest slots are taken first, so in reverse order shards that join together get ascending ranges.
  return newcomers.toReversed().flatMap((target) => {
    const taken = new Map<ShardId, Set<number>>();
    for (let count = 0; count < shareSize; count++) {
      const [source, slots] = richest(owned);
      if (slots.length <= shareSize) break;
      taken.set(source, (taken.get(source) ?? new Set()).add(slots.pop() ?? 0));
    }
    return [...taken].map(([source, slots]) => ({
      source,
      target,
      slots: rangesOf((slot) => slots.has(slot)),
    }));
  });
}

function richest(owned: ReadonlyMap<ShardId, number[]>): readonly [ShardId, number[]] {
  let found: readonly [ShardId, number[]] = ["", []];
  for (const entry of owned) if (entry[1].length > found[1].length) found = entry;
  return found;
}
