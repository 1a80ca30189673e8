// A subscriber of all keyspace notifications gets those of the specification: each once, in order for each key, and none that is missing
// after its subscription was confirmed.

import type { Causes } from "./deviations.ts";
import { isForeignKey } from "./features.ts";
import { allNotifications, type Connection, errorOf } from "./operation.ts";

export interface Notified {
  readonly channel: string;
  readonly event: string;
  /** When its write was sent; for an expiry, when that took effect. */
  readonly causedMs: number;
  /** As in `Execution`. */
  readonly hasTransferred: boolean;
}

export interface NotifyingRun {
  /** In the order of the specification. */
  readonly notified: readonly Notified[];
  readonly causes: Causes;
  readonly endMs: number;
}

/** Throws at the first notification that is missing or wrong. */
export function checkNotifications(connection: Connection, run: NotifyingRun): void {
  const { endedMs, name, notifications, operations, target } = connection;
  const subscription = operations.find(({ calls }) => calls[0][1] === allNotifications);
  if (subscription?.reply == null || errorOf(subscription) !== null) return;
  const dueFromMs = endedMs >= run.endMs ? subscription.answeredMs : Infinity;
  const expected = Map.groupBy(run.notified, ({ channel }) => channel);
  const received = Map.groupBy(notifications, ([channel]) => channel);
  for (const channel of new Set([...expected.keys(), ...received.keys()])) {
    if (isForeignKey(channel.slice(channel.indexOf(":") + 1))) continue;
    const all = expected.get(channel) ?? [];
    const due = all.filter(
      ({ causedMs }) =>
        causedMs > dueFromMs && !run.causes.explain("missed message", connection, [causedMs, causedMs]),
    );
    // The specification deletes the keys that a shard has evicted.
    const got = received.get(channel)?.map(([, event]) => (event === "evicted" ? "del" : event)) ?? [];
    const lists = [due.map(({ event }) => event), got, all.map(({ event }) => event)];
    if (areNested(lists)) continue;
    const hasTransferred = all.some((each) => each.hasTransferred);
    const isComplete = areNested(lists.map((list) => list.toSorted()));
    if (isComplete && run.causes.explain("overtaken notification", connection, [0, Infinity], hasTransferred))
      continue;
    throw new Error(
      [
        `${name} on ${target} has got wrong notifications on ${JSON.stringify(channel)}`,
        `got: ${got.join(" ")}`,
        `all, of which the last ${due.length} are due: ${all.map(({ causedMs, event }) => `${event}@${Math.round(causedMs)}`).join(" ")}`,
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
