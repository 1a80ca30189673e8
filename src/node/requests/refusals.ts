// How requests of a batch end that were not executed, or of which nobody can tell.

import { errors } from "../../resp/errors.ts";
import type { Proposal } from "./proposal-queue.ts";
import { writeEnded } from "../../engine/requests/pending-work.ts";
import type { Request } from "../../engine/requests/request.ts";

/** Hands requests that were surely not executed back to those who sent them. */
export function takeBackWrites(requests: readonly Request[]): void {
  for (const request of requests) {
    writeEnded(request.requester);
    request.requester.takeBack(request);
  }
}

/** Answers requests of a batch with an error. */
export function answerWithError(requests: readonly Request[], error: string): void {
  for (const request of requests) {
    const { requester } = request;
    requester.reply.error(error);
    writeEnded(requester);
    requester.answered(request);
  }
}

/** Answers requests that were refused with the reason, and others with the truth: what became of them is unknown. */
export function answerUnknown({ requests, refusal }: Pick<Proposal, "requests" | "refusal">): void {
  for (const request of requests) {
    const unknown = request.isWrite ? errors.timeoutNotCommitted : errors.timeoutNoQuorum;
    answerWithError([request], refusal ?? unknown);
  }
}
