// Reads by lease (dissertation §6.4.1): a leader answers reads on its own while a majority has granted it a lease, that is, has
// agreed to elect no other node. With grants of length p:
//
//   leader     asks at s, by its clock ─────────────────► reads until s + 0.8 p ┊
//                    ╲                      ╱
//   follower          hears it at r ── answers ─────────────────────► votes for nobody until r + p, by its clock
//
// Why no read is stale. A later leader has the votes of a majority, which shares a node with the majority whose grants make the
// lease; configurations that could both be in use differ by one voter (membership.ts). That node received the request after it was
// sent, voted after its grant had ended, and accepts no request of this term once it has voted in a later one. As long as no clock
// runs a quarter faster than another, r + p on its clock is later than s + 0.8 p on the leader's. So if the leader reads its clock
// and the lease has not ended, there is no later leader yet, every acknowledged write was committed here, and the commit index of
// that moment covers it.
//
// The clock is read after a client's request has arrived, and the read takes effect at that moment. A stall of this process
// between that moment and the reply does no harm: writes in that time are concurrent with the read.
//
// Leases are requested only while clients read: with the messages that are sent within one grant's length after a read, and
// renewed in time while reads continue. Without reads no follower is bound, and a failed leader is replaced at once.
//
// With reads, a failover waits until the grants have ended. So grants are as short as the followers' answers allow: when a read
// finds that a lease has ended before its renewal, the length doubles, and each lease that is renewed in time shortens it a
// little.
//
// The target of a leadership transfer must not wait for grants, and must not be elected while a lease lasts. So the leader
// releases all grants so far in TimeoutNow, and the candidate tells the voters. The leader never relies on those grants again,
// however long TimeoutNow takes.

import type { RaftTuning } from "./options.ts";
import type { RaftState } from "./state.ts";
import type { AppendEntries } from "./types.ts";

/** The largest assumed ratio between the rates of two clocks. */
const rateRatioMax = 1.25;
/** How many of the longest, and of the shortest, grants fit in an election timeout. */
const longGrantsPerTimeout = 10;
const shortGrantsPerTimeout = 40;
const shorteningPart = 1 / 64;
/** The share of a grant that passes before the next one is requested. */
const renewalPart = 0.4;
/** The longest valid grant, in milliseconds. */
export const grantMsMax = 10_000;

/** The leader's state of its lease, apart from the grants themselves (`Progress.leaseEndMs`). */
export class Lease {
  /** Grants are requested until this time. */
  wantedUntilMs = -Infinity;
  /** When all voters were last asked. */
  askedMs = -Infinity;
  /** The length of the requested grants, in milliseconds. */
  grantMs = 0;
  /** The latest end that was asked for in this term. */
  latestEndMs = 0;
  /** Grants for leases that end by this time are released. */
  releasedMs = 0;
  /** No grant is requested before this time, because leadership is being transferred. */
  resumesMs = -Infinity;

  /** To be called when the term or the leader changes. */
  reset(): void {
    this.wantedUntilMs = -Infinity;
    this.askedMs = -Infinity;
    this.latestEndMs = 0;
    this.releasedMs = 0;
    this.resumesMs = -Infinity;
  }
}

/** Until when this leader may answer reads on its own, by its clock; 0 if it has no lease. */
export function leaseEndOf({ lease, peers }: RaftState): number {
  const endMs = peers.majorityLeaseEndMs();
  return endMs > lease.releasedMs ? endMs : 0;
}

/** To be called for a read, after which grants are wanted. True if it is time to ask all voters for the next ones. */
export function wantsGrants(state: RaftState): boolean {
  const { lease, nowMs } = state;
  if (state.memberships.selfIsOnlyVoter) return false;
  const isOn = nowMs < lease.wantedUntilMs;
  const isDue = nowMs - lease.askedMs >= lease.grantMs * renewalPart && nowMs >= lease.resumesMs;
  if (isDue) {
    const hasLapsed = isOn && leaseEndOf(state) <= nowMs;
    lease.grantMs = nextGrantMs(lease.grantMs, hasLapsed, state.tuning);
    lease.askedMs = nowMs;
  }
  lease.wantedUntilMs = nowMs + lease.grantMs;
  return isDue;
}

/** Adds the request for a grant to an outgoing AppendEntries, while grants are wanted. */
export function withGrantRequest(state: RaftState, request: AppendEntries): AppendEntries {
  const { lease, nowMs } = state;
  if (nowMs >= lease.wantedUntilMs || nowMs < lease.resumesMs) return request;
  const promiseMs = Math.ceil(lease.grantMs);
  const leaseEndMs = Math.floor(nowMs + promiseMs / rateRatioMax);
  lease.latestEndMs = Math.max(lease.latestEndMs, leaseEndMs);
  return { ...request, promiseMs, leaseEndMs };
}

/** Releases all grants so far, for a leadership transfer. Returns the fields for TimeoutNow. */
export function releaseGrants({ lease, nowMs, tuning }: RaftState): { readonly releasedMs?: number } {
  lease.releasedMs = lease.latestEndMs;
  lease.resumesMs = nowMs + tuning.electionTimeoutMs;
  return lease.releasedMs > 0 ? { releasedMs: lease.releasedMs } : {};
}

function nextGrantMs(lastMs: number, hasLapsed: boolean, { electionTimeoutMs }: RaftTuning): number {
  const wantedMs = hasLapsed ? 2 * lastMs : lastMs * (1 - shorteningPart);
  const longestMs = Math.min(grantMsMax, electionTimeoutMs / longGrantsPerTimeout);
  return Math.min(longestMs, Math.max(wantedMs, electionTimeoutMs / shortGrantsPerTimeout));
}
