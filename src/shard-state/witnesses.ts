// Witnesses are left out where a shard describes its nodes to other shards and to gateways. WAIT needs their number, so a shard gossips
// that into the replicated settings of the others. It adds their addresses, which may be the only ones that stay when machines move.

import type { ShardId } from "./slot-table.ts";

const prefix = "witnesses:";

/** The name of a shard's number of witnesses among the settings of the others. */
export function witnessSettingOf(id: ShardId): string {
  return prefix + id;
}

/** The same for the addresses of its witnesses, which are separated by commas. */
export function witnessAddressSettingOf(id: ShardId): string {
  return `${prefix}addresses:${id}`;
}

/** As that shard has told. */
export function witnessAddressesOf(settings: ReadonlyMap<string, string>, id: ShardId): readonly string[] {
  return (settings.get(witnessAddressSettingOf(id)) ?? "").split(",").filter((address) => address !== "");
}

/** Whether the name is that of a setting about some shard's witnesses. */
export function isWitnessSetting(name: string): boolean {
  return name.startsWith(prefix);
}

/** As that shard has told; 0 if it has not. */
export function witnessesOfShard(settings: ReadonlyMap<string, string>, id: ShardId): number {
  return Number(settings.get(witnessSettingOf(id)) ?? 0);
}

/** How many data nodes besides one surely have a committed entry: the majority that has stored it may include all witnesses. */
export function certainCopies(dataVoterCount: number, witnessCount: number): number {
  return Math.max(0, Math.floor((dataVoterCount + witnessCount) / 2) - witnessCount);
}
