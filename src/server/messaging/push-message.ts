// A message that clients get without having asked for it just now, encoded once for each protocol that one of them speaks,
// however many they are.

import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { Reply } from "../../resp/reply.ts";

/** Whoever takes messages: a client's connection. */
export interface MessageTarget {
  readonly protocol: 2 | 3;
  readonly link?: Reply["link"];
  /** It is a cluster client, which hears of each shard from that shard. */
  readonly followsRedirects?: boolean;
  /** Adds a message behind the replies written so far. To be called between whole replies only. */
  send(message: PushMessage): void;
}

export class PushMessage {
  /** An invalidation may pass the messages that wait for a reply. */
  readonly isInvalidation: boolean;
  readonly #write: (reply: Reply) => void;
  #forTwo: Uint8Array | null = null;
  #forThree: Uint8Array | null = null;

  /** `write` writes the whole message, and is called when someone needs it, once a protocol. */
  constructor(write: (reply: Reply) => void, isInvalidation: boolean = false) {
    this.isInvalidation = isInvalidation;
    this.#write = write;
  }

  /** Its bytes, which nobody may change. */
  encodedFor(protocol: 2 | 3): Uint8Array {
    if (protocol === 3) return (this.#forThree ??= this.#encode(3));
    return (this.#forTwo ??= this.#encode(2));
  }

  #encode(protocol: 2 | 3): Uint8Array {
    encoder.protocol = protocol;
    this.#write(encoder);
    return encoder.takeAll();
  }
}

const encoder = new ReplyBuffer();
