// Answers that nobody will hear: a client has waited for a key, and was gone when something came, but the log did not know that yet.
// What the command has taken for it goes back, by an entry of its own. The node that the client was connected to sees to that, and no
// other: it alone knows whether an answer has left. One that has is beyond this, whether it arrives or not, so that no element is
// ever given to two.

import { formatDouble } from "../../base/numbers/format-double.ts";
import { popArgsWith } from "../../engine/slots/pops.ts";
import { requeueArgs, requeueCommand } from "../../commands/waiting/requeue.ts";
import { ReplyParser, type ReplyValue } from "../../resp/reply-parser.ts";
import { OwnCall } from "./own-call.ts";
import { Request, type Requester } from "./request.ts";

export interface UnheardAnswersOptions {
  /** All nodes know the command that gives back; until then what was taken is lost, as it is to a client that dies a moment later. */
  readonly mayRequeue: () => boolean;
  /** Hands a write to the leader, be it this node or another; false when it cannot go now. */
  readonly submit: (request: Request) => boolean;
  /** If the key is another shard's by now, hands it to that: `done` is told whether it surely was not executed. Else false. */
  readonly sendOn: (requeued: Requeued, done: (wasNotExecuted: boolean) => void) => boolean;
  /** The requester wants nothing more. */
  readonly forget: (requester: Requester) => void;
}

/** A call of the command that gives back. */
export interface Requeued {
  readonly args: readonly string[];
  readonly dbIndex: number;
}

export class UnheardAnswers {
  readonly #options: UnheardAnswersOptions;
  /** Those that could not go, or surely were not executed. */
  #waiting: Requeued[] = [];

  constructor(options: UnheardAnswersOptions) {
    this.#options = options;
  }

  /** Whether `request` takes something and nobody will hear what. To be asked right before it is answered. */
  isUnheard({ command, requester }: Request): boolean {
    return command.requeue !== undefined && requester.hasGone?.() === true;
  }

  /** Nobody will hear the `encoded` answer to `request`. */
  add({ command, args, dbIndex }: Request, encoded: Uint8Array): void {
    if (command.requeue === undefined || !this.#options.mayRequeue()) return;
    const taken = textsOf(encoded);
    // The other keys of a pop may be on other shards.
    const narrowed = popArgsWith({ command, args }, taken.slice(0, 1));
    if (taken.length > 0) this.#submit({ args: requeueArgs(narrowed, taken), dbIndex });
  }

  /** Tries again what could not go; to be called now and then. */
  retry(): void {
    for (const requeued of this.#waiting.splice(0)) this.#submit(requeued);
  }

  #submit(requeued: Requeued): void {
    const { submit, sendOn, forget } = this.#options;
    if (sendOn(requeued, (wasNotExecuted) => wasNotExecuted && this.#waiting.push(requeued))) return;
    const call = new OwnCall((reply) => {
      forget(call);
      const refusal = reply?.kind === "error" ? reply.text : "";
      // With any other error nobody knows whether it was done: to do it twice would be worse.
      if (reply === null || /^(TRYAGAIN|MOVED) /.test(refusal)) this.#waiting.push(requeued);
    });
    const { args, dbIndex } = requeued;
    if (submit(new Request(call, requeueCommand, args, dbIndex, true))) return;
    forget(call);
    this.#waiting.push(requeued);
  }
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
