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

/** This node has taken so many reads. */
export function readBegan(requester: PendingCounts, count = 1): void {
  requester.pendingReads += count;
}

/** The read is answered, or taken back. */
export function readEnded(requester: PendingCounts, count = 1): void {
  requester.pendingReads -= count;
}

/** This node has taken so many writes, or reads that have their place between writes. */
export function writeBegan(requester: PendingCounts, count = 1): void {
  requester.pendingWrites += count;
}

/** What `writeBegan` counted is answered, or taken back. */
export function writeEnded(requester: PendingCounts): void {
  requester.pendingWrites--;
}

/** So many requests are on their way to the leader. */
export function proxiedBegan(requester: PendingCounts, count = 1): void {
  requester.pendingProxied += count;
}

/** The leader has answered them, or they are taken back. */
export function proxiedEnded(requester: PendingCounts, count = 1): void {
  requester.pendingProxied -= count;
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
