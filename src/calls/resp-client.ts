// The RESP client: one connection to a node or to another server, with pipelining, login and a timeout. Nodes, subcommands and the console
// all use it. It runs on the `Network` and `Clock` interfaces, and so in the simulator too.

import type { Clock, Timer } from "../base/clock.ts";
import type { Connection, Dial, Network } from "../peer/connection.ts";
import type { Credentials } from "../peer/hello.ts";
import { type ReplyLimits, ReplyParser, type ReplyValue } from "../resp/reply-parser.ts";
import { encodeRequests } from "../resp/request-encoder.ts";

export interface RespClientOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly host: string;
  readonly port: number;
  /** Sent first, as AUTH, unless the connection has proven the cluster's token. If the server refuses them, its error is the answer to all commands. */
  readonly credentials: Credentials | null;
  /** Sent next, with HELLO, which needs no permission. A refusal is handled as that of AUTH. */
  readonly clientName?: string;
  /** Default: the timeout of the first command. */
  readonly connectTimeoutMs?: number;
  /**
   * What restarts the timeout, besides the next command: that the connection is established, or that some bytes were sent or received.
   * The default is `transfer`, so that a slow link only makes a call slow.
   */
  readonly timeoutRestartsOn?: readonly Progress[];
  readonly replyLimits?: ReplyLimits;
  /** Gets what arrives while no command waits for a reply: messages, and the end of the connection. Default: they are dropped. */
  readonly unrequested?: Done;
}

type Progress = "connect" | "transfer";

export interface NoReply {
  /** `unreachable`: there was no connection, so nothing was executed. `lost`: the command may have been executed. */
  readonly kind: "unreachable" | "lost";
  readonly cause: "connect" | "timeout" | "disconnect" | "protocol" | "close";
  /** For messages. */
  readonly reason: string;
}

export type RemoteAnswer = { readonly kind: "reply"; readonly value: ReplyValue } | NoReply;

/** The IP addresses at the two ends of a connection. */
export interface Route {
  readonly localHost: string;
  readonly remoteHost: string;
}

type Args = readonly string[];
type Done = (answer: RemoteAnswer) => void;

const defaultProgress: readonly Progress[] = ["transfer"];
/** Commands are encoded in batches of about this size as the socket takes them, so that a long pipeline is not in memory twice. */
const batchBytes = 64 * 1024;

/** Connects when the first command is sent. Any failure closes it for good. */
export class RespClient {
  readonly #options: RespClientOptions;
  readonly #parser: ReplyParser;
  readonly #unencoded: Args[] = [];
  #unsent: Uint8Array = new Uint8Array(0);
  /** One for each command that has no reply yet, oldest first. */
  readonly #pending: Done[] = [];
  #dial: Dial | null = null;
  #connection: Connection | null = null;
  #timer: Timer | null = null;
  #timeoutMs = 0;
  /** The answer to all commands once the client is closed. */
  #finalAnswer: RemoteAnswer | null = null;

  constructor(options: RespClientOptions) {
    const { credentials, clientName } = options;
    this.#options = options;
    this.#parser = new ReplyParser(options.replyLimits);
    if (credentials !== null) this.#queueSetup(["AUTH", credentials.user, credentials.password]);
    if (clientName !== undefined) this.#queueSetup(["HELLO", "2", "SETNAME", clientName]);
  }

  get isClosed(): boolean {
    return this.#finalAnswer !== null;
  }

  /** Null unless the connection is open. */
  get route(): Route | null {
    const localHost = this.isClosed ? undefined : this.#connection?.localAddress;
    return localHost === undefined ? null : { localHost, remoteHost: this.#connection!.remoteAddress };
  }

  /** Whether the socket has taken all commands completely. */
  get hasSentAll(): boolean {
    return this.#unsent.length === 0 && this.#unencoded.length === 0;
  }

  /**
   * Sends a command behind the earlier ones. `done` is called exactly once, and before this returns only if the client is closed.
   * `timeoutMs` replaces the timeout of the earlier commands; Infinity for none.
   */
  send(args: Args, timeoutMs: number, done: Done): void {
    if (this.#finalAnswer !== null) return done(this.#finalAnswer);
    this.#unencoded.push(args);
    this.#pending.push(done);
    this.#timeoutMs = timeoutMs;
    this.#dial ??= this.#connect();
    this.#flush();
    // Started after the dial's own timer, whose failure has the more exact reason.
    this.#restartTimer();
  }

  /** Commands without a reply fail. */
  close(): void {
    this.#fail("close", "closed");
  }

  #queueSetup(args: Args): void {
    this.#unencoded.push(args);
    this.#pending.push((answer) => {
      if (answer.kind === "reply" && answer.value.kind === "error") this.#end(answer);
    });
  }

  #connect(): Dial {
    const { network, host, port, connectTimeoutMs = this.#timeoutMs } = this.#options;
    return network.connect(host, port, connectTimeoutMs, {
      resolved: () => undefined,
      connected: (connection) => {
        this.#connection = connection;
        if (connection.isLoggedIn === true && this.#options.credentials !== null) {
          this.#unencoded.shift();
          this.#pending.shift();
        }
        this.#progressed("connect");
        this.#flush();
      },
      failed: (reason) => this.#fail("connect", reason),
      drain: () => {
        if (this.#flush()) this.#progressed("transfer");
      },
      data: (chunk) => this.#receive(chunk),
      closed: () => this.#fail("disconnect", "connection closed"),
    });
  }

  /** Writes until the socket is full. Returns whether it has taken any bytes. */
  #flush(): boolean {
    let hasWritten = false;
    while (this.#connection !== null && !this.isClosed && !this.hasSentAll) {
      if (this.#unsent.length === 0) this.#unsent = this.#encodeBatch();
      const written = this.#connection.write(this.#unsent);
      if (written <= 0) break;
      hasWritten = true;
      this.#unsent = this.#unsent.subarray(written);
      if (this.#unsent.length > 0) break;
    }
    return hasWritten;
  }

  #encodeBatch(): Uint8Array {
    let count = 0;
    for (let bytes = 0; bytes < batchBytes && count < this.#unencoded.length; count++)
      for (const arg of this.#unencoded[count]!) bytes += arg.length;
    return encodeRequests(this.#unencoded.splice(0, count));
  }

  #receive(chunk: Uint8Array): void {
    if (this.isClosed) return;
    this.#parser.push(new Uint8Array(chunk));
    // A callback may send another command. Nothing in this chunk can be the reply to that one.
    let expectedCount = this.#pending.length;
    for (let value = this.#parser.next(); value !== null; value = this.#parser.next())
      if (expectedCount-- > 0) this.#pending.shift()?.({ kind: "reply", value });
      else this.#options.unrequested?.({ kind: "reply", value });
    if (this.#parser.error !== null) this.#fail("protocol", this.#parser.error);
    else if (this.#pending.length === 0) this.#timer?.cancel();
    else this.#progressed("transfer");
  }

  #progressed(progress: Progress): void {
    if ((this.#options.timeoutRestartsOn ?? defaultProgress).includes(progress)) this.#restartTimer();
  }

  #restartTimer(): void {
    if (this.#pending.length === 0) return;
    this.#timer?.cancel();
    if (this.#timeoutMs === Infinity) return;
    this.#timer = this.#options.clock.after(this.#timeoutMs, () => this.#fail("timeout", "timed out"));
  }

  #fail(cause: NoReply["cause"], reason: string): void {
    this.#end({ kind: this.#connection === null ? "unreachable" : "lost", cause, reason });
  }

  #end(answer: RemoteAnswer): void {
    if (this.isClosed) return;
    this.#finalAnswer = answer;
    this.#timer?.cancel();
    this.#dial?.cancel();
    this.#connection?.close();
    if (this.#pending.length === 0) this.#options.unrequested?.(answer);
    for (const done of this.#pending.splice(0)) done(answer);
  }
}
