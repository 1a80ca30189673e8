// The requests or responses of one client that wait for their turn on a forwarding link. They are cut into messages, each of which is the
// body of one frame of proxy-codec.ts, and leaves in parts.

import { type LazyBytes, ProxyBatch } from "../proxy-codec.ts";
import { recordGarbage } from "../../base/command-garbage.ts";

/** Further items begin a new message. */
const messageBytes = 32 * 1024;

/** What a part says of its message. */
export interface Message {
  readonly count: number;
  readonly sizeBytes: number;
  /** How much of it has been sent. */
  offset: number;
  /** It must not begin before so many bytes of pushes have been sent. */
  readonly pushedBytes: number;
  readonly requestIds: readonly number[];
  readonly head: Uint8Array;
  readonly rest: LazyBytes | undefined;
}

/** One for each client that has something waiting, or is paused. */
export class ClientQueue {
  readonly clientId: number;
  /** The receiver wants nothing for this client now. */
  isPaused = false;
  /** The reason is a reply that the receiver cannot hold. */
  isPauseFirm = false;
  /** Called after each part that leaves. */
  partSent: (() => void) | null = null;
  /** Items are added here, and `added` is to follow. */
  readonly batch = new ProxyBatch();
  readonly #messages: Message[] = [];
  #sealedBytes = 0;
  #requestIds: number[] = [];
  #pushedBytes = 0;

  constructor(clientId: number) {
    this.clientId = clientId;
  }

  get sizeBytes(): number {
    return this.#sealedBytes + this.batch.sizeBytes;
  }

  /** Of the requests that have not been sent completely. */
  get requestIds(): readonly number[] {
    return [...this.#messages.flatMap(({ requestIds }) => requestIds), ...this.#requestIds];
  }

  /** The message that is sent next. */
  get next(): Message | undefined {
    if (this.#messages.length === 0) this.seal();
    return this.#messages[0];
  }

  /** The size of the message that has been sent in part; 0 without one. */
  get begunBytes(): number {
    const [message] = this.#messages;
    return message === undefined || message.offset === 0 ? 0 : message.sizeBytes;
  }

  /** An item has been added to `batch`. `rest` is the end of a large one. */
  added({
    pushedBytes = 0,
    requestId,
    rest,
  }: {
    pushedBytes?: number;
    requestId?: number;
    rest?: LazyBytes | undefined;
  }): void {
    if (requestId !== undefined) this.#requestIds.push(requestId);
    this.#pushedBytes = Math.max(this.#pushedBytes, pushedBytes);
    if (rest !== undefined || this.batch.sizeBytes >= messageBytes) this.seal(rest);
  }

  /** Ends the message that is being collected. */
  seal(rest?: LazyBytes): void {
    const { count } = this.batch;
    if (count === 0) return;
    const head = this.batch.take();
    const sizeBytes = head.length + (rest?.sizeBytes ?? 0);
    this.#messages.push({
      count,
      sizeBytes,
      offset: 0,
      pushedBytes: this.#pushedBytes,
      requestIds: this.#requestIds,
      head,
      rest,
    });
    this.#sealedBytes += sizeBytes;
    this.#requestIds = [];
  }

  /** Takes up to `bytesMax` of `next`. The result does not change later. */
  takePart(bytesMax: number): Uint8Array {
    const message = this.#messages[0]!;
    const { head, offset, rest, sizeBytes } = message;
    const part = offset < head.length ? head.subarray(offset, offset + bytesMax) : takeFrom(rest!, bytesMax);
    message.offset += part.length;
    this.#sealedBytes -= part.length;
    if (message.offset === sizeBytes) this.#messages.shift();
    return part;
  }
}

/** Takes up to `bytesMax` from the start of `source`. */
export function takeFrom(source: LazyBytes, bytesMax: number): Uint8Array {
  const part = Buffer.allocUnsafe(Math.min(bytesMax, source.sizeBytes));
  recordGarbage(2 * part.length);
  let filled = 0;
  source.flushTo((chunk) => {
    const taken = chunk.subarray(0, part.length - filled);
    part.set(taken, filled);
    filled += taken.length;
    return taken.length;
  });
  return part;
}
