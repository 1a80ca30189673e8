// Requeues elements whose reply cannot be delivered: a blocked client had disconnected when its element arrived, but the log did not know
// that yet. A separate entry puts the element back. Only the node that the client was connected to does this, because only that node knows
// whether the reply was sent. A reply that was sent is never requeued, whether it arrives or not, so no element is delivered twice.

import { byteStringOf } from "../base/byte-strings.ts";
import type { Logger } from "../base/logger.ts";
import { formatDouble } from "../base/numbers/format-double.ts";
import { type CallOutcome, isTransient, outcomeOf, unsent } from "../engine/slots/call-outcome.ts";
import { popArgsWith } from "../engine/slots/pops.ts";
import { requeueArgs, requeueCommand } from "../commands/waiting/requeue.ts";
import { ReplyParser, type ReplyValue } from "../resp/reply-parser.ts";
import { OwnCall } from "../engine/requests/own-call.ts";
import { Request, type Requester } from "../engine/requests/request.ts";

export interface UnheardAnswersOptions {
  /** All nodes support the requeue command. Until then the element is lost, as it is when a client dies just after the reply. */
  readonly mayRequeue: () => boolean;
  /** Submits a write to the leader, which may be this node; false when it cannot be sent now. */
  readonly submit: (request: Request) => boolean;
  /** Sends the call to the shard that owns the key by now. False if the key is still this shard's. */
  readonly sendToOwner: (requeued: Requeued, done: (outcome: CallOutcome) => void) => boolean;
  readonly logger: Pick<Logger, "warning">;
  /** The requester has no further requests. */
  readonly forget: (requester: Requester) => void;
}

/** A call of the requeue command. */
export interface Requeued {
  readonly args: readonly string[];
  readonly dbIndex: number;
  /** Who has popped the elements. */
  readonly user: string;
}

export class UnheardAnswers {
  readonly #options: UnheardAnswersOptions;
  /** Calls that could not be sent, or certainly were not executed. */
  #waiting: Requeued[] = [];

  constructor(options: UnheardAnswersOptions) {
    this.#options = options;
  }

  /** Whether `request` pops an element for a client that has disconnected. To be called right before the request is answered. */
  isUnheard({ command, requester }: Request): boolean {
    return command.requeue !== undefined && requester.hasGone?.() === true;
  }

  /** Requeues the elements in `encoded`, the undeliverable reply to `request`. */
  add({ command, args, dbIndex, requester }: Request, encoded: Uint8Array): void {
    if (command.requeue === undefined || !this.#options.mayRequeue()) return;
    const taken = textsOf(encoded);
    // The other keys of a pop may be on other shards.
    const narrowed = popArgsWith({ command, args }, taken.slice(0, 1));
    if (taken.length > 0)
      this.#submit({ args: requeueArgs(narrowed, taken), dbIndex, user: requester.userId });
  }

  /** Retries the waiting calls; to be called periodically. */
  tick(): void {
    for (const requeued of this.#waiting.splice(0)) this.#submit(requeued);
  }

  #submit(requeued: Requeued): void {
    const { submit, sendToOwner, forget, logger } = this.#options;
    const ended = (outcome: CallOutcome): void => {
      if (isRefusedForNow(outcome)) this.#waiting.push(requeued);
      else if (outcome.reply.startsWith("-"))
        logger.warning(
          `An element that no client has got may not have been requeued: ${outcome.reply.slice(1, -2)}`,
        );
    };
    if (sendToOwner(requeued, ended)) return;
    const call = new OwnCall((reply) => {
      forget(call);
      ended(reply === null ? unsent : outcomeOf(byteStringOf(reply)));
    });
    const { args, dbIndex } = requeued;
    call.userId = requeued.user;
    call.needsOutcome = true;
    if (submit(new Request(call, requeueCommand, args, dbIndex, true))) return;
    forget(call);
    this.#waiting.push(requeued);
  }
}

/** A call whose outcome is unknown is not repeated, because requeuing twice would be worse than losing the element. */
function isRefusedForNow(outcome: CallOutcome): boolean {
  return outcome.kind !== "unknown" && (isTransient(outcome) || /^-(MISCONF|OOM) /.test(outcome.reply));
}

/** All texts of an answer, in their order; none for an error or nil. */
function textsOf(encoded: Uint8Array): string[] {
  const parser = new ReplyParser({ maxDepth: 4, maxReplyBytes: Infinity });
  parser.push(Uint8Array.from(encoded));
  const texts: string[] = [];
  const gather = (value: ReplyValue): void => {
    if (value.kind === "bulk") texts.push(value.text);
    else if (value.kind === "double") texts.push(formatDouble(value.value));
    else if (value.kind === "array") value.items.forEach(gather);
  };
  const value = parser.next();
  if (value !== null) gather(value);
  return texts;
}
