// Events of keys that expire or are evicted while their slot changes owners. The shard that serves the slot next appends them.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { slotOfKey } from "../../sharding/state/pins.ts";

/** Held events are appended if this shard serves their slot now, and dropped if another shard has taken it. */
export function releaseHeldEvents({ feeds, pins, shard }: Keyspace): void {
  for (const [id, held] of feeds.held) {
    const slot = slotOfKey(pins, held.dbIndex, held.key);
    const standing = shard?.standingOf(slot) ?? "served";
    if (standing === "served") feeds.add(held);
    else if (standing === "fenced" || feeds.isStaging(slot)) continue;
    feeds.held.delete(id);
  }
}
