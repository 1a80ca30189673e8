// A connection of a subcommand to a node, for many commands; ask-node.ts has one for a single question.

import type { Timer } from "../base/clock.ts";
import type { Address } from "../config/option.ts";
import { systemClock } from "../platform/system-clock.ts";
import type { Connection } from "../peer/connection.ts";
import type { Credentials } from "../peer/hello.ts";
import { defaultReplyLimits, ReplyParser, type ReplyValue } from "../resp/reply-parser.ts";
import { encodeRequest } from "../resp/request-encoder.ts";
import { commandNetwork } from "./encryption.ts";

/** There is no reply, and there will be none: the connection did not come about, or has ended. */
export interface Lost {
  readonly kind: "lost";
  readonly reason: string;
}

type Answer = ReplyValue | Lost;

const connectTimeoutMs = 5000;
/** Enough for the DUMP of any value that can be restored. */
const maxReplyBytes = 513 * 1024 * 1024;

export class NodeConnection {
  readonly #waiting: ((answer: Answer) => void)[] = [];
  readonly #parser = new ReplyParser({ ...defaultReplyLimits, maxReplyBytes });
  #connection: Connection | null = null;
  #unsent: Uint8Array = new Uint8Array(0);
  #end: Lost | null = null;
  #silence: Timer | null = null;

  /** Connects and logs in at once; commands may be sent before that is done. */
  constructor({ host, port }: Address, login: Credentials | null, network = commandNetwork) {
    network.connect(host, port, connectTimeoutMs, {
      resolved: () => undefined,
      connected: (connection) => {
        this.#connection = connection;
        this.#flush();
      },
      failed: (reason) => this.#finish(reason),
      drain: () => this.#flush(),
      data: (chunk) => this.#take(chunk),
      closed: () => this.#finish("the node closed the connection"),
    });
    // Should it fail, so does what comes after it, and says why.
    if (login !== null) void this.ask(["AUTH", login.user, login.password], connectTimeoutMs);
  }

  /** Sends a command; replies come in order. Nothing at all from the node for `silenceMsMax` ends the connection. */
  ask(args: readonly string[], silenceMsMax: number): Promise<Answer> {
    if (this.#end !== null) return Promise.resolve(this.#end);
    this.#unsent = Buffer.concat([this.#unsent, encodeRequest(args)]);
    this.#flush();
    this.#silence?.cancel();
    this.#silence = systemClock.after(silenceMsMax, () => this.#finish("the node does not answer"));
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  close(): void {
    this.#finish("closed");
  }

  #take(chunk: Uint8Array): void {
    this.#parser.push(new Uint8Array(chunk));
    for (let reply = this.#parser.next(); reply !== null; reply = this.#parser.next())
      this.#waiting.shift()?.(reply);
    if (this.#parser.error !== null) this.#finish(this.#parser.error);
    if (this.#waiting.length === 0) this.#silence?.cancel();
  }

  #flush(): void {
    const taken = this.#connection?.write(this.#unsent) ?? 0;
    if (taken > 0) this.#unsent = this.#unsent.subarray(taken);
  }

  #finish(reason: string): void {
    if (this.#end !== null) return;
    this.#end = { kind: "lost", reason };
    this.#silence?.cancel();
    this.#connection?.close();
    for (const resolve of this.#waiting.splice(0)) resolve(this.#end);
  }
}
