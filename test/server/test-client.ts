// A client for tests of exact bytes and of messages that no command asks for: it keeps all that arrives, and does not pair replies with
// commands as RespClient does.

import { encodeRequest } from "../../src/resp/request-encoder.ts";
import { type ReplyValue, ReplyParser } from "../../src/resp/reply-parser.ts";
import { ClientSocket, type SocketOptions } from "../support/client-socket.ts";

export class TestClient {
  readonly #socket = new ClientSocket();
  readonly #received: Buffer[] = [];
  readonly #parser = new ReplyParser();
  #changed = Promise.withResolvers<void>();
  isClosed = false;

  static async connect(port: number, options: SocketOptions = {}): Promise<TestClient> {
    const client = new TestClient();
    await client.#socket.open(port, options, {
      data: (chunk) => {
        client.#received.push(chunk);
        client.#parser.push(chunk);
        client.#wake();
      },
      drain: () => client.#wake(),
      closed: () => {
        client.isClosed = true;
        client.#wake();
      },
    });
    return client;
  }

  /** Sends bytes as they are and returns how many the socket took. */
  write(text: string): number {
    return this.#socket.raw?.write(Buffer.from(text, "latin1")) ?? 0;
  }

  /** Resolves when the kernel has every byte, or the other side has hung up. */
  async writeAll(text: string): Promise<void> {
    this.#socket.send(Buffer.from(text, "latin1"));
    while (this.#socket.hasUnsent && !this.isClosed) await this.#changed.promise;
  }

  send(...args: string[]): void {
    this.#socket.send(encodeRequest(args));
  }

  /** Goes away without a word. */
  abort(): void {
    this.#socket.raw?.terminate();
  }

  pause(): void {
    this.#socket.raw?.pause();
  }

  resume(): void {
    this.#socket.raw?.resume();
  }

  /** Sends a command and waits for the next reply. */
  async ask(...args: string[]): Promise<ReplyValue> {
    this.send(...args);
    return this.reply();
  }

  /** The next reply; rejects when the connection ends before it. */
  async reply(): Promise<ReplyValue> {
    for (;;) {
      const reply = this.#parser.next();
      if (reply !== null) return reply;
      if (this.isClosed) throw new Error("the connection was closed");
      await this.#changed.promise;
    }
  }

  /** Sends raw bytes and waits until as many bytes as `expected` has have come back; gives them. */
  async exchange(sent: string, expected: string): Promise<string> {
    this.#received.length = 0;
    this.write(sent);
    while (this.receivedBytes < expected.length && !this.isClosed) await this.#changed.promise;
    // `reply` must not find them again.
    while (this.#parser.next() !== null);
    return this.received;
  }

  get received(): string {
    return Buffer.concat(this.#received).toString("latin1");
  }

  get receivedBytes(): number {
    return this.#received.reduce((sum, chunk) => sum + chunk.length, 0);
  }

  async untilClosed(): Promise<void> {
    while (!this.isClosed) await this.#changed.promise;
  }

  close(): void {
    this.#socket.raw?.end();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers<void>();
  }
}

/** A reply as plain values: texts, numbers, null, arrays; maps as objects; errors as `-text`. */
export function plain(reply: ReplyValue): unknown {
  switch (reply.kind) {
    case "simple":
    case "bulk":
    case "verbatim":
      return reply.text;
    case "error":
      return `-${reply.text}`;
    case "nil":
      return null;
    case "bigNumber":
      return reply.digits;
    case "array":
    case "set":
    case "push":
      return reply.items.map(plain);
    case "map":
      return Object.fromEntries(reply.entries.map(([key, value]) => [String(plain(key)), plain(value)]));
    default:
      return reply.value;
  }
}
