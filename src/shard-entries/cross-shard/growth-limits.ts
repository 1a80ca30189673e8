// A shard has to store whatever the home of a gathered transaction has made of its keys. So at PREPARE it tells its limits, and the home rolls
// back a round that exceeds them (gathered-runs.ts).
//
//   the growth of its keys   while the shard takes writes, the memory that is free for data;
//                            when it is full, 64 kB as long as its first reserve lasts, and then 1 kB as long as the second lasts
//   the keys that change     an eighth of its free memory, because they travel back whole and are copied several times
//
// The constants are part of feature level 20.

import type { DataContext } from "../../engine/context.ts";
import { memoryFactor, smallGrowthBytes } from "../../engine/limits/allowance.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { GrowthLimit, Prepared } from "./messages.ts";
import { travelBytesMax } from "./travelling-values.ts";

/**
 * The growth limit is small, because concurrent prepared transactions share one reserve. The size limit is below that of the requests which
 * a node drops when it is short of memory.
 */
export const fullShardLimit: GrowthLimit = { growthBytesMax: 64 * 1024, changedBytesMax: 512 * 1024 };
const changedCopies = 8;

/** For `Prepared.limit`. */
export function growthLimitOf({
  caller,
  isAboveMaxmemory,
  keyspace,
  room,
}: DataContext): GrowthLimit | undefined {
  if (!keyspace.rules.undoesOperations) return undefined;
  const leftWith = (reserveCount: number): number => room.dataBytesWith(reserveCount) / memoryFactor;
  // Above maxmemory, a script that has started may add data, as in Redis.
  const freeBytes = caller.noMemory && !isAboveMaxmemory ? 0 : leftWith(-1) / room.residentOf(1);
  const growthBytes = Math.max(
    freeBytes,
    Math.min(leftWith(0), fullShardLimit.growthBytesMax),
    Math.min(leftWith(1), smallGrowthBytes),
    0,
  );
  const changedBytes = Math.max(room.workBytes / changedCopies, fullShardLimit.changedBytesMax);
  if (Math.min(growthBytes, changedBytes) >= travelBytesMax && !caller.noMemory) return undefined;
  return {
    growthBytesMax: Math.floor(Math.min(growthBytes, travelBytesMax)),
    changedBytesMax: Math.floor(Math.min(changedBytes, travelBytesMax)),
  };
}

/** For `Commit.growthLimits`. */
export function growthLimitsOf(prepared: ReadonlyMap<ShardId, Prepared>): ReadonlyMap<ShardId, GrowthLimit> {
  const limits = new Map<ShardId, GrowthLimit>();
  for (const [shardId, { limit }] of prepared) if (limit !== undefined) limits.set(shardId, limit);
  return limits;
}
