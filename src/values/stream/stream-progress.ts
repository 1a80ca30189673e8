// How far a group has come in its stream, in entries. Counting them would take too long, so it follows from two counters where
// it can: how many entries were ever added, and how many of those the group has read. Once XDEL has left a gap ahead of the group
// that is not possible any more, until the group has passed it.
//
// The rules are those of Redis 7.2.7. One comes from its later patches (redis/redis#13958): a group whose next entry was trimmed
// away counts anew from the first one left, or its lag would never go back to 0.

import { addToUint64, differenceOf, type Uint64 } from "../../base/numbers/uint64.ts";
import type { StreamGroup } from "./stream-group.ts";
import { compareIds, minStreamId, type StreamId } from "./stream-id.ts";
import type { StreamValue } from "./stream-value.ts";

/** Notes that the entry `id`, which is behind all that `group` has read, was delivered to it. */
export function advanceTo(stream: StreamValue, group: StreamGroup, id: StreamId): void {
  const { entriesRead, lastId } = group;
  if (entriesRead !== null && compareIds(lastId, stream.firstId) >= 0 && !hasGapBehind(stream, lastId))
    group.entriesRead = addToUint64(entriesRead, 1);
  else group.entriesRead = entriesUpTo(stream, id);
  group.lastId = { ms: id.ms, seq: id.seq };
}

/** How many entries the group has yet to read; null when that cannot be told. */
export function lagOf(stream: StreamValue, { lastId, entriesRead }: StreamGroup): number | bigint | null {
  const { entriesAdded, firstId, maxDeletedId, size } = stream;
  if (entriesAdded === 0 || size === 0) return 0;
  if (compareIds(lastId, firstId) < 0 && compareIds(maxDeletedId, firstId) < 0) return size;
  const read =
    entriesRead !== null && !hasGapBehind(stream, lastId) ? entriesRead : entriesUpTo(stream, lastId);
  return read === null ? null : differenceOf(entriesAdded, read);
}

/** How many entries were ever added up to `id`, that one included; null when it cannot be told without counting. */
export function entriesUpTo(stream: StreamValue, id: StreamId): Uint64 | null {
  const { entriesAdded, firstId, lastId, maxDeletedId, size } = stream;
  if (entriesAdded === 0) return 0;
  if (size === 0 && compareIds(id, lastId) <= 0) return entriesAdded;
  if (compareIds(id, minStreamId) !== 0 && compareIds(id, maxDeletedId) < 0) return null;
  const toLast = compareIds(id, lastId);
  if (toLast === 0) return entriesAdded;
  const toFirst = compareIds(id, firstId);
  const hasGap = compareIds(maxDeletedId, minStreamId) !== 0 && compareIds(maxDeletedId, firstId) >= 0;
  if (toLast > 0 || toFirst > 0 || hasGap) return null;
  return addToUint64(entriesAdded, (toFirst === 0 ? 1 : 0) - size);
}

/** Whether XDEL has deleted `id` or something behind it. */
function hasGapBehind({ maxDeletedId, size }: StreamValue, id: StreamId): boolean {
  return size > 0 && compareIds(maxDeletedId, minStreamId) !== 0 && compareIds(id, maxDeletedId) <= 0;
}
