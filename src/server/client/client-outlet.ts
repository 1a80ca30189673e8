// Writes one reply to a client in parts, as they arrive from another node (forwarding/large-replies.ts).

import type { ReplyOutlet } from "../../engine/requests/request.ts";
import type { ClientConnection } from "./client-connection.ts";
import type { ClientOutput } from "./client-output.ts";

/** The reply must be the next in the client's order. It begins with the first `write`. */
export class ClientOutlet implements ReplyOutlet {
  readonly #connection: ClientConnection;
  readonly #out: ClientOutput;
  readonly #flushed: () => void;

  constructor(connection: ClientConnection, out: ClientOutput, flushed: () => void) {
    this.#connection = connection;
    this.#out = out;
    this.#flushed = flushed;
  }

  write(part: Uint8Array): void {
    if (this.#connection.isClosed) return;
    this.#out.beginParts(this.#flushed);
    this.#out.appendPart(part);
    this.#connection.messageWritten();
  }

  end(): void {
    this.#out.endParts();
  }

  cut(): void {
    this.#out.drop();
    if (!this.#connection.isClosed) this.#connection.closeAfterReplies();
  }
}
