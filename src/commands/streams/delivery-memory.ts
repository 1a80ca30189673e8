// Charges XREADGROUP for its memory before it changes anything: the entries that it decodes, and those that become pending.

import { checkReply } from "../../engine/limits/reply-charge.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import type { DataContext } from "../../engine/context.ts";
import { pendingEntryBytes } from "../../values/collections/data-size.ts";
import type { StreamGroup } from "../../values/stream/stream-group.ts";
import { compareIds, idAfter, maxStreamId, type StreamId } from "../../values/stream/stream-id.ts";
import type { StreamEntry, StreamValue } from "../../values/stream/stream-value.ts";
import { chargeConsumer } from "./consumers.ts";
import { claimable } from "./delivery.ts";
import { decodedBytesOf, replyBytesOf } from "./entry-reply.ts";
import type { ReadOptions } from "./read-arguments.ts";

/** One stream of a call. */
export interface GroupReader {
  readonly key: string;
  readonly stream: StreamValue;
  readonly group: StreamGroup;
  /** The highest of all for entries that were not delivered yet. */
  readonly lastId: StreamId;
}

/** The memory of decoded entries, for a byte of the stream: at most, and for entries of the usual kind. */
const decodedFactors = { most: 64, usual: 8 } as const;
/** So many pending entries are a small part of any reserve. */
const fewEntriesMax = 500;

/** Throws BudgetError. It reads the entries only if they may not fit. */
export function chargeDelivery(context: DataContext, reader: GroupReader, options: ReadOptions): void {
  const { allowance, budget, isLogged } = context;
  if (!isLogged || !allowance.isOn) return;
  const { group, lastId, stream } = reader;
  const { count, isNoAck } = options;
  chargeConsumer(context, group, options.group?.consumer ?? "");
  const isFew = count > 0 && count <= fewEntriesMax;
  const bytesMax = stream.entryBytes * (isFew ? decodedFactors.usual : decodedFactors.most);
  const isPlenty = bytesMax < budget.leftBytes && !allowance.isNearlyUsedUp;
  if (isPlenty && (!context.attempts.needsLimits || context.room.hasPlentyFor(stream.entryBytes))) return;
  const addsPending = !isNoAck && compareIds(lastId, maxStreamId) === 0;
  let [seenCount, replyBytes] = [0, 0];
  for (const entry of deliverable(context, reader, options)) {
    const decodedBytes = decodedBytesOf(entry);
    budget.require(decodedBytes);
    checkReply(context, (replyBytes += replyBytesOf(entry)));
    recordGarbage(decodedBytes);
    if (addsPending && compareIds(entry, group.lastId) > 0) budget.grow(pendingEntryBytes);
    if (++seenCount === count) return;
  }
}

/** In the order of delivery.ts. */
function* deliverable(
  { nowMs }: DataContext,
  { group, lastId, stream }: GroupReader,
  { claimIdleMs, group: names }: ReadOptions,
): Generator<StreamEntry, void, void> {
  const isHistory = compareIds(lastId, maxStreamId) !== 0;
  const from = idAfter(isHistory ? lastId : group.lastId);
  const own = group.consumers.find({ name: names?.consumer ?? "" })?.pending;
  const history = from === null ? undefined : own?.from(from);
  const claimed = claimIdleMs === null ? undefined : claimable(stream, group, nowMs - claimIdleMs);
  for (const pending of (isHistory ? history : claimed) ?? [])
    yield stream.find(pending) ?? { ms: pending.ms, seq: pending.seq, fields: [] };
  if (!isHistory && from !== null) yield* stream.entries(from);
}
