// Puts the parts that arrive on a forwarding link together again. A request that does not fit in memory is read to its end and dropped.
// The parts of a large reply are handed on as they are: only the owner of its request knows whether it needs the whole reply.

import { newLastingBytes } from "../../base/lasting-bytes.ts";
import type { Frame } from "../frame.ts";
import { FieldReader } from "../header-codec.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import { freeBytes } from "../../base/free-bytes.ts";
import { argumentCountOf, beginsRequest, droppedRequestOf, type ReplyPart } from "../proxy-codec.ts";
import { decodeReplyHead, type ReplyHead } from "../proxy-decoder.ts";
import { largeMessageBytesMin, pushesId } from "./part-sender.ts";

/** What an argument takes beside its bytes. About 65 were measured; a request that a client sends directly is charged this too. */
const argumentOverheadBytes = 96;

const noBytes = new Uint8Array(0);

interface BegunMessage {
  readonly sizeBytes: number;
  /** The arguments of a droppable request become strings before the leader decides about it, and take so much. */
  readonly copyBytes: number;
  /** Set for a large reply, which is not put together. */
  readonly reply: ReplyHead | null;
  /** Of a dropped one: the request in its place. */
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
  readonly #arriving: "requests" | "replies";

  /** The incomplete messages may have `begunBytesMax` together. */
  constructor(begunBytesMax: number, arriving: "requests" | "replies", memory: MemoryBudget) {
    this.#arriving = arriving;
    this.#memory = memory;
    this.#begunBytesMax = begunBytesMax;
  }

  /** Returns the message that the part completes, the part of a large reply, null for any other part, or what is wrong with the part. */
  take({ body, fields }: Frame): Pick<Frame, "body" | "fields"> | ReplyPart | string | null {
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
      const isLarge = count === 1 && clientId !== pushesId && sizeBytes >= largeMessageBytesMin;
      this.#messages.set(clientId, this.#begin(body, sizeBytes, isLarge));
    }
    const message = this.#messages.get(clientId);
    if (message?.filled !== offset || offset + body.length > message.sizeBytes)
      return "it does not continue a message";
    const part = message.reply === null ? null : this.#partOf(message.reply, body, offset);
    if (part === null) this.#fill(message, body);
    message.filled += body.length;
    if (message.filled < message.sizeBytes) return part;
    this.#forget(clientId);
    return part ?? { fields: [count], body: message.bytes };
  }

  #begin(head: Uint8Array, sizeBytes: number, isLarge: boolean): BegunMessage {
    const memory = this.#memory;
    const reply = isLarge && this.#arriving === "replies" ? decodeReplyHead(head, sizeBytes) : null;
    const begun = { sizeBytes, reply, filled: 0 };
    if (!isLarge || this.#arriving === "replies" || !beginsRequest(head)) {
      const bytes = reply === null ? newLastingBytes(sizeBytes) : noBytes;
      return { ...begun, copyBytes: 0, bytes, state: "needed" };
    }
    const copyBytes = sizeBytes + argumentCountOf(head) * argumentOverheadBytes;
    if (memory.take(sizeBytes + copyBytes))
      return { ...begun, copyBytes, bytes: newLastingBytes(sizeBytes), state: "droppable" };
    const bytes = droppedRequestOf(head, sizeBytes + copyBytes, memory.spareBytes);
    return { ...begun, copyBytes, bytes, state: "dropped" };
  }

  /** `offset` is that of `body` in the message. */
  #partOf(
    { headBytes, requestId, sizeBytes, tookMs }: ReplyHead,
    body: Uint8Array,
    offset: number,
  ): ReplyPart {
    // The part, and the reads from the socket that it was made of.
    recordGarbage(2 * body.length);
    this.#memory.record(2 * body.length);
    return {
      kind: "part",
      requestId,
      tookMs,
      sizeBytes,
      offset: Math.max(0, offset - headBytes),
      bytes: offset === 0 ? body.subarray(headBytes) : body,
      isFirst: offset === 0,
      begunBytes: this.#begunBytes,
    };
  }

  /** The system provides the memory of a request and of its copy as they are written to. Garbage or others may have taken it by then. */
  #fill(message: BegunMessage, part: Uint8Array): void {
    const { bytes, copyBytes, filled, sizeBytes, state } = message;
    if (state !== "dropped") bytes.set(part, filled);
    recordGarbage(2 * part.length);
    const memory = this.#memory;
    if (state === "needed") return memory.record(2 * part.length);
    const hasMemory = memory.take(2 * part.length);
    if (state === "dropped") return;
    if (filled + part.length < sizeBytes ? hasMemory : memory.take(copyBytes)) return;
    message.state = "dropped";
    message.bytes = droppedRequestOf(bytes, sizeBytes + copyBytes, filled + memory.spareBytes);
    freeBytes(bytes);
  }

  #forget(clientId: number): void {
    this.#begunBytes -= this.#messages.get(clientId)?.sizeBytes ?? 0;
    this.#messages.delete(clientId);
  }
}
