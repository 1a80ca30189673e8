// Which of several snapshots has the keys of a slot. Each is of another shard, and all were begun at one moment, but not at the same instant:
// a slot that was handed over just then may be in two of them, of which the new owner's counts, or in none, and then they are of no use together.

import type { Shard } from "../../sharding/state/shard.ts";
import { formatSlots, rangesOf, slotCount } from "../../sharding/state/slots.ts";

/** For each slot the place of its snapshot among these; -1 for a slot that nobody owned. A text names slots that are in none. */
export function slotSources(shards: readonly Shard[]): Int16Array | string {
  const sources = new Int16Array(slotCount).fill(-1);
  const missing = new Set<number>();
  for (let slot = 0; slot < slotCount; slot++) {
    let epoch = -1;
    let isOwned = false;
    for (const [at, { id, table }] of shards.entries()) {
      isOwned ||= table.ownerOf(slot) !== "";
      if (table.ownerOf(slot) !== id || table.epochOf(slot) <= epoch) continue;
      epoch = table.epochOf(slot);
      sources[slot] = at;
    }
    if (isOwned && epoch === -1) missing.add(slot);
  }
  return missing.size === 0 ? sources : formatSlots(rangesOf((slot) => missing.has(slot)));
}

/** Whether `source` still serves a slot that `target` has accepted since. The keys in `target` may then have writes that `source` lacks. */
export function isOvertaken(source: Shard, target: Shard): boolean {
  for (let slot = 0; slot < slotCount; slot++) {
    const isNewer = target.table.isOwn(slot) && target.table.epochOf(slot) > source.table.epochOf(slot);
    if (isNewer && source.standingOf(slot) === "served") return true;
  }
  return false;
}

/** For a source that lacks the slots `missing`. */
export function oneShardText(missing: string): string {
  return `The source is one shard of several: it has no keys of the slots ${missing}.`;
}
