// A client with CLIENT TRACKING never keeps a stale reply: if a read would have another reply at the end, one of its keys was invalidated.

import { goesThroughLog } from "../../../src/engine/command.ts";
import { type Causes, isUnblocked } from "./deviations.ts";
import {
  commandOf,
  type Connection,
  describeOperation,
  errorOf,
  keysIn,
  type Operation,
} from "./operation.ts";
import type { Specification } from "./specification.ts";

/** As in Redis, most changes of consumer groups invalidate nothing. */
const readsOfGroups = ["xinfo", "xpending"];

/** For a connection that has lasted until the end, and a specification in its last state. Throws at the first stale reply. */
export function checkInvalidations(
  { invalidations, operations }: Connection,
  specification: Specification,
  causes: Causes,
): void {
  if (invalidations === null) return;
  for (const [place, read] of operations.entries()) {
    if (!isCached(read) || isUnblocked(read, causes)) continue;
    if (specification.differenceTo(read.reply, read, []) === null) continue;
    const readKeys = keysIn(read.calls[0]);
    // A client stores the reply when it arrives, so an earlier invalidation does not help.
    const isInvalidated = invalidations.some(
      ({ keys, replyCount }) => replyCount > place && (keys?.some((key) => readKeys.includes(key)) ?? true),
    );
    if (!isInvalidated) throw new Error(`a stale reply is not invalidated: ${describeOperation(read)}`);
  }
}

/** A key that a client has read, and then names in a write that changes it, is invalidated before the client's next reply. */
export function checkOwnInvalidations(
  { invalidations, operations }: Connection,
  changedKeys: ReadonlyMap<Operation, readonly string[]>,
): void {
  if (invalidations === null) return;
  const lastReads = new Map<string, number>();
  for (const [place, operation] of operations.entries()) {
    if (isCached(operation)) for (const key of keysIn(operation.calls[0])) lastReads.set(key, place);
    const named =
      changedKeys.get(operation)?.filter((key) => operation.calls.flatMap(keysIn).includes(key)) ?? [];
    const nextPlace =
      named.length === 0 ? -1 : operations.findIndex((each, at) => at > place && each.kind !== "message");
    if (operations[nextPlace]?.reply == null) continue;
    for (const key of named.filter((each) => lastReads.has(each))) {
      const isInTime = ({ keys, replyCount }): boolean =>
        replyCount > lastReads.get(key) && replyCount <= nextPlace && (keys?.includes(key) ?? true);
      if (!invalidations.some(isInTime))
        throw new Error(`${key} is not invalidated before the next reply: ${describeOperation(operation)}`);
    }
  }
}

function isCached(operation: Operation): boolean {
  const { calls, kind, reply } = operation;
  if (kind !== "command" || reply === null || errorOf(operation) !== null) return false;
  const command = commandOf(calls[0]);
  const isRead = command.flags.includes("readonly") && !goesThroughLog(command);
  return isRead && keysIn(calls[0]).length > 0 && !readsOfGroups.includes(calls[0][0].toLowerCase());
}
