// Which objects no restore within the retention period needs. A restore to the start of the period begins with the newest snapshot
// from before it. That snapshot and everything after it stay, so the newest chain always does.

import type { Task } from "../base/task.ts";
import type { Catalog } from "./catalog.ts";
import { logFolder, partsFolder, snapshotName, type SnapshotObject } from "./object-names.ts";
import type { ShardArchive } from "./shard-archive.ts";

/** The snapshot with which a restore to `sinceMs` begins; undefined if all are newer. */
export function oldestNeeded(snapshots: Catalog["snapshots"], sinceMs: number): SnapshotObject | undefined {
  return snapshots.findLast(({ stampMs }) => stampMs <= sinceMs);
}

/** The names of all that precedes `oldest`. Removing them in this order leaves no snapshot without its parts or its log. */
export function* namesBefore(
  shard: ShardArchive,
  snapshots: Catalog["snapshots"],
  oldest: SnapshotObject,
): Task<readonly string[]> {
  return [
    ...snapshots.filter(({ last }) => last < oldest.last).map(snapshotName),
    ...(yield* shard.names(partsFolder, 0, oldest.last)),
    ...(yield* shard.names(logFolder, 0, oldest.last + 1)),
  ];
}
