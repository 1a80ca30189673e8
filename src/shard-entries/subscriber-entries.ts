// RAFT.LISTENERS: another shard tells how many of its clients subscribe to channels and patterns.

import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { orNull } from "../base/or-null.ts";
import { guaranteesLevel } from "../base/version.ts";
import { dataCommand } from "../engine/command.ts";
import { type RemoteCount, remoteKinds, type SubscriberUpdate } from "../keyspace/remote-subscribers.ts";
import { errors } from "../resp/errors.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { shardEntryFacts } from "./facts.ts";

/** The counts are one argument in JSON, because there can be more of them than a command may have arguments. */
export function listenersArgs(
  source: ShardId,
  { fromIndex, toIndex, counts }: SubscriberUpdate,
): readonly string[] {
  return [listenersCommand.name, source, String(fromIndex), String(toIndex), JSON.stringify(counts)];
}

/** The reply is 1, or 0 if this shard needs all counts. */
export const listenersCommand = dataCommand({
  ...shardEntryFacts,
  name: "raft.listeners",
  since: "0.15.0",
  level: guaranteesLevel,
  summary: "Internal: sets how many clients of another shard subscribe to channels.",
  complexity: "O(N) with N channels",
  run({ keyspace: { remoteSubscribers, shard }, reply }, [, source = "", from = "", to = "", text = ""]) {
    const [fromIndex, toIndex, counts] = [parseSafeInteger(from), parseSafeInteger(to), countsIn(text)];
    if (shard === null) return reply.error(shardErrors.notOneOfSeveral);
    if (fromIndex === null || toIndex === null || toIndex < 0 || counts === null)
      return reply.error(errors.syntax);
    reply.integer(remoteSubscribers.update(source, { fromIndex, toIndex, counts }) ? 1 : 0);
    remoteSubscribers.prune(shard);
  },
});

/** Null for what `listenersArgs` has not written. */
function countsIn(text: string): readonly RemoteCount[] | null {
  const counts: unknown = orNull(() => JSON.parse(text), SyntaxError, RangeError);
  return Array.isArray(counts) && counts.every(isCount) ? counts : null;
}

function isCount(value: unknown): value is RemoteCount {
  const [kind, name, count]: readonly unknown[] = Array.isArray(value) ? value : [];
  const isName = typeof name === "string" && !/[\u0100-\uffff]/.test(name);
  return (
    remoteKinds.some((each) => each === kind) && isName && Number.isSafeInteger(count) && Number(count) >= 0
  );
}
