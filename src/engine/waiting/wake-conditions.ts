// Whether a changed key may have what a command waits for. To run the command again tells for certain, but costs some
// microseconds, and of a thousand consumers that wait for a stream a new entry is for one.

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
 * Whether a signal for one of its keys concerns the command; `createdAs` is that of the signal. A key that is created gives two, one as any
 * change does and one with its type. As in Redis, a client that waits for a list or a sorted set is woken by the second only, and so not when a
 * STORE command overwrites a value of another type. Below feature level 10 every change wakes it.
 */
export function isWokenBy({ type }: Wait, createdAs: string | null, level: number): boolean {
  if (createdAs === "any") return true;
  return rulesAt(level).wakesByType && type !== "stream" ? createdAs === type : createdAs === null;
}
