// The feature levels of other shards. From level 14 on, a shard tells the others its level by gossip, into their replicated settings. A
// level never falls, so an outdated one only refuses too much.

import { documentsLevel } from "../base/version.ts";
import type { ShardId } from "./slot-table.ts";

const prefix = "feature-level:";

/** The name of a shard's level among the settings of the others. */
export function levelSettingOf(id: ShardId): string {
  return prefix + id;
}

/** Whether the name is that of some shard's level. */
export function isLevelSetting(name: string): boolean {
  return name.startsWith(prefix);
}

/** Whether another shard is known to store JSON documents. One that does not would halt on the entry that brings it one. */
export function takesDocuments(settings: ReadonlyMap<string, string>, id: ShardId): boolean {
  return Number(settings.get(levelSettingOf(id))) >= documentsLevel;
}
