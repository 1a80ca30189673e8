// How requests of a batch end that were not executed, or of which nobody can tell.

import { errors } from "../../resp/errors.ts";
import type { Proposal } from "./proposal-queue.ts";
import { endAnswered } from "../../engine/requests/open-requests.ts";
import type { Request } from "../../engine/requests/request.ts";

/** Answers requests of a batch with an error. */
export function answerWithError(requests: readonly Request[], error: string): void {
  for (const request of requests) {
    request.requester.reply.error(error);
    endAnswered(request);
  }
}

/** Answers requests that were refused with the reason, and others with the truth: what became of them is unknown. */
export function answerUnknown({ requests, refusal }: Pick<Proposal, "requests" | "refusal">): void {
  for (const request of requests) {
    const unknown = request.isWrite ? errors.timeoutNotCommitted : errors.timeoutNoQuorum;
    answerWithError([request], refusal ?? unknown);
  }
}
