// The order of a stream's entries in a payload or file.
//
// XSETID may set the last ID below an entry that was deleted but is still in its node. Redis, and vlot below feature level 9, then
// append lower IDs after that entry, so the IDs in such a stream ascend only if deleted entries are left out.

import { compareIds, minStreamId, type StreamId } from "./stream-id.ts";
import type { StreamNode } from "./stream-node.ts";

/**
 * The same entries in nodes whose IDs all ascend, those of deleted entries included. Null when the entries that are not deleted do not
 * ascend, or pass `lastId`.
 */
export function orderedNodes(nodes: readonly StreamNode[], lastId: StreamId): readonly StreamNode[] | null {
  let isOrdered = true;
  let lastLive: StreamId | null = null;
  let last: StreamId | null = null;
  for (const node of nodes) {
    if (!isAbove(node, last)) isOrdered = false;
    last = node;
    for (const entry of node.entries()) {
      // The first entry may have the ID of its node.
      if (compareIds(entry, last) < (last === node ? 0 : 1)) isOrdered = false;
      last = entry;
      if (entry.isDeleted) continue;
      if (!isAbove(entry, lastLive)) return null;
      lastLive = entry;
    }
  }
  if (lastLive !== null && isAbove(lastLive, lastId)) return null;
  return isOrdered ? nodes : nodes.flatMap((node) => node.withoutDeleted() ?? []);
}

/** What RESTORE makes of the nodes below feature level 9: it refuses deleted entries that are out of order, and sorts nodes without any entry. */
export function legacyNodes(nodes: readonly StreamNode[], lastId: StreamId): readonly StreamNode[] | null {
  let last = minStreamId;
  for (const [at, node] of nodes.entries()) {
    if (at > 0 && !isAbove(node, last)) return null;
    let before: StreamId | null = null;
    for (const entry of node.entries()) {
      if (compareIds(entry, before ?? node) < (before === null ? 0 : 1)) return null;
      before = entry;
    }
    last = before ?? last;
  }
  return isAbove(last, lastId) ? null : nodes.toReversed().sort(compareIds);
}

function isAbove(id: StreamId, other: StreamId | null): boolean {
  return other === null || compareIds(id, other) > 0;
}
