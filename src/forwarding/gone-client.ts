// Takes the place of a client that has disconnected while its pop was at a leader whose log this process does not have. It ends the
// waiting of the pop, and has the element requeued if the reply brings one.

import { asBytes, type ByteRange } from "../base/byte-range.ts";
import type { Unblocking } from "../commands/waiting/unblock.ts";
import { ReplyBuffer } from "../resp/reply-buffer.ts";
import type { Request, Requester } from "../engine/requests/request.ts";
import type { UnheardAnswers } from "./unheard-answers.ts";
import { OpenRequests } from "../engine/requests/open-requests.ts";

/** The part of `ProxyOrigin` that it uses. */
interface Origin {
  unblock(requester: Requester, how: Unblocking, done: () => void): void;
  openCountOf(requester: Requester): number;
  forget(requester: Requester): void;
}

/** It ends with the last open request of that client. */
export class GoneClient implements Requester {
  readonly reply = new ReplyBuffer();
  readonly userId: string;
  readonly noTouch = true;
  readonly isClosed = true;
  readonly needsOutcome = true;
  readonly open = new OpenRequests();
  readonly #origin: Origin;
  readonly #unheard: Pick<UnheardAnswers, "add">;

  constructor(client: Requester, origin: Origin, unheard: Pick<UnheardAnswers, "add">) {
    this.userId = client.userId;
    this.reply.protocol = client.reply.protocol;
    this.#origin = origin;
    this.#unheard = unheard;
  }

  waits(): void {
    this.#origin.unblock(this, "timeout", () => undefined);
  }

  answeredByLeader(request: Request, encoded: Uint8Array | ByteRange): void {
    this.#unheard.add(request, asBytes(encoded));
    this.takeBack();
  }

  answered(): void {
    this.takeBack();
  }

  takeBack(): void {
    if (this.#origin.openCountOf(this) === 0) this.#origin.forget(this);
  }
}
