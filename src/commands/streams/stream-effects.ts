// The effects of stream commands, in the commands of Redis 7.2. To be called after the change, and only while `effects.isOn`.
// IDs are always written in canonical form, because servers differ in the other forms that they accept.

import type { PendingEntry, StreamGroup } from "../../values/stream/stream-group.ts";
import { compareIds, idText, minStreamId, type StreamId } from "../../values/stream/stream-id.ts";
import type { StreamRemovals } from "../../values/stream/stream-references.ts";
import type { StreamTrim, StreamValue } from "../../values/stream/stream-value.ts";
import type { DataContext } from "../../engine/context.ts";
import { addAll } from "../../engine/effects/rewrites.ts";
import { batches, int64Text } from "../../values/command-text.ts";
import { releasedConsumerName, streamCountersCommand } from "../../values/stream/rebuilding.ts";

/** XCLAIM for those of `ids` that are pending: one for each run with the same consumer, time and count of deliveries. */
export function addClaims(
  context: DataContext,
  key: string,
  group: StreamGroup,
  ids: readonly StreamId[],
): void {
  const pending = ids.flatMap((id) => group.pending.find(id) ?? []);
  for (let from = 0, to = 0; from < pending.length; from = to) {
    const first = pending[from]!;
    while (to < pending.length && isDeliveredAlike(first, pending[to]!)) to++;
    const head = ["XCLAIM", key, group.name, first.consumer ?? releasedConsumerName, "0"];
    const state = ["TIME", int64Text(first.deliveredMs), "RETRYCOUNT", int64Text(first.deliveryCount)];
    for (const args of batches(head, pending.slice(from, to).map(idText)))
      context.effects.add(context.dbIndex, [...args, ...state, "FORCE", "JUSTID"]);
  }
}

function isDeliveredAlike(a: PendingEntry, b: PendingEntry): boolean {
  return a.consumer === b.consumer && a.deliveredMs === b.deliveredMs && a.deliveryCount === b.deliveryCount;
}

/** The group's last ID has moved. */
export function addGroupPosition({ effects, dbIndex }: DataContext, key: string, group: StreamGroup): void {
  effects.add(dbIndex, ["XGROUP", "SETID", key, group.name, ...positionOf(group)]);
}

/** The group was created, perhaps with its stream. */
export function addNewGroup({ effects, dbIndex }: DataContext, key: string, group: StreamGroup): void {
  effects.add(dbIndex, ["XGROUP", "CREATE", key, group.name, ...positionOf(group), "MKSTREAM"]);
}

function positionOf({ lastId, entriesRead }: StreamGroup): readonly string[] {
  return [idText(lastId), "ENTRIESREAD", entriesRead === null ? "-1" : int64Text(entriesRead)];
}

/** These entries are no longer pending in the group. */
export function addAcks(
  context: DataContext,
  key: string,
  group: StreamGroup,
  ids: readonly StreamId[],
): void {
  addAll(context, batches(["XACK", key, group.name], ids.map(idText)));
}

/** These entries are no longer in the stream. */
export function addDeletions(context: DataContext, key: string, ids: readonly StreamId[]): void {
  addAll(context, batches(["XDEL", key], ids.map(idText)));
}

/** After XSETID. */
export function addStreamCounters({ effects, dbIndex }: DataContext, key: string, stream: StreamValue): void {
  // A replica may have 0-1 as its highest deleted ID (`addTrim`), and would refuse a last ID below that.
  if (compareIds(stream.lastId, minStreamId) === 0) effects.addResults();
  else effects.add(dbIndex, streamCountersCommand(key, stream));
}

/** What XDELEX or XACKDEL has removed. */
export function addRemovals(context: DataContext, key: string, removals: StreamRemovals): void {
  for (const [group, ids] of removals.pending) addAcks(context, key, group, ids);
  addDeletions(context, key, removals.entries);
}

/** Whether trimming has to record what it removes: otherwise the stream's new length is enough. */
export function needsRemovals({ effects }: DataContext, trim: StreamTrim | null): boolean {
  return effects.isOn && (trim?.policy ?? "keepref") !== "keepref";
}

/** Exact trimming to what is left of `stream`. */
export function addTrim(
  context: DataContext,
  key: string,
  stream: StreamValue,
  removals: StreamRemovals | null,
): void {
  const { effects, dbIndex } = context;
  for (const [group, ids] of removals?.pending ?? []) addAcks(context, key, group, ids);
  // With ACKED, entries are removed after one that stays.
  const gaps = removals?.entries.filter((id) => stream.size > 0 && compareIds(id, stream.firstId) > 0) ?? [];
  addDeletions(context, key, gaps);
  effects.add(dbIndex, ["XTRIM", key, "MAXLEN", "=", String(stream.size)]);
  if (gaps.length === 0) return;
  // XDEL has raised the highest deleted ID, which trimming does not. XSETID ignores 0-0 there.
  const maxDeleted = compareIds(stream.maxDeletedId, minStreamId) === 0 ? "0-1" : idText(stream.maxDeletedId);
  effects.add(dbIndex, ["XSETID", key, idText(stream.lastId), "MAXDELETEDID", maxDeleted]);
}
