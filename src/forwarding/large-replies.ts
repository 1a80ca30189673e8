// The large replies to forwarded commands, which arrive in parts. While memory is plentiful a reply is collected, so that a lost link costs
// its client nothing. Otherwise:
//
//   of a write, and next in its client's order   it passes through as it arrives, and the leader is paused while the client does not read
//   of any other write                           it is collected if it fits; until then, or until its turn, the leader is paused
//   of a read                                    it is collected if it fits, or replaced by OOM
//
// No error replaces the reply of a write. If that cannot be delivered, its outcome is unknown, as after a lost link.

import { bytesOf } from "../base/byte-strings.ts";
import { freeBytes } from "../base/free-bytes.ts";
import { newLastingBytes } from "../base/lasting-bytes.ts";
import type { MemoryBudget } from "../base/memory-budget.ts";
import { OwnCall } from "../engine/requests/own-call.ts";
import type { ReplyOutlet } from "../engine/requests/request.ts";
import { errorReply } from "../engine/slots/encoded-replies.ts";
import { largeMessageBytesMin } from "../peer/flow/part-sender.ts";
import type { ProxyResponse, ReplyPart } from "../peer/proxy-codec.ts";
import { errorFor } from "../resp/errors.ts";
import type { OriginClient, Outstanding } from "./origin-clients.ts";
import type { ProxyOriginOptions } from "./proxy-origin.ts";

/** The reply of which a client's link is delivering the parts. */
export interface ArrivingReply {
  readonly outstanding: Outstanding;
  readonly sizeBytes: number;
  /** What its requester needs in addition once it is complete. */
  readonly copyBytes: number;
  readonly tookMs: number | undefined;
  arrivedBytes: number;
  /** Null before the first part, and once the reply passes through. */
  collected: Uint8Array | null;
  /** Set once the reply passes through. */
  outlet: ReplyOutlet | null;
  /** Since when it has waited for memory, on the monotonic clock; null while it does not wait. */
  waitsSinceMs: number | null;
}

interface Options extends Pick<ProxyOriginOptions, "clock" | "memory" | "unheard"> {
  /** Gets the response that ends a reply. One that has passed through has no bytes. */
  readonly ended: (client: OriginClient, response: ProxyResponse) => void;
}

/** Memory is plentiful for replies that take up to this share of what is left. */
const plentifulShare = 1 / 4;
/** A coordinator takes the reply to its call apart, and joins it with others. 3.5 to 4 further copies were measured. */
const ownCallCopies = 4;
/** A leader without memory ignores the pause. The reply is given up once it has taken this share of the reserve. */
const reserveShareMax = 1 / 2;

const noBytes = new Uint8Array(0);

/** The largest reply that a follower makes from its own log. A power of two, so that it seldom changes. */
export function ownReplyBytesMax({ spareBytes }: MemoryBudget): number {
  const bytes = Math.min(Math.max(spareBytes * plentifulShare, largeMessageBytesMin), 2 ** 30);
  return 2 ** (31 - Math.clz32(bytes));
}

/** One for each `ProxyOrigin`. */
export class LargeReplies {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  /** `part` is of the reply to one of the client's outstanding requests. */
  receive(client: OriginClient, part: ReplyPart): void {
    const { bytes, requestId, sizeBytes, tookMs } = part;
    if (part.isFirst) {
      const begun = { arrivedBytes: 0, collected: null, outlet: null, waitsSinceMs: null };
      this.#options.memory.expect(sizeBytes);
      // That may have closed the client.
      const outstanding = client.outstanding.find((each) => each.requestId === requestId);
      if (outstanding === undefined) return;
      const copyBytes = client.requester instanceof OwnCall ? ownCallCopies * sizeBytes : 0;
      client.arriving = { outstanding, sizeBytes, copyBytes, tookMs, ...begun };
    }
    const reply = client.arriving;
    if (reply?.outstanding.requestId !== requestId) return;
    if (
      reply.outlet === null &&
      part.begunBytes + reply.copyBytes > this.#options.memory.spareBytes * plentifulShare
    )
      this.#decide(client, reply, part.isFirst ? sizeBytes : bytes.length);
    if (client.arriving !== reply) return;
    if (reply.outlet !== null) reply.outlet.write(bytes);
    else (reply.collected ??= newLastingBytes(sizeBytes)).set(bytes, reply.arrivedBytes);
    reply.arrivedBytes += bytes.length;
    // Writing may have closed the client.
    if (client.arriving !== reply) return;
    if (reply.arrivedBytes < sizeBytes) return client.followOutput();
    client.arriving = null;
    reply.outlet?.end();
    this.#end(client, { kind: "reply", requestId, bytes: reply.collected ?? noBytes, tookMs });
  }

  /** Continues with a reply that waits, if it can. After `waitMs`, one that has to be collected is given up. To be called periodically. */
  check(client: OriginClient, waitMs: number): void {
    const reply = client.arriving;
    if (reply?.waitsSinceMs == null) return;
    const isLate = this.#options.clock.monotonicMs() - reply.waitsSinceMs >= waitMs;
    this.#decide(client, reply, 0, isLate);
  }

  /** Memory is not plentiful, and collecting the reply would take `nextBytes` now. */
  #decide(client: OriginClient, reply: ArrivingReply, nextBytes: number, isLate: boolean = false): void {
    const { clock, memory } = this.#options;
    const { arrivedBytes, copyBytes, outstanding, sizeBytes, waitsSinceMs } = reply;
    const { command, isWrite } = outstanding.request;
    const outlet = isWrite ? this.#outletFor(client, outstanding) : null;
    const neededBytes = copyBytes + (waitsSinceMs === null ? nextBytes : sizeBytes - arrivedBytes);
    const isPassing = outlet !== null && outlet !== "later";
    const fits = !isPassing && memory.take(neededBytes);
    // Both calls may have closed the client.
    if (client.arriving !== reply) return;
    reply.waitsSinceMs = isPassing || fits ? null : (waitsSinceMs ?? clock.monotonicMs());
    if (isPassing) return pass(reply, outlet);
    if (fits) return;
    const isWanted = !client.requester.isClosed || command.requeue !== undefined;
    const mayFit = !isLate && neededBytes < memory.limitBytes;
    const mayWait = memory.usedReserveShare < reserveShareMax && (mayFit || outlet === "later");
    if (!isWrite || outstanding.reply !== null || !isWanted || !mayWait)
      this.#giveUp(client, reply, sizeBytes + copyBytes);
  }

  #outletFor(client: OriginClient, outstanding: Outstanding): ReplyOutlet | "later" | null {
    const { request } = outstanding;
    if (client.outstanding[0] !== outstanding || request.command.isAwaitedHere === true) return null;
    // The elements for a client that has gone are requeued from the whole reply.
    if (this.#options.unheard.isUnheard(request)) return null;
    return client.requester.outletFor?.(request, () => client.followOutput()) ?? null;
  }

  #giveUp(
    client: OriginClient,
    { arrivedBytes, collected, outstanding }: ArrivingReply,
    neededBytes: number,
  ): void {
    const { reply, request, requestId } = outstanding;
    client.arriving = null;
    if (collected !== null) freeBytes(collected);
    if (reply === null && request.isWrite) return this.#end(client, { kind: "unknownOutcome", requestId });
    const error = errorFor.needsMemory(neededBytes, arrivedBytes + this.#options.memory.spareBytes);
    this.#end(client, { kind: "reply", requestId, bytes: reply ?? bytesOf(errorReply(error)) });
  }

  #end(client: OriginClient, response: ProxyResponse): void {
    this.#options.ended(client, response);
    client.followOutput();
  }
}

/** From now on, only the rest of these parts can answer the request: no log can. */
function pass(reply: ArrivingReply, outlet: ReplyOutlet): void {
  const { arrivedBytes, collected, outstanding } = reply;
  outstanding.term = 0;
  outstanding.reply = reply.collected = null;
  reply.outlet = outlet;
  outlet.write(collected?.subarray(0, arrivedBytes) ?? noBytes);
}
