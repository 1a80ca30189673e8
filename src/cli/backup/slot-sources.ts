// Which of the shards' snapshots has the keys of each slot. The snapshots begin at nearly the same time. A slot that migrated just then may be
// in two of them, and then the new owner's is used; or in none, and then the snapshots cannot be restored together.

import type { Shard } from "../../shard-state/shard.ts";
import { formatSlots, rangesOf, slotCount } from "../../shard-state/slots.ts";

/** For each slot the index of its snapshot, or -1 if no shard owned it. If some slots are in no snapshot, a text that names them instead. */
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
