// Entries that may still commit, although their clients have been told that the outcome is unknown. If one does, the elements that it pops
// for this node's clients are requeued, and the commands that block in it are ended. The sender of a forwarded pop requeues by itself.

import { returnedId } from "../../engine/call.ts";
import { blockingPopOf } from "../../engine/requests/blocking-pop.ts";
import { endAnswered, handBack } from "../../engine/requests/open-requests.ts";
import type { Request } from "../../engine/requests/request.ts";
import type { LogIndex, Term } from "../../raft/types.ts";
import { noReply } from "../../resp/no-reply.ts";
import type { Reply } from "../../resp/reply.ts";
import type { BodyListener } from "../../state-machine/state-machine.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { Proposal } from "../requests/proposal-queue.ts";
import { answerUnknown } from "../requests/refusals.ts";

type Blocked = Pick<BlockedRequests, "add" | "dropSoon" | "standInFor">;

/** One such entry. It follows the entry's commands as they run. */
export class GivenUpEntry implements BodyListener {
  readonly index: LogIndex;
  readonly term: Term;
  readonly #blocked: Blocked;
  /** For each command of the entry, the request that gets its reply; null if there is none. */
  readonly #requests: readonly (Request | null)[];
  #at = 0;

  constructor({ index, requests, term }: Proposal, blocked: Blocked) {
    this.index = index;
    this.term = term;
    this.#blocked = blocked;
    this.#requests = requests
      .filter(({ isWrite }) => isWrite)
      .map((request) => {
        if (needsOutcome(request)) return request;
        const pop = request.origin === null ? blockingPopOf(request) : null;
        return pop === null ? null : blocked.standInFor(pop);
      });
  }

  get reply(): Reply {
    return this.#requests[this.#at]?.requester.reply ?? noReply;
  }

  hasRun(waiterId: number): void {
    const request = this.#requests[this.#at++] ?? null;
    const isBlocked = waiterId !== 0 && waiterId !== returnedId;
    if (isBlocked) this.#blocked.dropSoon(waiterId);
    if (request === null) return;
    if (isBlocked) this.#blocked.add(waiterId, request);
    else if (waiterId === 0) endAnswered(request);
    else handBack(request);
  }

  /** The requests whose commands have not run. They get nothing from this object any more. */
  takeRest(): Request[] {
    const rest = this.#requests.slice(this.#at).filter((request) => request !== null);
    this.#at = this.#requests.length;
    return rest;
  }
}

/** One for each replica. */
export class GivenUpEntries {
  readonly #blocked: Blocked;
  /** Oldest first. */
  #entries: GivenUpEntry[] = [];

  constructor(blocked: Blocked) {
    this.#blocked = blocked;
  }

  /** Answers the proposal's requests, except those whose requesters wait for the outcome however long that takes. */
  add(proposal: Proposal): void {
    const { refusal, requests } = proposal;
    if (refusal !== null) return answerUnknown(proposal);
    this.#entries.push(new GivenUpEntry(proposal, this.#blocked));
    answerUnknown({ refusal, requests: requests.filter((request) => !needsOutcome(request)) });
  }

  /** The entry of `term` at `index` is about to be applied. Hands back the requests of those that it rules out. */
  dropOverwritten(index: LogIndex, term: Term): void {
    if (this.#entries.length === 0) return;
    const isLost = (entry: GivenUpEntry): boolean =>
      entry.term < term || (entry.index <= index && entry.term !== term);
    const lost = this.#entries.filter(isLost);
    this.#entries = this.#entries.filter((entry) => !isLost(entry));
    for (const entry of lost) entry.takeRest().forEach(handBack);
  }

  /** After `dropOverwritten`: takes out the entry at `index`; null if that was not given up. */
  take(index: LogIndex): GivenUpEntry | null {
    return this.#entries[0]?.index === index ? this.#entries.shift()! : null;
  }

  /** This node will not apply any of them. */
  clear(): void {
    for (const entry of this.#entries.splice(0)) answerUnknown({ requests: entry.takeRest(), refusal: null });
  }
}

function needsOutcome({ isWrite, requester }: Request): boolean {
  return isWrite && requester.needsOutcome === true;
}
