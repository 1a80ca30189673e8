// Change feeds in a slot migration: what the source sends with ACCEPT, and what the target does with it.

import { definitionText, type KeyEvents } from "../keyspace/feeds/feed.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import type { Staging } from "../keyspace/staging.ts";
import { slotOfKey } from "../shard-state/pins.ts";
import { hasSlot, type SlotRange } from "../shard-state/slots.ts";
import { adoptDefinitions } from "./definition-entries.ts";
import { followClock } from "../keyspace/reset-record.ts";

export interface MigratingFeeds {
  /** In the format of gossip. With them the target records the first write to its new slots, even if gossip has not reached it. */
  readonly definitions: readonly string[];
  /** The events of keys that have expired or been evicted since FENCE. The target appends them. */
  readonly heldEvents: readonly KeyEvents[];
}

/** Null if the source has no feed. */
export function migratingFeeds(keyspace: Keyspace, slots: readonly SlotRange[]): MigratingFeeds | null {
  const { editions, feeds, pins } = keyspace;
  if (feeds.all.length === 0) return null;
  const definitions = feeds.all.flatMap((feed) => {
    const { atMs, shardId } = editions?.of("feed", feed.name) ?? { atMs: 1, shardId: "" };
    return ["feed", feed.name, String(atMs), shardId, "1", definitionText(feed)];
  });
  const heldEvents = [...feeds.held.values()].filter(({ dbIndex, key }) =>
    hasSlot(slots, slotOfKey(pins, dbIndex, key)),
  );
  return { definitions, heldEvents };
}

/** To be called before the target takes the slots. */
export function acceptFeeds(
  keyspace: Keyspace,
  staging: Staging | undefined,
  sourceClockMs: number,
  { definitions, heldEvents }: MigratingFeeds,
): void {
  const { feeds } = keyspace;
  adoptDefinitions(keyspace, definitions);
  // From here on, entries about the keys have higher IDs than all entries of the source.
  followClock(keyspace, sourceClockMs + 1);
  for (const events of heldEvents) feeds.add(events);
  for (const [id, held] of feeds.held)
    if (staging !== undefined && isOutdated(keyspace, staging, held)) feeds.held.delete(id);
}

/** Whether the source has deleted the key, or sent it again as a large one, since its staged copy changed here. */
function isOutdated({ pins }: Keyspace, staging: Staging, { dbIndex, key }: KeyEvents): boolean {
  return hasSlot(staging.slots, slotOfKey(pins, dbIndex, key)) && !staging.hasSmallKey(dbIndex, key);
}
