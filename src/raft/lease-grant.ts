// A follower's lease grant to a leader that reads by lease (lease.ts): for `promiseMs` after it received the request, by its own
// clock, the follower votes for no candidate of a later term, including itself. The grant is checked before every vote, and
// survives a lost link, a new term, a campaign and a restart. Only the length of grants is persisted, so a restarted node waits
// that long before it votes.
//
// A grant ends early in two cases: a later leader was elected, which no lease outlives; or the leader has released the grant to
// transfer leadership.

import type { Term } from "./types.ts";

/** A leader's request for a grant. Times are in milliseconds. */
export interface GrantRequest {
  readonly term: Term;
  readonly promiseMs: number;
  /** The end of the lease that the leader bases on this grant, by the leader's clock. */
  readonly leaseEndMs: number;
}

export class LeaseGrant {
  /** The term of the leader that holds the grant. */
  #term: Term = 0;
  #endMs = -Infinity;
  #leaseEndMs = 0;
  /** The longest grant since this process started, and the persisted length. */
  #longestMs = 0;
  #storedMs: number;
  /** Grants from before the restart, in terms up to `#earlierTerm`, may bind this node until `#earlierEndMs`. */
  readonly #earlierTerm: Term;
  #earlierEndMs: number;

  /** `storedMs` is the last result of `toStore`. */
  constructor(storedMs: number, currentTerm: Term, nowMs: number) {
    this.#storedMs = storedMs;
    this.#earlierTerm = currentTerm;
    this.#earlierEndMs = storedMs > 0 ? nowMs + storedMs : -Infinity;
  }

  /** When all grants have certainly ended; in the past if none binds this node. */
  get endMs(): number {
    return Math.max(this.#endMs, this.#earlierEndMs);
  }

  /** Gives the leader of the current term a grant. True if its length must be persisted before the leader is answered. */
  give({ term, promiseMs, leaseEndMs }: GrantRequest, nowMs: number): boolean {
    if (term > this.#term) this.#leaseEndMs = 0;
    this.#term = term;
    // Requests may arrive out of order.
    this.#endMs = Math.max(this.#endMs, nowMs + promiseMs);
    this.#leaseEndMs = Math.max(this.#leaseEndMs, leaseEndMs);
    this.#longestMs = Math.max(this.#longestMs, promiseMs);
    return this.#longestMs > this.#storedMs;
  }

  /** The end of the lease that this node has granted to the leader of `term`; 0 if it has granted none. */
  leaseEndIn(term: Term): number {
    return term === this.#term ? this.#leaseEndMs : 0;
  }

  /** A leader of `term` was elected, so the leases of all earlier leaders have ended. */
  leaderElected(term: Term): void {
    if (term > this.#term) this.#endMs = -Infinity;
    if (term > this.#earlierTerm) this.#earlierEndMs = -Infinity;
  }

  /**
   * Whether a grant still forbids this node to vote in `term`. A `releasedMs` above 0 means that the leader of the previous term
   * wants this election, and has released all grants for leases that end by then.
   */
  binds(term: Term, nowMs: number, releasedMs = 0): boolean {
    if (nowMs < this.#earlierEndMs) return true;
    if (nowMs >= this.#endMs || term <= this.#term) return false;
    const isReleased = releasedMs > 0 && (this.#term < term - 1 || this.#leaseEndMs <= releasedMs);
    return !isReleased;
  }

  /** The length to persist, in milliseconds; 0 if no grant can bind the node after a restart. */
  toStore(nowMs: number): number {
    const earlierMs = nowMs < this.#earlierEndMs ? this.#storedMs : 0;
    this.#storedMs = Math.max(this.#longestMs, earlierMs);
    return this.#storedMs;
  }
}
