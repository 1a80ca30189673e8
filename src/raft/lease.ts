// Reads by lease (dissertation §6.4.1): a leader answers reads without asking anybody, while a majority has promised to elect nobody else.
//
//   leader     asks at s, by its clock ─────────────────► reads until s + 0.8 p ┊
//                    ╲                      ╱
//   follower          hears it at r ── answers ─────────────────────► votes for nobody until r + p, by its clock
//
// Why no read is stale. A later leader has the votes of a majority, and that shares a node with the majority whose promises make the lease;
// configurations that could both be in use differ by one voter (membership.ts). That node heard the question after it was sent, voted after
// its promise had ended, and never hears a question of this term once it has voted in a later one. As long as no clock goes a quarter
// faster than another, r + p on its clock is later than s + 0.8 p on the leader's. So when the leader looks at its clock and the lease has
// not ended, there is no later leader yet, all that was ever acknowledged was committed here, and the commit index of that moment covers it.
//
// The clock is read after a request has arrived. That is the moment at which its read takes effect; how long this process stands still
// between that and the reply changes nothing: what others write meanwhile is written while the read is under way.
//
// The lease is for whoever reads: it is asked for with the messages that leave within the length of a promise after a read, and renewed in
// time while reads go on. Without reads nobody is bound, and a dead leader is replaced at once.
//
// With reads it is missed for as long as the promises last. So these are as short as the answers allow: when reads find that a lease has
// ended before the next one came, the next promises are twice as long, and each lease that lasts makes them a little shorter.
//
// Who is to take over must not be held up by promises, and must not come to power while a lease lasts. So TimeoutNow says which of them
// the leader gives back, all so far; the candidate tells the voters. The leader counts on none of those again, however long TimeoutNow takes.

import type { RaftTuning } from "./options.ts";
import type { RaftState } from "./state.ts";
import type { AppendEntries } from "./types.ts";

/** One clock may go so much faster than another. */
const rateRatioMax = 1.25;
/** So many promises make an election timeout, when they are longest and when they are shortest. */
const longGrantsPerTimeout = 10;
const shortGrantsPerTimeout = 40;
const shorteningPart = 1 / 64;
/** So much of a promise passes before the next one is asked for. */
const renewalPart = 0.4;
/** Longest promise, in milliseconds: whoever asks for more is not believed. */
export const grantMsMax = 10_000;

/** What a leader knows of its lease, but for the promises themselves (`Progress.leaseEndMs`). */
export class Lease {
  /** Promises are asked for until then. */
  wantedUntilMs = -Infinity;
  /** When all were asked last. */
  askedMs = -Infinity;
  /** How long promises are that are asked for, in milliseconds. */
  grantMs = 0;
  /** The latest end that was asked for in this term. */
  latestEndMs = 0;
  /** Promises for leases that end by then are given back. */
  releasedMs = 0;
  /** None is asked for before: another node is to take over. */
  resumesMs = -Infinity;

  /** Another term, or another leader. */
  reset(): void {
    this.wantedUntilMs = -Infinity;
    this.askedMs = -Infinity;
    this.latestEndMs = 0;
    this.releasedMs = 0;
    this.resumesMs = -Infinity;
  }
}

/** Until when this leader may answer by itself, by its clock; 0 when it may not. */
export function leaseEndOf({ lease, peers }: RaftState): number {
  const endMs = peers.majorityLeaseEndMs();
  return endMs > lease.releasedMs ? endMs : 0;
}

/** Somebody reads, so promises are wanted from now on; true when it is time to ask all voters for the next ones. */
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

/** `request`, which leaves now, with the question for a promise while that is wanted. */
export function withGrantRequest(state: RaftState, request: AppendEntries): AppendEntries {
  const { lease, nowMs } = state;
  if (nowMs >= lease.wantedUntilMs || nowMs < lease.resumesMs) return request;
  const promiseMs = Math.ceil(lease.grantMs);
  const leaseEndMs = Math.floor(nowMs + promiseMs / rateRatioMax);
  lease.latestEndMs = Math.max(lease.latestEndMs, leaseEndMs);
  return { ...request, promiseMs, leaseEndMs };
}

/** Gives back all promises so far, to let another take over; what TimeoutNow says of that. */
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
