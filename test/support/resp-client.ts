// A client of the integration tests: one connection, pipelining, and a watchdog on every wait.

import { encodeRequest, encodeRequests } from "../../src/resp/request-encoder.ts";
import { defaultReplyLimits, ReplyParser, type ReplyValue } from "../../src/resp/reply-parser.ts";
import { plain } from "../server/test-client.ts";
import { ClientSocket, type SocketOptions } from "./client-socket.ts";
import { noteProgress, stallLimitMs, Watchdog } from "./watchdog.ts";

/** The connection ended, or could not be made: what was under way has no reply. */
export class ConnectionLost extends Error {
  override readonly name = "ConnectionLost";
}

/** No reply in time; the connection is closed, because a late reply would be taken for that of the next command. */
export class NoReply extends Error {
  override readonly name = "NoReply";
}

/** Whether a call failed for want of an answer: then nobody knows what became of it. */
export function isUnanswered(error: unknown): error is ConnectionLost | NoReply {
  return error instanceof ConnectionLost || error instanceof NoReply;
}

/** The port that the text of an error names if it is a redirection, and otherwise 0. */
export function redirectionPort(text: string): number {
  return Number(/^MOVED \d+ .*:(\d+)$/.exec(text)?.[1] ?? 0);
}

interface Waiter {
  readonly resolve: (reply: ReplyValue) => void;
  readonly reject: (error: Error) => void;
}

export interface RespClientOptions extends SocketOptions {
  /** How long the server may be silent while a call waits. Only for a client that expects no reply from some servers. */
  readonly timeoutMs?: number;
  /** Sent with AUTH first. */
  readonly password?: string;
  /** Whose password that is; `default` without one. */
  readonly user?: string;
}

export class RespClient {
  readonly port: number;
  readonly #timeoutMs: number;
  // The largest value, and what stands around it.
  readonly #parser = new ReplyParser({ ...defaultReplyLimits, maxReplyBytes: 513 * 1024 * 1024 });
  readonly #waiters: Waiter[] = [];
  /** How to fail each wait. One watchdog runs for all of them: there may be 100,000. */
  readonly #waits = new Set<() => NoReply>();
  #watchdog: Watchdog | null = null;
  readonly #socket = new ClientSocket();
  #end: Error | null = null;
  readonly #ended = Promise.withResolvers<void>();

  private constructor(port: number, timeoutMs: number) {
    this.port = port;
    this.#timeoutMs = timeoutMs;
  }

  static async connect(port: number, options: RespClientOptions = {}): Promise<RespClient> {
    const timeoutMs = options.timeoutMs ?? stallLimitMs();
    const client = new RespClient(port, timeoutMs);
    await client.#within(`connecting to ${port}`, client.#open(options));
    const { password, user } = options;
    if (password !== undefined) await client.call("AUTH", ...(user === undefined ? [] : [user]), password);
    return client;
  }

  /** Null if the server does not answer. */
  static async connectOrNull(port: number, options: RespClientOptions): Promise<RespClient | null> {
    try {
      return await RespClient.connect(port, options);
    } catch (error) {
      if (isUnanswered(error)) return null;
      throw error;
    }
  }

  get isClosed(): boolean {
    return this.#end !== null;
  }

  /** Resolves when the connection has ended. */
  get ended(): Promise<void> {
    return this.#within(`the end of the connection to ${this.port}`, this.#ended.promise);
  }

  call(...args: string[]): Promise<ReplyValue> {
    const reply = this.#expectReply();
    this.send(encodeRequest(args));
    return this.#within(args.join(" ").slice(0, 60), reply);
  }

  /** The reply as plain values; an error as its text with a dash before it. */
  async ask(...args: string[]): Promise<unknown> {
    return plain(await this.call(...args));
  }

  /** All commands in one write; their replies in order. */
  pipeline(commands: readonly (readonly string[])[]): Promise<ReplyValue[]> {
    const replies = Promise.all(commands.map(() => this.#expectReply()));
    this.send(encodeRequests(commands));
    return this.#within(`a pipeline of ${commands.length}`, replies);
  }

  async askAll(commands: readonly (readonly string[])[]): Promise<unknown[]> {
    return (await this.pipeline(commands)).map(plain);
  }

  /** The next reply, to something that was sent as bytes. */
  next(): Promise<ReplyValue> {
    return this.#within("a reply", this.#expectReply());
  }

  /** Sends bytes as they are. */
  send(bytes: Uint8Array): void {
    this.#socket.send(bytes);
  }

  close(): void {
    this.#finish(new ConnectionLost("closed by the test"));
    this.#socket.raw?.terminate();
  }

  /** As `close`, in the way in which the system closes the connections of a process that has ended. */
  hangUp(): void {
    this.#finish(new ConnectionLost("closed by the test"));
    this.#socket.raw?.end();
  }

  /** Sends no more, but still takes replies. */
  halfClose(): void {
    this.#socket.raw?.shutdown();
  }

  async #open(options: SocketOptions): Promise<void> {
    const lost = (): void => this.#finish(new ConnectionLost(`the connection to ${this.port} was lost`));
    try {
      await this.#socket.open(this.port, options, { data: (chunk) => this.#take(chunk), closed: lost });
    } catch (error) {
      throw new ConnectionLost(`nothing to connect to on ${this.port}`, { cause: error });
    }
    if (this.#end !== null) this.#socket.raw?.terminate();
  }

  #expectReply(): Promise<ReplyValue> {
    if (this.#end !== null) return Promise.reject(this.#end);
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  #take(chunk: Buffer): void {
    noteProgress();
    this.#watchdog?.reset();
    this.#parser.push(chunk);
    for (let reply = this.#parser.next(); reply !== null; reply = this.#parser.next()) {
      const waiter = this.#waiters.shift();
      if (waiter === undefined)
        return this.#finish(new Error(`a reply that nobody asked for: ${JSON.stringify(reply)}`));
      waiter.resolve(reply);
    }
    if (this.#parser.error !== null) this.#finish(new Error(this.#parser.error));
  }

  #finish(reason: Error): void {
    if (this.#end !== null) return;
    this.#end = reason;
    for (const waiter of this.#waiters.splice(0)) waiter.reject(reason);
    this.#ended.resolve();
  }

  async #within<T>(what: string, work: Promise<T>): Promise<T> {
    const late = Promise.withResolvers<never>();
    if (this.#waits.size === 0)
      this.#watchdog = new Watchdog(`a reply from port ${this.port}`, this.#timeoutMs, () => this.#giveUp());
    const fail = (): NoReply => {
      const error = new NoReply(`no reply to ${what} in ${this.#timeoutMs} ms (port ${this.port})`);
      late.reject(error);
      return error;
    };
    this.#waits.add(fail);
    try {
      return await Promise.race([work, late.promise]);
    } finally {
      this.#waits.delete(fail);
      if (this.#waits.size === 0) this.#watchdog?.stop();
    }
  }

  #giveUp(): void {
    const [oldest] = [...this.#waits].map((fail) => fail());
    if (oldest !== undefined) this.#finish(oldest);
    this.#socket.raw?.terminate();
  }
}
