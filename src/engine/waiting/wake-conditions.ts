// A quick test of whether a changed key may satisfy a blocked command. Running the command again would tell for certain, but costs
// some microseconds, and a new stream entry is for only one of a thousand waiting consumers.

import { rulesAt } from "../../base/level-rules.ts";
import { compareIds } from "../../values/stream/stream-id.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { type Value, valueType } from "../../values/value.ts";
import type { Wait, Waiter } from "../../keyspace/waiters.ts";

/** `value` is what one of the keys holds now, undefined when it is gone. O(log groups). */
export function mayBeServed({ wait: { type, group }, claim }: Waiter, value: Value | undefined): boolean {
  // A consumer is told that its group is gone.
  if (value === undefined || valueType(value) !== type) return group !== null;
  if (group === null || !(value instanceof StreamValue)) return true;
  const found = value.groups.find({ name: group });
  if (found === undefined || compareIds(found.lastId, value.lastId) < 0) return true;
  const idlest = found.byDelivery.first;
  return claim !== null && idlest !== undefined && idlest.deliveredMs + claim.idleMs < claim.atMs;
}

/**
 * Whether a signal for one of its keys wakes a blocked command; `createdAs` comes from the signal. Creating a key gives two
 * signals: the one of any change, and one with the key's type. As in Redis, only the second wakes a client that waits for a list
 * or a sorted set, so a STORE command that overwrites a value of another type does not. Below feature level 10 every change wakes
 * it.
 */
export function isWokenBy({ type }: Wait, createdAs: string | null, level: number): boolean {
  if (createdAs === "any") return true;
  return rulesAt(level).wakesByType && type !== "stream" ? createdAs === type : createdAs === null;
}
