// What a follower owes a leader that reads by lease (lease.ts): so long after it heard the question, by its own clock, it helps nobody to
// power in a later term, itself included. It is asked for this before every vote, and outlives whatever the follower forgets otherwise: a
// lost link, a term, a campaign, and the process. Of that the disk knows only how long promises were; so a node that starts waits for
// as long before it votes.
//
// A promise ends early in two cases: a later leader was elected, which no lease outlives; or its own leader has given it back, to let
// another take over.

import type { Term } from "./types.ts";

/** What a leader asks for; both in milliseconds. */
export interface GrantRequest {
  readonly term: Term;
  readonly promiseMs: number;
  /** When the lease ends that the leader takes it for, by that one's clock. */
  readonly leaseEndMs: number;
}

export class LeaseGrant {
  /** Of the leader that has it. */
  #term: Term = 0;
  #endMs = -Infinity;
  #leaseEndMs = 0;
  /** The longest of this life, and the length that the disk knows of. */
  #longestMs = 0;
  #storedMs: number;
  /** Until then those may bind that earlier lives of this node have given, in terms up to this one. */
  readonly #earlierTerm: Term;
  #earlierEndMs: number;

  /** `storedMs`: as `toStore` gave it last. */
  constructor(storedMs: number, currentTerm: Term, nowMs: number) {
    this.#storedMs = storedMs;
    this.#earlierTerm = currentTerm;
    this.#earlierEndMs = storedMs > 0 ? nowMs + storedMs : -Infinity;
  }

  /** When this node is free for sure; a time that has passed if it is. */
  get endMs(): number {
    return Math.max(this.#endMs, this.#earlierEndMs);
  }

  /** The leader of the current term asks for a promise, and gets it. True when the disk has to know before the leader does. */
  give({ term, promiseMs, leaseEndMs }: GrantRequest, nowMs: number): boolean {
    if (term > this.#term) this.#leaseEndMs = 0;
    this.#term = term;
    // What was sent earlier may come later.
    this.#endMs = Math.max(this.#endMs, nowMs + promiseMs);
    this.#leaseEndMs = Math.max(this.#leaseEndMs, leaseEndMs);
    this.#longestMs = Math.max(this.#longestMs, promiseMs);
    return this.#longestMs > this.#storedMs;
  }

  /** For the leader of `term`: the end of its lease, as far as this node is concerned; 0 when it has promised that one nothing. */
  leaseEndIn(term: Term): number {
    return term === this.#term ? this.#leaseEndMs : 0;
  }

  /** There is or was a leader of `term`: the leases of those before it had ended by then. */
  leaderElected(term: Term): void {
    if (term > this.#term) this.#endMs = -Infinity;
    if (term > this.#earlierTerm) this.#earlierEndMs = -Infinity;
  }

  /**
   * Whether this node may not vote in `term` yet. `releasedMs`: the leader of the term before wants this election, and has given back
   * all promises for leases that end by then.
   */
  binds(term: Term, nowMs: number, releasedMs = 0): boolean {
    if (nowMs < this.#earlierEndMs) return true;
    if (nowMs >= this.#endMs || term <= this.#term) return false;
    const isReleased = releasedMs > 0 && (this.#term < term - 1 || this.#leaseEndMs <= releasedMs);
    return !isReleased;
  }

  /** The length that the disk shall know, in milliseconds; 0 when no promise can bind the next life. */
  toStore(nowMs: number): number {
    const earlierMs = nowMs < this.#earlierEndMs ? this.#storedMs : 0;
    this.#storedMs = Math.max(this.#longestMs, earlierMs);
    return this.#storedMs;
  }
}
