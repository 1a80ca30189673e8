// When a leader logs an entry that only moves the replicated clock.

import { isExpiryPaused } from "../../keyspace/expiry-pause.ts";
import type { Replica } from "./replica.ts";

type TimedReplica = Pick<Replica, "guard" | "pendingProposals" | "raft" | "reads" | "stateMachine" | "time">;

/** Whether the earliest deadline has passed, and no entry is under way that would move the clock. */
export function isClockDue(replica: TimedReplica): boolean {
  const { guard, pendingProposals, raft, reads, stateMachine, time } = replica;
  if (!raft.canServe || pendingProposals > 0 || !stateMachine.isLoaded || guard.halt !== null) return false;
  const { keyspace, nextDeadlineMs } = stateMachine;
  const nowMs = time.nowMs();
  if (nextDeadlineMs > nowMs) return false;
  const isStopped = isExpiryPaused(keyspace, nowMs) || keyspace.isExpiryBlocked;
  return !isStopped || reads.waitsForClock || keyspace.waiters.nextDeadlineMs <= nowMs;
}
