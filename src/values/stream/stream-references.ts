// The references of consumer groups to entries, for the options DELREF and ACKED. A group refers to the entries that are pending in it,
// and for ACKED also to those that it has not read yet.

import { Heap } from "../../base/heap.ts";
import type { PendingEntry, StreamGroup } from "./stream-group.ts";
import { compareIds, idAfter, maxStreamId, type StreamId } from "./stream-id.ts";
import type { Visits } from "../collections/visits.ts";

/** What deleting an entry does about references: nothing, delete them too, or keep the entry while there are any. */
export type ReferencePolicy = "keepref" | "delref" | "acked";

/** What it takes to find a pending entry of a group, and to delete it; see visits.ts. */
const visitsPerSearch = 40;
const visitsPerDeletion = 200;

/** What a deletion has removed, in its order. */
export class StreamRemovals {
  readonly entries: StreamId[] = [];
  /** The entries that are no longer pending. */
  readonly pending = new Map<StreamGroup, StreamId[]>();

  addPending(group: StreamGroup, id: StreamId): void {
    const ids = this.pending.get(group);
    if (ids === undefined) this.pending.set(group, [id]);
    else ids.push(id);
  }
}

/** The next pending entry of a group. */
interface Cursor {
  readonly group: StreamGroup;
  readonly entry: PendingEntry;
  heapIndex: number;
}

/**
 * Applies a policy to entries in the order of their IDs. It merges the pending entries of all groups, so that the time follows the number
 * of groups plus that of entries, and not their product.
 */
export class ReferenceWalk {
  /** Where `release` records what it allows and does. */
  removals: StreamRemovals | null = null;
  readonly #policy: Exclude<ReferencePolicy, "keepref">;
  readonly #visits: Visits;
  readonly #cursors = new Heap<Cursor>(isBefore);
  /** All groups have read the entries up to this one. */
  #readByAll = maxStreamId;

  /** No ID that is asked for later is below `from`. */
  constructor(
    groups: Iterable<StreamGroup>,
    policy: Exclude<ReferencePolicy, "keepref">,
    from: StreamId,
    visits: Visits,
  ) {
    this.#policy = policy;
    this.#visits = visits;
    for (const group of groups) {
      if (compareIds(group.lastId, this.#readByAll) < 0) this.#readByAll = group.lastId;
      this.#follow(group, from);
    }
  }

  /** Whether the policy keeps all entries from `id` on. */
  keepsAllFrom(id: StreamId): boolean {
    return this.#policy === "acked" && compareIds(id, this.#readByAll) > 0;
  }

  /** Whether the entry `id` may be deleted. With DELREF it may, and is no longer pending in any group. */
  release(id: StreamId): boolean {
    if (this.keepsAllFrom(id)) return false;
    for (let cursor = this.#cursors.first; cursor !== undefined; cursor = this.#cursors.first) {
      const order = compareIds(cursor.entry, id);
      if (order > 0) break;
      if (order === 0 && this.#policy === "acked") return false;
      this.#cursors.delete(cursor);
      if (order === 0) {
        cursor.group.deletePending(cursor.entry);
        this.removals?.addPending(cursor.group, cursor.entry);
        this.#visits.count += visitsPerDeletion;
      }
      const next = order === 0 ? idAfter(id) : id;
      if (next !== null) this.#follow(cursor.group, next);
    }
    this.removals?.entries.push({ ms: id.ms, seq: id.seq });
    return true;
  }

  #follow(group: StreamGroup, from: StreamId): void {
    this.#visits.count += visitsPerSearch;
    const entry = group.pending.atOrAfter(from);
    if (entry !== undefined) this.#cursors.push({ group, entry, heapIndex: -1 });
  }
}

function isBefore(a: Cursor, b: Cursor): boolean {
  const order = compareIds(a.entry, b.entry);
  return order < 0 || (order === 0 && a.group.name < b.group.name);
}
