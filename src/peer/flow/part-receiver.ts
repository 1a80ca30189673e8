// Puts the parts that arrive on a forwarding link together again. A request or reply that does not fit in memory is read to its end and dropped.

import { newLastingBytes } from "../../base/lasting-bytes.ts";
import type { Frame } from "../frame.ts";
import { FieldReader } from "../header-codec.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import {
  argumentCountOf,
  beginsReply,
  beginsRequest,
  droppedReplyOf,
  droppedRequestOf,
} from "../proxy-codec.ts";
import { pushesId } from "./part-sender.ts";

/** A smaller message is never dropped. */
const droppedBytesMin = 1024 * 1024;

/** What an argument takes beside its bytes. About 65 were measured; a request that a client sends directly is charged this too. */
const argumentOverheadBytes = 96;

/** The arguments of a large request become strings before the leader decides about it. A reply is not copied. */
const kinds = {
  requests: {
    begins: beginsRequest,
    inPlaceOf: droppedRequestOf,
    copyBytesOf: (head: Uint8Array, sizeBytes: number): number =>
      sizeBytes + argumentCountOf(head) * argumentOverheadBytes,
  },
  replies: { begins: beginsReply, inPlaceOf: droppedReplyOf, copyBytesOf: (): number => 0 },
} as const;

interface BegunMessage {
  readonly sizeBytes: number;
  /** What a droppable one needs in addition once it is complete. */
  readonly copyBytes: number;
  /** Of a dropped one: the item in its place. */
  bytes: Uint8Array;
  filled: number;
  state: "needed" | "droppable" | "dropped";
}

/** One for each end of a link. */
export class PartReceiver {
  readonly #begunBytesMax: number;
  /** The incomplete message of each client. */
  readonly #messages = new Map<number, BegunMessage>();
  #begunBytes = 0;
  readonly #memory: MemoryBudget;
  readonly #kind: (typeof kinds)[keyof typeof kinds];

  /** The incomplete messages may have `begunBytesMax` together. */
  constructor(begunBytesMax: number, arriving: keyof typeof kinds, memory: MemoryBudget) {
    this.#kind = kinds[arriving];
    this.#memory = memory;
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
      this.#messages.set(clientId, this.#begin(body, sizeBytes, count === 1 && clientId !== pushesId));
    }
    const message = this.#messages.get(clientId);
    if (message?.filled !== offset || offset + body.length > message.sizeBytes)
      return "it does not continue a message";
    this.#fill(message, body);
    if (message.filled < message.sizeBytes) return null;
    this.#forget(clientId);
    return { fields: [count], body: message.bytes };
  }

  #begin(head: Uint8Array, sizeBytes: number, isOfOneCommand: boolean): BegunMessage {
    const memory = this.#memory;
    const { begins, copyBytesOf, inPlaceOf } = this.#kind;
    const mayDrop = isOfOneCommand && sizeBytes >= droppedBytesMin && begins(head);
    const copyBytes = mayDrop ? copyBytesOf(head, sizeBytes) : 0;
    const fits = !mayDrop || memory.take(sizeBytes + copyBytes);
    const bytes = fits
      ? newLastingBytes(sizeBytes)
      : inPlaceOf(head, sizeBytes + copyBytes, memory.spareBytes);
    return {
      sizeBytes,
      copyBytes,
      bytes,
      filled: 0,
      state: !fits ? "dropped" : mayDrop ? "droppable" : "needed",
    };
  }

  /** The system provides the memory of a message and of its copy as they are written to. Garbage or others may have taken it by then. */
  #fill(message: BegunMessage, part: Uint8Array): void {
    const { bytes, copyBytes, filled, sizeBytes, state } = message;
    message.filled += part.length;
    if (state !== "dropped") bytes.set(part, filled);
    if (state === "needed") return;
    // The part, and the reads from the socket that it was made of.
    recordGarbage(2 * part.length);
    const memory = this.#memory;
    const hasMemory = memory.take(2 * part.length);
    if (state === "dropped") return;
    if (message.filled < sizeBytes ? hasMemory : copyBytes === 0 || memory.take(copyBytes)) return;
    message.state = "dropped";
    message.bytes = this.#kind.inPlaceOf(bytes, sizeBytes + copyBytes, filled + memory.spareBytes);
    freeBytes(bytes);
  }

  #forget(clientId: number): void {
    this.#begunBytes -= this.#messages.get(clientId)?.sizeBytes ?? 0;
    this.#messages.delete(clientId);
  }
}
