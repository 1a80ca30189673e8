// Messages that commands of the log have caused on this node, held back until the reply is written: who has sent the command may
// be among the receivers, and a message must not stand inside a reply. So everybody gets them in the order of the log, and who
// has sent the command gets its reply first, as in Redis 7.2.

import type { MessageTarget, PushMessage } from "./push-message.ts";

interface Posted {
  readonly message: PushMessage;
  readonly to: Iterable<MessageTarget>;
}

export class Outbox {
  #posted: Posted[] = [];
  readonly #isHeld: () => boolean;

  /** Nothing is sent while `isHeld`. */
  constructor(isHeld: () => boolean = () => false) {
    this.#isHeld = isHeld;
  }

  /** Holds `message` for all that are in `to` when it is sent. */
  post(message: PushMessage, to: Iterable<MessageTarget>): void {
    this.#posted.push({ message, to });
  }

  /** Hands everything on; to be called between replies. */
  send(): void {
    if (this.#posted.length === 0 || this.#isHeld()) return;
    const posted = this.#posted;
    this.#posted = [];
    for (const { message, to } of posted) for (const target of to) target.send(message);
  }
}
