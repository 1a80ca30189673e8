// Puts the parts that arrive on a forwarding link together again.

import { newLastingBytes } from "../../base/lasting-bytes.ts";
import type { Frame } from "../frame.ts";
import { FieldReader } from "../header-codec.ts";

/** One for each end of a link. */
export class PartReceiver {
  readonly #begunBytesMax: number;
  /** The incomplete message of each client. */
  readonly #messages = new Map<number, { readonly bytes: Uint8Array; filled: number }>();
  #begunBytes = 0;

  /** The incomplete messages may have `begunBytesMax` together. The system provides their memory as it is written to. */
  constructor(begunBytesMax: number) {
    this.#begunBytesMax = begunBytesMax;
  }

  /** Whether a message for the client has begun to arrive. */
  isReceiving(clientId: number): boolean {
    return this.#messages.has(clientId);
  }

  /** Returns the message that the part completes, null if there is none, or what is wrong with the part. */
  take({ body, fields }: Frame): Pick<Frame, "body" | "fields"> | string | null {
    const reader = new FieldReader(fields);
    const [clientId, offset] = [reader.count("clientId"), reader.count("offset")];
    const [sizeBytes, count] = [reader.count("size"), reader.count("count")];
    reader.end();
    if (reader.error !== null) return reader.error;
    if (offset === 0) this.#forget(clientId);
    if (sizeBytes === 0) return null;
    if (offset === 0) {
      if (body.length === sizeBytes) return { fields: [count], body };
      if (body.length === 0 || (this.#begunBytes += sizeBytes) > this.#begunBytesMax)
        return "its message is over the limit";
      this.#messages.set(clientId, { bytes: newLastingBytes(sizeBytes), filled: 0 });
    }
    const message = this.#messages.get(clientId);
    if (message?.filled !== offset || offset + body.length > message.bytes.length)
      return "it does not continue a message";
    message.bytes.set(body, offset);
    message.filled += body.length;
    if (message.filled < message.bytes.length) return null;
    this.#forget(clientId);
    return { fields: [count], body: message.bytes };
  }

  #forget(clientId: number): void {
    this.#begunBytes -= this.#messages.get(clientId)?.bytes.length ?? 0;
    this.#messages.delete(clientId);
  }
}
