// A client's connection in a virtual world: it sends commands and gets the replies in their order, or learns that the
// connection was lost with some of them open.

import type { Connection } from "../../../src/peer/connection.ts";
import { errors } from "../../../src/resp/errors.ts";
import { ReplyParser, type ReplyValue } from "../../../src/resp/reply-parser.ts";
import { encodeRequest } from "../../../src/resp/request-encoder.ts";
import { plainStation, type VirtualNetwork } from "./virtual-network.ts";
import { virtualPort } from "./virtual-process.ts";

/** The reply, or null when the connection was lost before it came. */
export type Answer = (reply: ReplyValue | null) => void;

const connectTimeoutMs = 1000;

export class VirtualClient {
  /** The machine it is connected to. */
  readonly host: string;
  readonly target: string;
  /** What came unasked in RESP3. */
  readonly pushes: ReplyValue[] = [];
  readonly #parser = new ReplyParser();
  #connection: Connection | null = null;
  #unsent: Buffer = Buffer.alloc(0);
  /** Free space right behind the unsent bytes. */
  #spare: Buffer = Buffer.alloc(0);
  #waiting: Answer[] = [];
  #isOver = false;
  /** Something may have arrived. */
  wasConnected = false;
  /** It was the client that ended the connection. */
  hasLeft = false;
  /** If set, it gets all replies and push messages, and null when the connection ends. */
  listener: Answer | null = null;
  /** If set, it is called when bytes arrive after `close`. */
  onLateBytes: (() => void) | null = null;
  /** It has never stopped reading, and no bytes have arrived after `close`. */
  hasReadAll = true;
  /** How many bytes of requests it has been given. */
  requestBytes = 0;

  constructor(network: VirtualNetwork, host: string, target: string) {
    this.host = host;
    this.target = target;
    network.of(plainStation(host, true)).connect(target, virtualPort, connectTimeoutMs, {
      resolved: () => undefined,
      connected: (connection) => {
        this.#connection = connection;
        this.wasConnected = true;
        if (this.#isOver) connection.close();
        else this.#send();
      },
      failed: () => this.#end(),
      drain: () => this.#send(),
      closed: () => this.#end(),
      data: (chunk) => this.#received(chunk),
    });
  }

  /** Nothing can be sent any more. */
  get isOver(): boolean {
    return this.#isOver;
  }

  get openCount(): number {
    return this.#waiting.length;
  }

  /** `answer` is null for a command that is answered by push messages only. */
  send(args: readonly string[], answer: Answer | null): void {
    if (this.#isOver) {
      answer?.(null);
      return;
    }
    if (answer !== null) this.#waiting.push(answer);
    this.sendBytes(encodeRequest(args));
  }

  sendBytes(bytes: Uint8Array): void {
    this.requestBytes += bytes.length;
    this.#append(bytes);
    this.#send();
  }

  /** Awaits a message that no command asks for. */
  expect(answer: Answer): void {
    this.#waiting.push(answer);
  }

  /** Sends no more, but still reads. False, without any effect, while it has unsent bytes. */
  endInput(): boolean {
    if (this.#connection === null || this.#unsent.length > 0) return false;
    this.#connection.close();
    return true;
  }

  /** Leaves what arrives in the network, until the returned function is called. */
  stopReading(): () => void {
    const connection = this.#connection;
    connection?.setReading(false);
    this.hasReadAll = false;
    return () => connection?.setReading(true);
  }

  close(): void {
    this.hasLeft = !this.#isOver;
    this.#connection?.close();
    this.#end();
  }

  /** Grows by doubling: to copy all unsent bytes for each command of a long pipeline takes seconds. */
  #append(request: Uint8Array): void {
    const length = this.#unsent.length + request.length;
    if (request.length > this.#spare.length) {
      const grown = Buffer.alloc(length + this.#unsent.length);
      grown.set(this.#unsent);
      this.#spare = grown.subarray(this.#unsent.length);
    }
    this.#spare.set(request);
    this.#unsent = Buffer.from(this.#spare.buffer, this.#spare.byteOffset - this.#unsent.length, length);
    this.#spare = this.#spare.subarray(request.length);
  }

  #send(): void {
    const taken = this.#unsent.length > 0 ? (this.#connection?.write(this.#unsent) ?? 0) : 0;
    if (taken > 0) this.#unsent = this.#unsent.subarray(taken);
  }

  #received(chunk: Uint8Array): void {
    this.hasReadAll &&= !this.#isOver;
    if (this.#isOver) return this.onLateBytes?.();
    this.#parser.push(new Uint8Array(chunk));
    for (let reply = this.#parser.next(); reply !== null && !this.#isOver; reply = this.#parser.next()) {
      // This error is no reply to a command, and the server closes the connection after it.
      if (reply.kind === "error" && reply.text === errors.maxClients) continue;
      if (this.listener !== null) {
        this.listener(reply);
        continue;
      }
      if (reply.kind === "push") {
        this.pushes.push(reply);
        continue;
      }
      const answer = this.#waiting.shift();
      if (answer === undefined) throw new Error(`a reply that nobody asked for: ${JSON.stringify(reply)}`);
      answer(reply);
    }
    if (this.#parser.error !== null) throw new Error(`a malformed reply: ${this.#parser.error}`);
  }

  #end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const answer of waiting) answer(null);
    this.listener?.(null);
  }
}

/** A reply as text, errors with their dash, nil as "(nil)". */
export function textOf(reply: ReplyValue): string {
  switch (reply.kind) {
    case "simple":
    case "bulk":
    case "verbatim":
      return reply.text;
    case "error":
      return `-${reply.text}`;
    case "nil":
      return "(nil)";
    case "integer":
    case "double":
    case "boolean":
      return String(reply.value);
    case "bigNumber":
      return reply.digits;
    case "map":
      return `{${reply.entries.map((entry) => entry.map(textOf).join(": ")).join(", ")}}`;
    default:
      return `[${reply.items.map(textOf).join(", ")}]`;
  }
}
