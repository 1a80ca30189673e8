// What a leader tells a follower of a proxied command that waits for a key: its number in the state that both have, and the command
// as it is to be asked again. So the follower can answer its client from its own state when the leader is gone.

import { asBytes, type ByteRange } from "../base/byte-range.ts";
import { ReplyParser } from "../resp/reply-parser.ts";
import { encodeRequest } from "../resp/request-encoder.ts";
import { ReplyBuffer } from "../resp/reply-buffer.ts";
import type { Request, Requester } from "../engine/requests/request.ts";
import { OpenRequests } from "../engine/requests/open-requests.ts";

/** The number of a write that is blocked on the leader alone. With -1, a write is about to be returned. */
export const deferredId = -2;

export interface WaitingCall {
  /** Above 0; below for a read, of which no other node knows. */
  readonly waiterId: number;
  readonly args: readonly string[];
}

/** A RESP array of the number and the arguments. */
export function waitingCallBytes({ waiterId, args }: WaitingCall): Uint8Array {
  return encodeRequest([String(waiterId), ...args]);
}

/** Null for bytes that are none. */
export function readWaitingCall(bytes: Uint8Array): WaitingCall | null {
  const parser = new ReplyParser();
  parser.push(Uint8Array.from(bytes));
  const value = parser.next();
  if (value?.kind !== "array") return null;
  const [first = "", ...args] = value.items.map((item) => (item.kind === "bulk" ? item.text : ""));
  const waiterId = Number(first);
  return Number.isSafeInteger(waiterId) && args.length > 0 ? { waiterId, args } : null;
}

/** Stands for the client of a waiting command where the state of this node answers it. */
export class AdoptedWait implements Requester {
  reply = new ReplyBuffer();
  readonly userId = "";
  readonly noTouch = false;
  /** The client has gone, and the state of this node alone tells what comes of its command. */
  readonly isClosed: boolean;
  readonly open = new OpenRequests();
  readonly #answered: (encoded: Uint8Array) => void;
  readonly #dropped: (args: readonly string[]) => void;
  #limit: { readonly bytesMax: number; readonly exceeded: () => void } | null = null;

  /** `answered` is told the whole answer; `dropped`, when nothing came of it, the command as it is to be asked anew. */
  constructor(
    protocol: 2 | 3,
    answered: (encoded: Uint8Array) => void,
    dropped: (args: readonly string[]) => void,
    isClosed = false,
  ) {
    this.isClosed = isClosed;
    this.reply.protocol = protocol;
    this.#answered = answered;
    this.#dropped = dropped;
  }

  /** An answer of more than `bytesMax` is not made. `exceeded` is called in its place. */
  limitReply(bytesMax: number, exceeded: () => void): void {
    const { protocol } = this.reply;
    this.#limit = { bytesMax, exceeded };
    this.reply = new ReplyBuffer(bytesMax);
    this.reply.protocol = protocol;
  }

  answered(): void {
    const limit = this.#limit;
    if (limit !== null && (this.reply.isTooLarge || this.reply.sizeBytes > limit.bytesMax)) limit.exceeded();
    else this.#answered(this.reply.takeAll());
  }

  takeBack({ args }: Request): void {
    this.#dropped(args);
  }

  answeredByLeader(_request: Request, encoded: Uint8Array | ByteRange): void {
    this.#answered(asBytes(encoded));
  }
}
