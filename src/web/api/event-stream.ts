// Subscriptions and MONITOR as server-sent events. Each reply is one line, with its elements separated by commas:
//
//   data: subscribe,news,1
//   data: message,news,hello
//   data: error,news,ERR …        in place of a message that cannot be sent, and before the node ends the stream
//
// Clients take each line for a message, and parse its text as JSON if they can. So a text with a line break is sent as a JSON string.

import type { Clock, Timer } from "../../base/clock.ts";
import { httpErrors } from "../../resp/http-errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { exactTextOf } from "./reply-json.ts";
import type { ReplyReader, RequestClient } from "./request-client.ts";

/** Beyond this, unsent messages stay in the client's output buffer, where client-output-buffer-limit applies. */
const queuedBytesMax = 256 * 1024;
/** Between comment lines, which keep proxies from closing a quiet stream and show whether the receiver has gone. */
const commentIntervalMs = 15_000;

/** Whether an event can carry this channel name or pattern, a byte string. */
export function isEventName(name: string): boolean {
  return !/[,\r\n]/.test(name) && exactTextOf(name) !== null;
}

/** Owns its client, and closes it when the stream ends. */
export class EventStream implements ReplyReader {
  readonly #client: RequestClient;
  readonly #clock: Clock;
  readonly #started = Promise.withResolvers<ReadableStream<Uint8Array> | string>();
  /** Null before the first reply. */
  #controller: ReadableStreamDefaultController<Uint8Array> | null = null;
  #timer: Timer | null = null;
  #isEnded = false;

  private constructor(client: RequestClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** Runs the command, and returns its events or its error reply. */
  static open(
    client: RequestClient,
    args: readonly string[],
    clock: Clock,
  ): Promise<ReadableStream<Uint8Array> | string> {
    const stream = new EventStream(client, clock);
    client.listen(args, stream);
    return stream.#started.promise;
  }

  get isFull(): boolean {
    return (this.#controller?.desiredSize ?? 1) <= 0;
  }

  reply(value: ReplyValue): void {
    if (this.#isEnded) return;
    if (this.#controller === null && value.kind === "error") return this.ended(value.text);
    if (this.#controller === null) this.#start();
    this.#send(`data: ${lineOf(value)}\n\n`);
  }

  ended(error: string): void {
    if (this.#isEnded) return;
    this.#started.resolve(error);
    this.#send(`data: error,,${httpErrors.streamEnded}\n\n`);
    this.#controller?.close();
    this.#stop();
  }

  #start(): void {
    const body = new ReadableStream<Uint8Array>(
      {
        start: (controller) => void (this.#controller = controller),
        pull: () => this.#clock.endOfTurn(() => this.#client.drained()),
        cancel: () => this.#stop(),
      },
      new ByteLengthQueuingStrategy({ highWaterMark: queuedBytesMax }),
    );
    this.#started.resolve(body);
    this.#commentLater();
  }

  #commentLater(): void {
    this.#timer = this.#clock.after(commentIntervalMs, () => {
      if (!this.isFull) this.#send(":\n\n");
      this.#commentLater();
    });
  }

  #send(text: string): void {
    this.#controller?.enqueue(Buffer.from(text, "utf8"));
  }

  #stop(): void {
    this.#isEnded = true;
    this.#timer?.cancel();
    // The client may be writing to this stream right now.
    this.#clock.endOfTurn(() => this.#client.close());
  }
}

function lineOf(value: ReplyValue): string {
  // MONITOR's lines are ASCII.
  if (value.kind !== "array") return elementOf(value);
  const names = value.items.map(elementOf);
  const text = exactTextOf(names.pop() ?? "");
  if (!names.every(isEventName)) return `error,,${httpErrors.channelName}`;
  const texts = names.map(exactTextOf);
  if (text === null) return `error,${texts.at(-1)},${httpErrors.messageText}`;
  return `${texts.join(",")},${/[\r\n]/.test(text) ? JSON.stringify(text) : text}`;
}

function elementOf(value: ReplyValue): string {
  if (value.kind === "integer") return String(value.value);
  return "text" in value ? value.text : "";
}
