// How much of each requester's work is under way, of which kind. The order of a client's commands hangs on these counts: a read may not
// overtake a write, nor what is answered here what went to the leader. So only this file changes them.

import type { Requester } from "./request.ts";

/** What is counted, as the requester keeps it. */
export type PendingCounts = Pick<Requester, "pendingReads" | "pendingWrites" | "pendingProxied">;

/** All requests of the requester that have no answer yet. */
export function pendingCount({ pendingReads, pendingWrites, pendingProxied }: PendingCounts): number {
  return pendingReads + pendingWrites + pendingProxied;
}

/** Those that this node answers by itself. */
export function pendingHere({ pendingReads, pendingWrites }: PendingCounts): number {
  return pendingReads + pendingWrites;
}

/** This node has taken a read. */
export function readBegan(requester: PendingCounts): void {
  requester.pendingReads++;
}

/** The read is answered, or taken back. */
export function readEnded(requester: PendingCounts): void {
  requester.pendingReads--;
}

/** This node has taken a write, or a read that has its place between writes. */
export function writeBegan(requester: PendingCounts): void {
  requester.pendingWrites++;
}

/** What `writeBegan` counted is answered, or taken back. */
export function writeEnded(requester: PendingCounts): void {
  requester.pendingWrites--;
}

/** A request is on its way to the leader. */
export function proxiedBegan(requester: PendingCounts): void {
  requester.pendingProxied++;
}

/** The leader has answered it, or it is taken back. */
export function proxiedEnded(requester: PendingCounts): void {
  requester.pendingProxied--;
}

/** A read between writes waits for a key, and holds up none of them. */
export function becameRead(requester: PendingCounts): void {
  requester.pendingWrites--;
  requester.pendingReads++;
}

/** All reads of the requester have got a place between writes. */
export function readsBecameWrites(requester: PendingCounts): void {
  requester.pendingWrites += requester.pendingReads;
  requester.pendingReads = 0;
}

/** All reads of the requester have gone to the leader, where they are counted already. */
export function readsLeft(requester: PendingCounts): void {
  requester.pendingReads = 0;
}
