// Pops that were forwarded for a client which has gone since, or has been told that their outcome is unknown. The leader may take an
// element for it before it hears of that. This node finds the reply in its log, and has the element requeued.

import type { ReplyBuffer } from "../resp/reply-buffer.ts";
import type { Request } from "../engine/requests/request.ts";
import type { Outstanding } from "./origin-clients.ts";
import type { ProxyOriginOptions } from "./proxy-origin.ts";

type Options = Pick<ProxyOriginOptions, "clock" | "unheard" | "waiting">;

type Abandoned = Pick<Outstanding, "reply" | "request" | "requestId" | "returned" | "waiterId">;

/** For so long the outcome of a pop is sought while its shard has a leader. */
export const outcomeWaitMs = 600_000;
/** Most were never logged, so only so many are kept for that long. */
const lastingCountMax = 1000;

export class AbandonedPops {
  readonly #options: Options;
  /** The pops that this node has not applied yet, by request id; oldest first. */
  readonly #open = new Map<number, { readonly request: Request; readonly atMs: number }>();

  constructor(options: Options) {
    this.#options = options;
  }

  has(requestId: number): boolean {
    return this.#open.has(requestId);
  }

  /** Does nothing for a command that takes no elements. */
  readonly add = ({ request, requestId, reply, returned, waiterId }: Abandoned): void => {
    if (request.command.requeue === undefined) return;
    if (reply !== null) this.#options.unheard.add(request, reply);
    else if (waiterId !== 0) this.#options.waiting.watch(waiterId, request);
    else if (!returned) this.#open.set(requestId, { request, atMs: this.#options.clock.monotonicMs() });
  };

  /** This node has applied a request. If it is one of these, `buffer` has its reply, or it waits as `waiterId`. */
  hasRun(requestId: number, waiterId: number, buffer: ReplyBuffer): void {
    const open = this.#open.get(requestId);
    if (open === undefined) return;
    this.#open.delete(requestId);
    const reply = buffer.takeAll();
    if (waiterId === 0) this.#options.unheard.add(open.request, reply);
    else this.#options.waiting.watch(waiterId, open.request);
  }

  /** Lets the time of all begin again. */
  renew(): void {
    const atMs = this.#options.clock.monotonicMs();
    for (const [requestId, { request }] of this.#open) this.#open.set(requestId, { request, atMs });
  }

  /** Forgets old ones, but none whose client has gone after `dueMs` of the monotonic clock. */
  expire(dueMs: number): void {
    for (const [requestId, { atMs }] of this.#open) {
      if (atMs > dueMs - (this.#open.size > lastingCountMax ? 0 : outcomeWaitMs)) return;
      this.#open.delete(requestId);
    }
  }
}
