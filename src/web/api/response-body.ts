// The body of a response, encoded from a client's replies as fast as the receiver reads it.
//
//   client's output buffer ──inspect──► what each reply becomes, and when the response can begin
//                          ──encode───► one chunk ──► the runtime ──► socket
//
// Replies stay in the output buffer until their chunk is encoded. So client-output-buffer-limit and maxmemory-clients apply to them as they
// do on a connection, and there is no second copy of them.

import type { Clock } from "../../base/clock.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import type { ReplyReader, RequestClient } from "./request-client.ts";
import type { ResponseBytes } from "./response-bytes.ts";

/** How RESP2 replies become a body. It gets each byte twice, in order: first to inspect it, and then to encode it. */
export interface BodyFormat {
  readonly output: ResponseBytes;
  /** All of the body has been written to `output`. */
  readonly isComplete: boolean;
  /** The memory that it takes besides `output`. */
  readonly heldBytes: number;
  /** Whether the response can begin. With `isBufferFull`, the replies so far must not wait for later ones. */
  canBegin(isBufferFull: boolean): boolean;
  inspect(chunk: Buffer): void;
  /** The reply that has been inspected in part has to be encoded before its rest arrives. */
  beginEarly?(): void;
  /** Writes until `output` is full, and returns how many bytes of the chunk it has used. An empty chunk writes what needs no reply. */
  encode(chunk: Buffer): number;
  /** No more replies come. False if the body cannot be completed, because a part of an unfinished reply has been sent. */
  end(error: string): boolean;
}

export interface ResponseBodyOptions {
  readonly client: RequestClient;
  readonly format: BodyFormat;
  readonly clock: Clock;
  /** What the connection waits for now. With `nobody` it is to be closed. */
  readonly waitsFor: (whom: "node" | "receiver" | "nobody") => void;
}

/** After so much, other sockets have their turn. */
const turnBytesMax = 1024 * 1024;
/** The chunk, and the strings from which it was encoded. */
const chunkCopies = 3;

const noBytes = Buffer.alloc(0);

/** Call `begin`, and then `takeWhole` or `stream`. */
export class ResponseBody implements ReplyReader {
  readonly #options: ResponseBodyOptions;
  /** How many of the bytes in the client's output buffer the format has seen. */
  #inspectedBytes = 0;
  /** Of the last chunk, until the runtime asks for the next one. */
  #sendingBytes = 0;
  #turnBytes = 0;
  #onProgress: (() => void) | null = null;
  /** Null unless it is being streamed. */
  #stream: { readonly abort: () => void; readonly done: () => void } | null = null;

  constructor(options: ResponseBodyOptions) {
    this.#options = options;
  }

  get heldBytes(): number {
    const { format } = this.#options;
    return format.heldBytes + format.output.capacityBytes + this.#sendingBytes;
  }

  /** Takes the client's replies from now on. Returns a promise unless the response can begin at once. */
  begin(): Promise<void> | undefined {
    const { client, format } = this.#options;
    format.encode(noBytes);
    client.readWith(this);
    return this.#whenReady();
  }

  /** Null if the body is longer than a chunk. */
  takeWhole(): Buffer | string | null {
    const { format } = this.#options;
    format.encode(noBytes);
    return format.isComplete ? format.output.takeWhole() : null;
  }

  /** `done` is called once, when the last chunk has been given to the runtime, or the stream has failed. */
  stream(done: () => void): ReadableStream<Uint8Array> {
    const source: Bun.UnderlyingSource<Uint8Array> = {
      start: (controller) => {
        this.#stream = { abort: () => controller.error(), done };
        // From here on, the beginning of the body fits the status, whatever becomes of the client.
        this.#send(controller);
      },
      pull: (controller) => this.#pull(controller),
      cancel: () => this.cancel(),
    };
    return new ReadableStream(source, { highWaterMark: 0 });
  }

  /** Nothing more is sent. */
  cancel(): void {
    const stream = this.#stream;
    this.#stream = null;
    this.wake();
    // The client may be writing to this body right now.
    if (stream !== null) this.#options.clock.endOfTurn(stream.done);
  }

  /** The format may have more to send. */
  wake(): void {
    this.#onProgress?.();
    this.#onProgress = null;
  }

  take(chunk: Buffer): number {
    const { client, format } = this.#options;
    client.peek(this.#inspectedBytes, this.#inspect);
    if (client.isWithinReply) format.beginEarly?.();
    const takenBytes = format.encode(chunk);
    this.#inspectedBytes -= takenBytes;
    this.wake();
    return takenBytes;
  }

  ended(error: string): void {
    if (this.#options.format.end(error)) return this.wake();
    if (this.#stream === null) return;
    this.#stream.abort();
    // The runtime closes the connection only after it has sent what it holds.
    this.#options.waitsFor("nobody");
    this.cancel();
  }

  readonly #inspect = (chunk: Buffer): void => {
    this.#options.format.inspect(chunk);
    this.#inspectedBytes += chunk.length;
  };

  async #pull(controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> {
    const { client, clock, format, waitsFor } = this.#options;
    this.#sendingBytes = 0;
    if (this.#turnBytes >= turnBytesMax) {
      this.#turnBytes = 0;
      await new Promise<void>((resolve) => clock.endOfTurn(resolve));
    }
    while (this.#stream !== null) {
      client.drained();
      format.encode(noBytes);
      if (this.#stream === null) return;
      if (format.output.length > 0 || format.isComplete) return this.#send(controller);
      waitsFor("node");
      await this.#progress();
    }
  }

  #send(controller: ReadableStreamDefaultController<Uint8Array>): void {
    const { format, waitsFor } = this.#options;
    this.#sendingBytes = format.output.capacityBytes;
    this.#turnBytes += format.output.length;
    recordGarbage(chunkCopies * format.output.length);
    waitsFor("receiver");
    if (format.output.length > 0) controller.enqueue(format.output.take());
    if (!format.isComplete) return;
    controller.close();
    this.cancel();
  }

  #whenReady(): Promise<void> | undefined {
    const { client, format } = this.#options;
    if (!format.canBegin(client.holdsTooMuch(format.output.length)))
      return this.#progress().then(() => this.#whenReady());
    client.holdInput(0);
    return undefined;
  }

  #progress(): Promise<void> {
    return new Promise((resolve) => (this.#onProgress = resolve));
  }
}
