// The initial slots of a shard that has just joined: an even share of all slots, taken from the shards that own more than their
// share.

import type { ShardId } from "./slot-table.ts";
import { rangesOf, slotCount, type SlotRange } from "./slots.ts";

export interface SlotShare {
  readonly source: ShardId;
  readonly target: ShardId;
  readonly slots: readonly SlotRange[];
}

export interface ShareLimit {
  /** The most data that the slots of one new shard may have. */
  readonly bytesMax: number;
  bytesOf(slot: number): number;
}

const noLimit: ShareLimit = { bytesMax: Infinity, bytesOf: () => 0 };

/** The name of a setting of the first shard, which exists until every source has begun to migrate its part of the share of shard `id`. */
export function pendingShareSettingOf(id: ShardId): string {
  return `pending-share:${id}`;
}

/**
 * Fills each of `newcomers` up to 1/`shardCount` of all slots, taking the highest slots of the shards that own the most. A shard
 * that owns no more than its share gives none. Slots without a known owner are left out, and so are those that would exceed the `limit`.
 */
export function firstShares(
  ownerOf: (slot: number) => ShardId,
  newcomers: readonly ShardId[],
  shardCount: number,
  limit: ShareLimit = noLimit,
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
    const offering = new Map(owned);
    /** How many of a source's highest slots do not fit. */
    const skipped = new Map<ShardId, number>();
    const received = owned.get(target) ?? [];
    const receivedBytes = received.reduce((sum, slot) => sum + limit.bytesOf(slot), 0);
    let freeBytes = Math.max(0, limit.bytesMax - receivedBytes);
    for (let count = received.length; count < shareSize;) {
      const [source, slots] = richest(offering);
      if (slots.length <= shareSize) break;
      let at = slots.length - 1 - (skipped.get(source) ?? 0);
      while (at >= 0 && limit.bytesOf(slots[at]!) > freeBytes) at--;
      skipped.set(source, slots.length - 1 - at);
      if (at < 0) offering.delete(source);
      else {
        const slot = slots.splice(at, 1)[0]!;
        taken.set(source, (taken.get(source) ?? new Set()).add(slot));
        freeBytes -= limit.bytesOf(slot);
        count++;
      }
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
