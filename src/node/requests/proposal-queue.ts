// Entries proposed here and not applied yet, with the requests that wait for them, oldest first. A request is answered
// when its entry is applied. An entry that was removed from this node's log can still come back from another node, so only the applied
// entries show that it never will be.

import type { LogIndex, Term } from "../../raft/types.ts";
import type { Request } from "../../engine/requests/request.ts";

/** One proposed entry and who waits for it; reads stand at their place between the writes. */
export class Proposal {
  readonly index: LogIndex;
  /** 0 for requests that were refused. */
  readonly term: Term;
  requests: readonly Request[];
  /** What to answer requests that were not proposed after all, once those before them are answered; null for others. */
  readonly refusal: string | null;

  constructor(index: LogIndex, term: Term, requests: readonly Request[], refusal: string | null = null) {
    this.index = index;
    this.term = term;
    this.requests = requests;
    this.refusal = refusal;
  }
}

/** Oldest first; all operations O(1) amortised unless they visit all. */
export class ProposalQueue {
  /** Of all proposals. */
  requestCount = 0;
  readonly #proposals: Proposal[] = [];
  #head = 0;

  get isEmpty(): boolean {
    return this.#head === this.#proposals.length;
  }

  get count(): number {
    return this.#proposals.length - this.#head;
  }

  push(proposal: Proposal): void {
    this.#proposals.push(proposal);
    this.requestCount += proposal.requests.length;
  }

  /** Takes out the oldest proposal if it was refused. */
  takeRefused(): Proposal | null {
    const proposal = this.#proposals[this.#head];
    if (proposal === undefined || proposal.refusal === null) return null;
    this.#advance();
    return proposal;
  }

  /** This node's own proposal at `index` from `term`, if there is one. O(later proposals). */
  find(index: LogIndex, term: Term): Proposal | null {
    for (let at = this.#proposals.length - 1; at >= this.#head; at--) {
      const proposal = this.#proposals[at]!;
      if (proposal.index < index) break;
      if (proposal.index === index && proposal.term === term && proposal.refusal === null) return proposal;
    }
    return null;
  }

  /** Takes out the proposal at `index` if it is this node's own from `term`; null when nobody here waits for it. */
  takeApplied(index: LogIndex, term: Term): Proposal | null {
    const proposal = this.#proposals[this.#head];
    if (proposal === undefined || proposal.index !== index || proposal.term !== term) return null;
    this.#advance();
    return proposal;
  }

  /**
   * The entry at `index` is of `term`, and is about to be applied. Takes out the oldest proposal if it can never be applied any more: its
   * place is taken, its term is over, or it is of `lostTerm`, of which an earlier one was lost.
   */
  takeOverwritten(index: LogIndex, term: Term, lostTerm: Term = 0): Proposal | null {
    const proposal = this.#proposals[this.#head];
    if (proposal === undefined || (proposal.index === index && proposal.term === term)) return null;
    if (proposal.index > index && proposal.term >= term && proposal.term !== lostTerm) return null;
    this.#advance();
    return proposal;
  }

  /** Puts another request in the place of each one for which `otherOf` has one. Returns those that were replaced. */
  replaceRequests(otherOf: (request: Request) => Request | null): readonly Request[] {
    const replaced: Request[] = [];
    for (const proposal of this.#proposals.slice(this.#head))
      proposal.requests = proposal.requests.map((request) => {
        const other = otherOf(request);
        if (other !== null) replaced.push(request);
        return other ?? request;
      });
    return replaced;
  }

  /** Takes out everything. */
  takeAll(): Proposal[] {
    const all = this.#proposals.slice(this.#head);
    this.#proposals.length = 0;
    this.#head = this.requestCount = 0;
    return all;
  }

  #advance(): void {
    this.requestCount -= this.#proposals[this.#head++]!.requests.length;
    if (this.#head === this.#proposals.length) {
      this.#proposals.length = 0;
      this.#head = 0;
    } else if (this.#head >= compactAfter) {
      this.#proposals.splice(0, this.#head);
      this.#head = 0;
    }
  }
}

const compactAfter = 256;
