// Messages that commands of the log have caused on this node, held back until the reply is written: who has sent the command may
// be among the receivers, and a message must not stand inside a reply. So everybody gets them in the order of the log, and who
// has sent the command gets its reply first, as in Redis 7.2.

import type { MessageTarget, PushMessage } from "./push-message.ts";

interface Posted {
  readonly message: PushMessage;
  readonly to: Iterable<MessageTarget>;
}

export class Outbox {
  /** Null is a mark. */
  #posted: (Posted | (() => void) | null)[] = [];
  /** So many of them have been handed on. */
  #sentCount = 0;

  /** Holds `message` for all that are in `to` when it is sent. */
  post(message: PushMessage, to: Iterable<MessageTarget>): void {
    this.#posted.push({ message, to });
  }

  /** Holds an action that has to come between the messages so far and later ones. */
  postAction(action: () => void): void {
    this.#posted.push(action);
  }

  /** Separates the messages so far from later ones, for `sendUpToMark`. */
  mark(): void {
    this.#posted.push(null);
  }

  get hasMark(): boolean {
    return this.#posted.includes(null, this.#sentCount);
  }

  /** Hands everything on; to be called between replies. */
  send(): void {
    if (this.#posted.length > 0) this.#sendUpTo(this.#posted.length);
  }

  /** Hands on what precedes the next mark, or everything if there is none. */
  sendUpToMark(): void {
    const markAt = this.#posted.indexOf(null, this.#sentCount);
    if (markAt < 0) this.send();
    else this.#sendUpTo(markAt + 1);
  }

  #sendUpTo(to: number): void {
    const posted = this.#posted;
    const from = this.#sentCount;
    this.#sentCount = to < posted.length ? to : 0;
    if (to === posted.length) this.#posted = [];
    for (let at = from; at < to; at++) {
      const each = posted[at];
      if (typeof each === "function") each();
      else if (each != null) for (const target of each.to) target.send(each.message);
    }
  }
}
