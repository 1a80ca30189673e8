// Which slots a shard begins with that has joined others: an even share of all, out of what these have more than that.

import type { ShardId } from "./slot-table.ts";
import { rangesOf, slotCount, type SlotRange } from "./slots.ts";

export interface SlotShare {
  readonly source: ShardId;
  readonly target: ShardId;
  readonly slots: readonly SlotRange[];
}

/**
 * For each of `newcomers`, which have none, as many slots as each of `shardCount` shards is to have, the last ones of those who have most. Who has
 * no more than that gives none. A slot that `ownerOf` knows nobody for stays out of it.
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
  // The last slots go first, so shards that begin together have them in their order.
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
