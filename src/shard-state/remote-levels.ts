// The feature levels of other shards. From level 14 on, a shard tells the others its level by gossip, into their replicated settings. A
// level never falls, so an outdated one only refuses too much.

import type { ShardId } from "./slot-table.ts";
import type { Shard } from "./shard.ts";

const prefix = "feature-level:";

/** The name of a shard's level among the settings of the others. */
export function levelSettingOf(id: ShardId): string {
  return prefix + id;
}

/** Whether the name is that of some shard's level. */
export function isLevelSetting(name: string): boolean {
  return name.startsWith(prefix);
}

/** The state from which the shards' feature levels are known. */
export interface KnownLevels {
  readonly level: number;
  readonly settings: ReadonlyMap<string, string>;
  readonly shard: Shard | null;
}

/** The known feature level of shard `id`, or of this shard without an id; 0 if unknown. */
export function levelOfShard({ level, settings, shard }: KnownLevels, id?: ShardId): number {
  return id === undefined || id === shard?.id ? level : Number(settings.get(levelSettingOf(id)) ?? 0);
}

/** The lowest feature level of all shards. O(shards). */
export function levelOfAllShards(known: KnownLevels): number {
  let lowest = known.level;
  for (const id of known.shard?.remoteShards.keys() ?? []) lowest = Math.min(lowest, levelOfShard(known, id));
  return lowest;
}
