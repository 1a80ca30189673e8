// Which requests take an element that has to be requeued if their clients do not get it.

import type { Request } from "./request.ts";

/** A call of a command that has `requeue`. */
export type BlockingPop = Pick<Request, "args" | "command" | "dbIndex">;

/** The request itself, or the pop that it runs as a transaction; null for any other request. */
export function blockingPopOf(request: Request): BlockingPop | null {
  if (request.command.requeue !== undefined) return request;
  return request.isWrite ? (request.requester.pop ?? null) : null;
}
