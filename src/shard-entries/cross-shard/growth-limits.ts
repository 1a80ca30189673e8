// A shard has to store whatever the home of a gathered transaction has made of its keys. So at PREPARE it tells by how much they may grow,
// and the home rolls back a round that exceeds that (gathered-runs.ts).
//
//   while the shard takes writes   the memory that is free for data
//   when it is full                64 kB, as long as its first reserve lasts; then 1 kB, as long as the second lasts

import type { DataContext } from "../../engine/context.ts";
import { memoryFactor, smallGrowthBytes } from "../../engine/limits/allowance.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { Prepared } from "./messages.ts";
import { travelBytesMax } from "./travelling-values.ts";

/** Small, because many transactions may be prepared at once, and each is told of the same reserve. Part of feature level 20. */
export const fullShardGrowthBytesMax = 64 * 1024;

/** For `Prepared.growthBytesMax`, as MEMORY USAGE counts. */
export function growthBytesMaxOf({
  caller,
  isAboveMaxmemory,
  keyspace,
  room,
}: DataContext): number | undefined {
  if (!keyspace.rules.undoesOperations) return undefined;
  const leftWith = (reserveCount: number): number => room.dataBytesWith(reserveCount) / memoryFactor;
  // Above maxmemory, a script that has started may add data, as in Redis.
  const freeBytes = caller.noMemory && !isAboveMaxmemory ? 0 : leftWith(-1) / room.residentOf(1);
  const bytes = Math.max(
    freeBytes,
    Math.min(leftWith(0), fullShardGrowthBytesMax),
    Math.min(leftWith(1), smallGrowthBytes),
    0,
  );
  return bytes < travelBytesMax || caller.noMemory ? Math.floor(Math.min(bytes, travelBytesMax)) : undefined;
}

/** For `Commit.growthLimits`. */
export function growthLimitsOf(prepared: ReadonlyMap<ShardId, Prepared>): ReadonlyMap<ShardId, number> {
  const limits = new Map<ShardId, number>();
  for (const [shardId, { growthBytesMax }] of prepared)
    if (growthBytesMax !== undefined) limits.set(shardId, growthBytesMax);
  return limits;
}
