// A blocked pop that was deferred (deferred-pops.ts) is logged before a write that may serve it. If the leader loses its majority then, the
// pop is an open write, but its client is still blocked. Under `standalone yes` such a pop ends as one that waits in the state does: at its
// timeout or by CLIENT UNBLOCK. If its entry commits after all, the element that it takes is requeued.

import type { Clock } from "../../base/clock.ts";
import { isUndoablePop } from "../../engine/requests/call-timeout.ts";
import type { Request, Requester } from "../../engine/requests/request.ts";
import { endAnswered } from "../../engine/requests/open-requests.ts";
import { type Unblocking, unblockedAnswers } from "../../commands/waiting/unblock.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { ProposalQueue } from "../requests/proposal-queue.ts";

export interface UncommittedPopsOptions {
  readonly blocked: Pick<BlockedRequests, "standInFor">;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly proposals: Pick<ProposalQueue, "replaceRequests">;
}

/** One for each replica. The sender of a forwarded pop ends it by itself. */
export class UncommittedPops {
  readonly #options: UncommittedPopsOptions;
  /** When each times out, on the monotonic clock. */
  readonly #untilMs = new WeakMap<Request, number>();

  constructor(options: UncommittedPopsOptions) {
    this.#options = options;
  }

  /** A blocked pop with `restMs` left is being logged. */
  add(request: Request, restMs: number): void {
    if (request.origin === null && isUndoablePop(request))
      this.#untilMs.set(request, this.#options.clock.monotonicMs() + restMs);
  }

  /** To be called while no leader is known, as is `unblock`. O(open writes). */
  timeOut(nowMs: number): void {
    this.#end((request) => this.#untilMs.get(request)! <= nowMs, "timeout");
  }

  /** False if the requester has no such pop. */
  unblock(requester: Requester, how: Unblocking): boolean {
    return this.#end((request) => request.requester === requester, how);
  }

  #end(isChosen: (request: Request) => boolean, how: Unblocking): boolean {
    const answer = unblockedAnswers[how];
    if (answer === null) return false;
    const ended = this.#options.proposals.replaceRequests((request) =>
      this.#untilMs.has(request) && !request.requester.isClosed && isChosen(request)
        ? this.#standInFor(request)
        : null,
    );
    for (const request of ended) {
      answer(request.requester.reply);
      endAnswered(request);
    }
    return ended.length > 0;
  }

  #standInFor(request: Request): Request {
    const standIn = this.#options.blocked.standInFor(request);
    standIn.caller = request.caller;
    return standIn;
  }
}
