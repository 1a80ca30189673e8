// Which stream a shard appends a feed's entries to. It keeps its stream until that slot begins to migrate. The old stream then moves
// with the slot, and gets no entries until a shard chooses it again.

import { keySlot } from "../../base/key-slot.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { Feed } from "../../keyspace/feeds/feed.ts";
import { streamKeyIn } from "../../keyspace/feeds/stream-names.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { slotCount } from "../../shard-state/slots.ts";
import { compareIds } from "../../values/stream/stream-id.ts";
import { type StreamEntry, StreamValue } from "../../values/stream/stream-value.ts";

/** Behind more entries of clients, the numbering starts over. Changing it needs a feature level. */
const searchedEntriesMax = 100;

/** The stream under a key of database 0; undefined if the key is missing, has another type, or is lost. */
export function streamAt(keyspace: Keyspace, key: string): StreamValue | undefined {
  const entry = keyspace.db(0).peek(key);
  const value = entry?.type === "stream" && !entry.isLost ? entry.value : undefined;
  return value instanceof StreamValue ? value : undefined;
}

/** The number of the newest entry that a feed has appended to the stream, as far as the stream tells. */
export function lastSequenceOf({ level }: Keyspace, stream: StreamValue | undefined): number {
  if (stream === undefined) return 0;
  const sequence = rulesAt(level).completesFeedEntries
    ? searchedSequenceOf(stream)
    : (sequenceIn(stream.entriesBackwards().next().value) ?? Number(stream.entriesAdded));
  return sequence >= 0 && sequence < 2 ** 52 ? sequence : 0;
}

/** Clients' entries have no numbers. If newer entries were deleted, their numbers are not used again, so that a consumer sees the hole. */
function searchedSequenceOf(stream: StreamValue): number {
  if (stream.size === 0) return Number(stream.entriesAdded);
  for (const entry of stream.entriesBackwards().take(searchedEntriesMax)) {
    const sequence = sequenceIn(entry);
    if (sequence === null) continue;
    const hasLostNewer = compareIds(stream.maxDeletedId, entry) > 0;
    return hasLostNewer ? Math.max(sequence + 1, Number(stream.entriesAdded)) : sequence;
  }
  return 0;
}

function sequenceIn(entry: StreamEntry | void): number | null {
  const [field, text = ""] = entry?.fields ?? [];
  return field === "seq" ? parseSafeInteger(text) : null;
}

/** Points the feed's cursor at the stream that the shard is to use now, and returns its key; null if the shard serves no slot. */
export function settleStream(keyspace: Keyspace, feed: Feed): string | null {
  const { cursor } = feed;
  const key = currentKeyOf(keyspace, feed);
  if (key === cursor.key) return key;
  cursor.key = key;
  cursor.sequence = key === null ? 0 : lastSequenceOf(keyspace, streamAt(keyspace, key));
  return key;
}

/** As `settleStream`, and changes nothing. */
export function currentKeyOf(keyspace: Keyspace, feed: Feed): string | null {
  const { shard } = keyspace;
  const { key } = feed.cursor;
  if (shard === null) return feed.name;
  if (key !== null && isStaying(shard, keySlot(key))) return key;
  const staying = chosenKey(keyspace, feed, (slot) => isStaying(shard, slot));
  if (staying !== null) return staying;
  if (key !== null && shard.standingOf(keySlot(key)) === "served") return key;
  return chosenKey(keyspace, feed, (slot) => shard.standingOf(slot) === "served");
}

function isStaying(shard: Shard, slot: number): boolean {
  return shard.table.isOwn(slot) && (shard.outgoingMigrationOf(slot)?.stage ?? "cancelled") === "cancelled";
}

/** Prefers a stream that exists, so that few accumulate. Tools move the lowest slots first, so a new one is in the highest. */
function chosenKey(keyspace: Keyspace, feed: Feed, isUsable: (slot: number) => boolean): string | null {
  const database = keyspace.db(0);
  const streams = keyspace.feeds.streamsOf(feed);
  const stored = streams.find(({ key, type }) => type === "stream" && isUsable(keySlot(key)));
  if (stored !== undefined) return stored.key;
  if (isUsable(keySlot(feed.name)) && database.peek(feed.name) === undefined) return feed.name;
  let occupied: string | null = null;
  for (let slot = slotCount - 1; slot >= 0; slot--) {
    if (!isUsable(slot)) continue;
    const key = streamKeyIn(feed.name, slot);
    if (database.peek(key) === undefined) return key;
    occupied ??= key;
  }
  return occupied;
}
