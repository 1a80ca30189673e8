// How many reads and writes a requester has under way on this node. The order of a client's commands depends on these counts: a read must
// not overtake a write, nor a write a read. So only this file changes them.

import { assert } from "../../base/assert.ts";
import type { Requester } from "./request.ts";

/** What is counted, as the requester keeps it. */
export type PendingCounts = Pick<Requester, "pendingReads" | "pendingWrites">;

/** The requests that this node answers by itself, and has not answered yet. */
export function pendingHere({ pendingReads, pendingWrites }: PendingCounts): number {
  return pendingReads + pendingWrites;
}

/** This node has taken a read. */
export function readBegan(requester: PendingCounts): void {
  requester.pendingReads++;
}

/** The read is answered, or taken back. */
export function readEnded(requester: PendingCounts): void {
  assert(requester.pendingReads > 0, "only a read that is under way to end");
  requester.pendingReads--;
}

/** This node has taken a write, or a read that has its place between writes. */
export function writeBegan(requester: PendingCounts): void {
  requester.pendingWrites++;
}

/** What `writeBegan` counted is answered, or taken back. */
export function writeEnded(requester: PendingCounts): void {
  assert(requester.pendingWrites > 0, "only a write that is under way to end");
  requester.pendingWrites--;
}

/** A read that was queued between writes is blocked on a key, and no longer counts as a write. */
export function becameRead(requester: PendingCounts): void {
  writeEnded(requester);
  readBegan(requester);
}

/** All reads of the requester have been queued between writes. */
export function readsBecameWrites(requester: PendingCounts): void {
  requester.pendingWrites += requester.pendingReads;
  requester.pendingReads = 0;
}

/** All reads of the requester have gone to the leader. */
export function readsLeft(requester: PendingCounts): void {
  requester.pendingReads = 0;
}
