// A process that must hold the reply of a write whole sends the largest size that it can hold with the request (`Caller.replyBytesMax`). A
// write with a larger reply is rolled back. The requests that are open at the same time divide the memory:
//
//   first attempt    a small share, which shrinks as more requests are open. Nothing waits for it
//   second attempt   after a refusal for the size of the reply: nearly all memory, for one request at a time

import type { Clock } from "../base/clock.ts";
import type { MemoryBudget } from "../base/memory-budget.ts";
import { largeMessageBytesMin } from "../peer/flow/part-sender.ts";
import { errorFor } from "../resp/errors.ts";
import { replyNotHeldMark } from "../resp/work-errors.ts";

/** A request that waits for its second attempt, or makes it. */
export interface LargeTurn {
  /** As given to `limitFor`. */
  readonly owner: object;
  /** The owner has ended without a call of `release`. */
  readonly isAbandoned?: () => boolean;
  /** Called once, in a later turn of the event loop. With false, the request has waited too long and stays refused. */
  readonly begin: (hasTurn: boolean) => void;
}

/** A link carries no larger reply, so from this size on no limit is sent. */
export const limitBytesMax: number = 2 ** 30;
/** With n requests open, the next gets 1 / (4 * (n + 4)) of the memory. In a steady state, all shares together are less than a quarter. */
const shareDivisor = 4;
const shareBytesMin = 128 * 1024;
/** A reply that does not arrive in parts is never held back for memory. */
const turnBytesMin = largeMessageBytesMin / 2;
const pollMs = 100;
/** A measurement takes 0.1 ms. */
const measureIntervalMs = 100;
/** The requests that wait are refused if one turn lasts so long. */
const turnMsMax = 10_000;

const refusalStarts = [`-${replyNotHeldMark}`, `-${errorFor.transactionDiscarded(replyNotHeldMark)}`];
/** So much of a reply is enough for `exceedsReplyLimit`. */
export const refusalStartBytes: number = refusalStarts[1]!.length;

/** Whether the encoded reply says that a transaction was rolled back because of its limit. */
export function exceedsReplyLimit(reply: string): boolean {
  return reply.startsWith("-") && refusalStarts.some((start) => reply.startsWith(start));
}

/** One for each `Coordinator`, and one for each `Router`. */
export class ReplyLimits {
  readonly #memory: MemoryBudget;
  readonly #clock: Clock;
  /** The weight of each open request. */
  readonly #weights = new Map<object, number>();
  #weightSum = 0;
  #turn: LargeTurn | null = null;
  /** On the monotonic clock. */
  #turnBeganMs = 0;
  readonly #waiting: LargeTurn[] = [];
  #nextMeasureMs = -Infinity;
  #isPollDue = false;

  constructor(memory: MemoryBudget, clock: Clock) {
    this.#memory = memory;
    this.#clock = clock;
  }

  /**
   * The limit for a request whose reply takes `copyCount` times its size; undefined for none. It counts as `weight` open requests until
   * `release`. A share is a power of two, so that it seldom changes.
   */
  limitFor(owner: object, copyCount: number, weight: number = 1): number | undefined {
    const memory = this.#memory;
    this.#weightSum -= this.#weights.get(owner) ?? 0;
    const share = weight / (shareDivisor * (this.#weightSum + shareDivisor));
    this.#weights.set(owner, weight);
    this.#weightSum += weight;
    if (!this.hasTurn(owner)) {
      this.#measureIfDue();
      const bytes = Math.max(shareBytesMin, (memory.spareBytes * share) / copyCount);
      return bytes >= limitBytesMax ? undefined : 2 ** (31 - Math.clz32(bytes));
    }
    // The previous large reply may have left several times its size as garbage.
    memory.measure();
    memory.collectIfGrown();
    const bytes = Math.max(turnBytesMin, Math.floor(memory.spareBytes / copyCount));
    return bytes >= limitBytesMax ? undefined : bytes;
  }

  hasTurn(owner: object): boolean {
    return this.#turn?.owner === owner;
  }

  /** The owner's request was refused with its share, which ends here. */
  awaitTurn(turn: LargeTurn): void {
    this.release(turn.owner);
    this.#waiting.push(turn);
    this.#advance();
  }

  /** Ends the owner's share or turn, if it has one. */
  release(owner: object): void {
    this.#weightSum -= this.#weights.get(owner) ?? 0;
    this.#weights.delete(owner);
    if (!this.hasTurn(owner)) return;
    this.#turn = null;
    this.#advance();
  }

  /** Other programs may have taken memory while this process was idle. */
  #measureIfDue(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#nextMeasureMs) return;
    this.#nextMeasureMs = nowMs + measureIntervalMs;
    this.#memory.measure();
  }

  #advance(): void {
    const clock = this.#clock;
    if (this.#turn?.isAbandoned?.() === true) return this.release(this.#turn.owner);
    if (this.#turn === null) {
      const next = (this.#turn = this.#waiting.shift() ?? null);
      this.#turnBeganMs = clock.monotonicMs();
      if (next !== null) clock.endOfTurn(() => next.begin(true));
    } else if (clock.monotonicMs() - this.#turnBeganMs >= turnMsMax)
      for (const late of this.#waiting.splice(0)) clock.endOfTurn(() => late.begin(false));
    if (this.#waiting.length === 0 || this.#isPollDue) return;
    this.#isPollDue = true;
    clock.after(pollMs, () => {
      this.#isPollDue = false;
      this.#advance();
    });
  }
}
