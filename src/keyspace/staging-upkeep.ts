// What a keyspace does for the stagings of incoming slot migrations (staging.ts) by itself.

import { restartedProgress } from "../shard-state/progress.ts";
import { slotCount } from "../shard-state/slots.ts";
import type { Database } from "./database.ts";
import type { Keyspace } from "./keyspace.ts";
import type { Timeline } from "./timeline.ts";

/** About a millisecond of work. Changing it needs a feature level. */
const purgedPerEntryMax = 500;

/** The id of a staging whose migration was refused or dropped. */
export function abandonedStaging({ stagings, shard }: Keyspace): string | undefined {
  for (const id of stagings.keys()) if (shard?.incomingMigrations.get(id)?.stage !== "staging") return id;
  return undefined;
}

/** Removes some keys of an abandoned staging, and the staging with the last. */
export function purgeStagings(keyspace: Keyspace): void {
  const id = abandonedStaging(keyspace);
  const staging = id === undefined ? undefined : keyspace.stagings.get(id);
  if (id === undefined || staging === undefined) return;
  keyspace.changes.withOrigin("cleanup", () => {
    if (keyspace.databases.every((database) => staging.removeSome(database, purgedPerEntryMax)))
      keyspace.endStaging(id);
  });
}

/** A flush has taken staged keys with it, so their sources must copy them again. The extra piece voids those that are in transit. */
export function restartStagings({ stagings, shard }: Timeline, dbIndex: number): void {
  for (const [id, staging] of stagings) {
    const incoming = shard?.incomingMigrations.get(id);
    if (!staging.forgetDatabase(dbIndex) || incoming === undefined) continue;
    const progress = restartedProgress(incoming.progress);
    shard?.stage(id, incoming.pieces.length, { progress, texts: [""] });
  }
}

/** How many keys of the database are staged. */
export function stagedCount({ stagings }: Keyspace, database: Database): number {
  if (stagings.size === 0) return 0;
  const counts = new Float64Array(slotCount);
  for (const { slots } of stagings.values())
    for (const range of slots) database.bySlot().countEachIn(range, counts);
  return counts.reduce((sum, count) => sum + count, 0);
}
