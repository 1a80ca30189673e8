// The Redis commands that recreate a stream with its groups and counters.

import { int64Max } from "../../base/numbers/parse-integer.ts";
import { differenceOf } from "../../base/numbers/uint64.ts";
import { type Args, int64Text } from "../command-text.ts";
import type { Dump } from "../value-type.ts";
import { freeValue } from "../pages/forkable.ts";
import { StreamConsumer } from "./stream-group.ts";
import { idText } from "./stream-id.ts";
import { StreamValue } from "./stream-value.ts";

/** Redis 7.2 has no pending entries without a consumer. Those that XNACK has released get this one. */
export const releasedConsumerName = "";

/** The groups come as a payload, because no command creates a pending entry whose message was deleted. Idempotency records are left out. */
export function* streamCommands(
  key: string,
  stream: StreamValue,
  level: number,
  dumpOf: Dump,
): Iterable<Args> {
  const groupsOnly = new StreamValue();
  groupsOnly.entriesAdded = differenceOf(stream.entriesAdded, stream.size);
  for (const original of stream.groups.from()) {
    const group = original.fork();
    groupsOnly.groups.add(group);
    if (group.releasedCount === 0) continue;
    const consumer = releasedConsumerName;
    if (group.consumers.find({ name: consumer }) === undefined)
      group.addConsumer(new StreamConsumer(consumer, 0));
    for (const released of group.byDelivery.from().take(group.releasedCount).toArray())
      group.assign(released, { ...released, consumer }, level);
  }
  // Only some 15 million pending entries are too many for a payload. The groups are left out then.
  const payload = dumpOf(groupsOnly, level) ?? dumpOf(new StreamValue(), level)!;
  freeValue(groupsOnly);
  yield ["RESTORE", key, "0", payload];
  for (const entry of stream.entries()) yield ["XADD", key, idText(entry), ...entry.fields];
  yield streamCountersCommand(key, stream);
}

/** The command that gives a stream with the same entries the last ID and the counters of `stream`. */
export function streamCountersCommand(
  key: string,
  { lastId, entriesAdded, maxDeletedId, size }: StreamValue,
): Args {
  // XSETID refuses any other count, so it cannot have set one.
  const added =
    entriesAdded >= size && entriesAdded <= int64Max ? ["ENTRIESADDED", int64Text(entriesAdded)] : [];
  return ["XSETID", key, idText(lastId), ...added, "MAXDELETEDID", idText(maxDeletedId)];
}
