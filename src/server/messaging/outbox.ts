// Messages that commands of the log have caused on this node, held back until the reply is written: who has sent the command may
// be among the receivers, and a message must not stand inside a reply. So everybody gets them in the order of the log, and who
// has sent the command gets its reply first, as in Redis 7.2.

import type { MessageTarget, PushMessage } from "./push-message.ts";

interface Posted {
  readonly message: PushMessage;
  readonly to: Iterable<MessageTarget>;
}

export class Outbox {
  #posted: (Posted | (() => void))[] = [];

  /** Holds `message` for all that are in `to` when it is sent. */
  post(message: PushMessage, to: Iterable<MessageTarget>): void {
    this.#posted.push({ message, to });
  }

  /** Holds an action that has to come between the messages so far and later ones. */
  postAction(action: () => void): void {
    this.#posted.push(action);
  }

  /** Hands everything on; to be called between replies. */
  send(): void {
    if (this.#posted.length === 0) return;
    const posted = this.#posted;
    this.#posted = [];
    for (const each of posted) {
      if (typeof each === "function") each();
      else for (const target of each.to) target.send(each.message);
    }
  }
}
