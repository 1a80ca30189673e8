// A subscriber of all keyspace notifications gets those of the specification: each once, in order for each key, all of the writes
// between its SUBSCRIBE and its UNSUBSCRIBE, and none of earlier writes, or of writes after the deletion of its user.

import type { Causes } from "./deviations.ts";
import { isForeignKey } from "./features.ts";
import {
  allNotifications,
  type Connection,
  describeOperation,
  endsSubscription,
  errorOf,
  type Operation,
  precedes,
} from "./operation.ts";
import { type Revocation, revokedMsOf } from "./revocations.ts";

export interface Notified {
  readonly channel: string;
  readonly event: string;
  /** Null for an expiry or an eviction. */
  readonly write: Operation | null;
  /** When its write was sent; for an expiry, when that took effect. */
  readonly causedMs: number;
  /** As in `Execution`. */
  readonly hasTransferred: boolean;
}

export interface NotifyingRun {
  /** In the order of the specification. */
  readonly notified: readonly Notified[];
  readonly causes: Causes;
  readonly revocations: readonly Revocation[];
  readonly endMs: number;
}

/** Throws at the first notification that is missing or wrong. */
export function checkNotifications(connection: Connection, run: NotifyingRun): void {
  const { notifications, operations } = connection;
  for (const [place, from] of operations.entries()) {
    const isConfirmed = from.kind === "subscribe" && from.reply !== null && errorOf(from) === null;
    if (!isConfirmed || from.calls[0][1] !== allNotifications) continue;
    const to = operations.slice(place).find((each) => endsSubscription(each, allNotifications)) ?? null;
    const endPlace = to === null ? Infinity : operations.indexOf(to);
    const within = notifications.filter(({ replyCount }) => place < replyCount && replyCount <= endPlace);
    checkSubscription({ from, to }, within, run);
  }
}

function checkSubscription(
  { from, to },
  notifications: Connection["notifications"],
  run: NotifyingRun,
): void {
  const { connection } = from;
  const { endedMs, name, target } = connection;
  const isExcused = (change: Operation): boolean =>
    run.causes.explain("message", change, [change.sentMs, change.answeredMs]);
  const isOlder = ({ write }: Notified): boolean =>
    write !== null && precedes(write, from) && !isExcused(from);
  const revokedMs = revokedMsOf(connection, run.revocations);
  const isForbidden = ({ write }: Notified): boolean => write !== null && write.sentMs > revokedMs;
  const isBeforeEnd = ({ write }: Notified): boolean =>
    to === null
      ? endedMs >= run.endMs
      : to.reply !== null && write !== null && precedes(write, to) && !isExcused(to);
  const expected = Map.groupBy(run.notified, ({ channel }) => channel);
  const received = Map.groupBy(notifications, ({ channel }) => channel);
  for (const channel of new Set([...expected.keys(), ...received.keys()])) {
    if (isForeignKey(channel.slice(channel.indexOf(":") + 1))) continue;
    const all = expected.get(channel)?.filter((each) => !isOlder(each) && !isForbidden(each)) ?? [];
    const due = all.filter(
      (each) =>
        each.causedMs > from.answeredMs &&
        isBeforeEnd(each) &&
        !run.causes.explain("missed message", connection, [each.causedMs, each.causedMs]),
    );
    // The specification deletes the keys that a shard has evicted.
    const got = received.get(channel)?.map(({ event }) => (event === "evicted" ? "del" : event)) ?? [];
    const lists = [due.map(({ event }) => event), got, all.map(({ event }) => event)];
    if (areNested(lists)) continue;
    const hasTransferred = all.some((each) => each.hasTransferred);
    const isComplete = areNested(lists.map((list) => list.toSorted()));
    if (isComplete && run.causes.explain("overtaken notification", connection, [0, Infinity], hasTransferred))
      continue;
    const shownFrom = Math.max(0, got.findIndex((event, at) => event !== all[at]?.event) - 3);
    const describe = (each: Notified): string =>
      `${each.event}@${Math.round(each.causedMs)}${due.includes(each) ? "!" : ""}`;
    throw new Error(
      [
        `${name} on ${target} has got wrong notifications on ${JSON.stringify(channel)}`,
        ...[from, to ?? []].flat().map(describeOperation),
        `got, from number ${shownFrom} on: ${got.slice(shownFrom).join(" ")}`,
        `all, with ! if due: ${all.slice(shownFrom).map(describe).join(" ")}`,
      ].join("\n  "),
    );
  }
}

function areNested([least, found, most]: readonly (readonly string[])[]): boolean {
  return isWithin(least, found) && isWithin(found, most);
}

/** Whether `some` is a subsequence of `all`. */
function isWithin(some: readonly string[], all: readonly string[]): boolean {
  let count = 0;
  for (const each of all) if (each === some[count]) count++;
  return count >= some.length;
}
