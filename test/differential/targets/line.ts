// One connection to a server, and all that comes over it as a byte string.

import { encodeRequest } from "../../../src/resp/request-encoder.ts";
import { noteProgress } from "../../support/watchdog.ts";

/** Where to reach it. */
export type Server = { readonly path: string } | { readonly port: number };

/** `(closed)` stands where the server has ended the connection. */
export class Line {
  #socket: Bun.Socket | null = null;
  #unsent: Buffer = Buffer.alloc(0);
  #received = "";
  #closed = false;
  #changed = Promise.withResolvers<void>();

  static async open(server: Server): Promise<Line> {
    const line = new Line();
    const socket = {
      data: (_socket: unknown, chunk: Buffer) => line.#take(chunk.toString("latin1")),
      drain: () => line.#flush(),
      close: () => line.#end(),
      error: () => line.#end(),
    };
    line.#socket =
      "path" in server
        ? await Bun.connect({ unix: server.path, socket })
        : await Bun.connect({ hostname: "127.0.0.1", port: server.port, socket });
    return line;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** What has come since the last `take`. */
  get received(): string {
    return this.#received;
  }

  send(bytes: Uint8Array): void {
    this.#unsent = Buffer.concat([this.#unsent, bytes]);
    this.#flush();
  }

  /** Waits until what has come is enough, or the connection has ended. */
  async until(isEnough: (received: string) => boolean): Promise<void> {
    while (!this.#closed && !isEnough(this.#received)) await this.#changed.promise;
  }

  /** Waits for the answer to a PING with `text`, and takes it out. */
  async mark(text: string): Promise<void> {
    if (this.#closed) return;
    this.send(encodeRequest(["PING", text]));
    const bulk = `$${text.length}\r\n${text}\r\n`;
    await this.until((received) => received.includes(bulk));
    if (this.#closed) return;
    // Something may have come behind it already.
    this.#received = this.#received.replace(`${pongHead}${bulk}`, "").replace(bulk, "");
  }

  take(): string {
    const received = this.#received;
    this.#received = "";
    return received;
  }

  close(): void {
    this.#socket?.end();
  }

  #flush(): void {
    const taken = this.#socket?.write(this.#unsent) ?? 0;
    this.#unsent = this.#unsent.subarray(Math.max(0, taken));
  }

  #take(text: string): void {
    noteProgress();
    this.#received += text;
    this.#wake();
  }

  #end(): void {
    if (!this.#closed) this.#received += "(closed)";
    this.#closed = true;
    this.#wake();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}

/** What stands before it when the client listens to channels in RESP2. */
const pongHead = "*2\r\n$4\r\npong\r\n";
