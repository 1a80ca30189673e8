// How much of maxmemory the current stream of a change feed may take. Streams are not evicted, so they must leave memory for the data.
//
// The entries are trimmed to the feed's share. Consumer groups do not count towards it, because trimming does not shorten their pending
// lists: one group that never acknowledges would cost all readers their entries. That group gets an error instead when memory is short.

import { keySlot } from "../../base/key-slot.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { pendingEntryBytes } from "../../values/collections/data-size.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { usedMemory } from "../../keyspace/memory-limit.ts";
import type { StreamGroup } from "../../values/stream/stream-group.ts";
import type { StreamValue } from "../../values/stream/stream-value.ts";
import type { DataContext } from "../context.ts";

// Parts of maxmemory. Changing these needs a feature level.
/** For the entries of all feeds. */
const feedsPart = 1 / 4;
/** Until so much is used, pending lists are not limited. */
const unlimitedPart = 4 / 5;

/** Whether the stream's oldest entries have to go. */
export function exceedsShare(keyspace: Keyspace, stream: StreamValue): boolean {
  return (keyspace.rules.boundsFeedMemory ? stream.entryBytes : stream.dataBytes) > shareBytes(keyspace);
}

/**
 * How many more entries may become pending in a group of the stream at `key`; Infinity unless that is a feed's current stream. When memory
 * is short, the groups together get as much as the entries. A group below its equal part of that is served whatever the others hold.
 */
export function pendingCountLeft(
  { dbIndex, keyspace }: DataContext,
  key: string,
  stream: StreamValue,
  group: StreamGroup,
): number {
  const { feeds, level, limits, shard } = keyspace;
  if (limits.memoryBytes === 0 || !rulesAt(level).boundsFeedMemory || dbIndex !== 0) return Infinity;
  // The target of a migration repeats the command, and must get the same result.
  if (feeds.ownerOf(key)?.cursor.key !== key || shard?.outgoingMigrationOf(keySlot(key)) !== undefined)
    return Infinity;
  const share = shareBytes(keyspace);
  const freeBytes = Math.max(
    limits.memoryBytes * unlimitedPart - usedMemory(keyspace),
    share - (stream.dataBytes - stream.entryBytes),
    share / stream.groups.size - group.dataBytes,
  );
  return Math.max(Math.floor(freeBytes / pendingEntryBytes), group.pending.size === 0 ? 1 : 0);
}

function shareBytes({ feeds, limits }: Keyspace): number {
  return (limits.memoryBytes * feedsPart) / feeds.all.length;
}
