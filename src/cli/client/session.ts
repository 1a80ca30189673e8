// The connection of `vlot cli`, with what its commands have set up on it. After a redirection, a new connection is set up in the same way.
//
// A command is sent again only if a node has refused it with another node's address, never after a lost connection. The commands of an
// open transaction have only been queued, so they are queued again at the other node. Watched keys cannot be taken along: while there
// are any, a redirection is a reply like any other error.

import { redirectionOf } from "../../calls/refusals.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { type RemoteAnswer, RespClient } from "../../calls/resp-client.ts";
import { systemClock } from "../../platform/system-clock.ts";
import type { ReplyLimits, ReplyValue } from "../../resp/reply-parser.ts";
import type { NodeTarget } from "../connection-flags.ts";
import { commandNetwork } from "../encryption.ts";

type Args = readonly string[];

export interface SessionEvents {
  /** A RESP3 push has arrived before a command's reply. */
  readonly pushed: (value: ReplyValue) => void;
  readonly redirected: (address: Address) => void;
}

const connectTimeoutMs = 5000;
const redirectionsMax = 16;
const replyLimits: ReplyLimits = { maxDepth: 1024, maxReplyBytes: 2 ** 31 - 1 };

/** Commands whose effect lasts as long as the connection. Of those with the same match, the last one counts. */
const setupCommand =
  /^(auth|hello(?= )|select|readonly|readwrite|client (setname|tracking|no-touch|no-evict))(?= |$)/;

/** Runs one command at a time. */
export class Session {
  #address: Address;
  readonly #login: NodeTarget["login"];
  readonly #events: SessionEvents;
  #link: Link | null = null;
  readonly #setup = new Map<string, Args>();
  /** MULTI and the commands since; null outside a transaction. */
  #transaction: Args[] | null = null;
  #isWatching = false;

  constructor({ address, login }: NodeTarget, database: number, events: SessionEvents) {
    this.#address = address;
    this.#login = login;
    this.#events = events;
    if (database !== 0) this.#setup.set("select", ["SELECT", String(database)]);
  }

  get address(): Address {
    return this.#address;
  }

  get database(): number {
    return Number(this.#setup.get("select")?.[1] ?? 0);
  }

  /** Whether the next commands depend on a MULTI or WATCH of this connection. */
  get isInTransaction(): boolean {
    return this.#transaction !== null || this.#isWatching;
  }

  /** Like redis-cli's. */
  get prompt(): string {
    const database = this.database === 0 ? "" : `[${this.database}]`;
    return `${formatAddress(this.#address)}${database}${this.#transaction === null ? "" : "(TX)"}> `;
  }

  /** The first reply to the command. `unreachable` means that the command was not sent. Without a reply, the session is as after `disconnect`. */
  async run(args: Args): Promise<RemoteAnswer> {
    if (this.#link?.isClosed === true && !this.#isWatching) this.#link = null;
    for (let count = 0; ; count++) {
      const answer = await this.#send(args);
      const isFollowed = count < redirectionsMax && !this.#isWatching;
      const address = isFollowed ? this.#redirectionIn(answer) : null;
      if (address === null) {
        if (answer.kind === "reply") this.#record(args, answer.value);
        else this.disconnect();
        return answer;
      }
      this.#link?.close();
      this.#link = null;
      this.#address = address;
      this.#events.redirected(address);
    }
  }

  /** A further reply to the last command, such as a message after SUBSCRIBE. */
  async next(): Promise<RemoteAnswer> {
    const answer = await (this.#link?.next() ?? closed);
    if (answer.kind !== "reply") this.disconnect();
    return answer;
  }

  /** Ends what is waiting, and any transaction. The next command connects again. */
  disconnect(): void {
    this.#link?.close();
    this.#link = null;
    this.#transaction = null;
    this.#isWatching = false;
  }

  async #send(args: Args): Promise<RemoteAnswer> {
    if (this.#link?.isClosed === true) return { ...closed, kind: "unreachable" };
    if (this.#link !== null) return this.#ask(this.#link, args);
    const link = (this.#link = new Link(this.#address));
    const login = this.#login === null ? [] : [["AUTH", this.#login.user, this.#login.password]];
    const [multi, ...queued] = this.#transaction ?? [];
    const setup = [...this.#setup.values()].sort((a, b) => Number(isLogin(b)) - Number(isLogin(a)));
    const required = [...login, ...setup, ...(multi === undefined ? [] : [multi])];
    // A queued command that is refused makes EXEC fail, as it did on the first connection.
    for (const step of [...required, ...queued]) {
      const answer = await this.#ask(link, step);
      if (answer.kind !== "reply") return { ...answer, kind: "unreachable" };
      if (answer.value.kind === "error" && required.includes(step))
        return { ...closed, kind: "unreachable", reason: `${step[0]} failed: ${answer.value.text}` };
    }
    return this.#ask(link, args);
  }

  async #ask(link: Link, args: Args): Promise<RemoteAnswer> {
    link.send(args);
    for (;;) {
      const answer = await link.next();
      if (answer.kind !== "reply" || answer.value.kind !== "push" || /subscribe$/i.test(args[0]!))
        return answer;
      this.#events.pushed(answer.value);
    }
  }

  #redirectionIn(answer: RemoteAnswer): Address | null {
    const isError = answer.kind === "reply" && answer.value.kind === "error";
    return isError ? redirectionOf(answer.value.text, this.#address) : null;
  }

  #record(args: Args, reply: ReplyValue): void {
    const name = args[0]!.toLowerCase();
    const transaction = this.#transaction;
    const isDone = reply.kind !== "error";
    if (name === "reset" && isDone) this.#setup.clear();
    if ((name === "reset" && isDone) || (transaction !== null && endsTransaction(name, reply))) {
      this.#transaction = null;
      this.#isWatching = false;
      const results = reply.kind === "array" ? reply.items : [];
      for (const [at, result] of results.entries()) this.#record(transaction![at + 1]!, result);
    } else if (transaction !== null) {
      // Redis refuses these two without queuing them, and the transaction continues.
      if (name !== "multi" && name !== "watch") transaction.push(args);
    } else if (isDone) {
      if (name === "multi") this.#transaction = [args];
      if (name === "watch" || name === "unwatch") this.#isWatching = name === "watch";
      const kind = setupCommand.exec(args.slice(0, 2).join(" ").toLowerCase())?.[0];
      if (kind === undefined) return;
      // They are repeated in the order in which they were last given.
      this.#setup.delete(kind);
      this.#setup.set(kind, args);
    }
  }
}

function isLogin([name = ""]: Args): boolean {
  return /^(auth|hello)$/i.test(name);
}

/** EXEC ends a transaction with any reply. */
function endsTransaction(name: string, reply: ReplyValue): boolean {
  return name === "exec" || (name === "discard" && reply.kind !== "error");
}

const closed = { kind: "lost", cause: "close", reason: "connection closed" } as const;

/** One connection, and all that arrives on it, in order. */
class Link {
  readonly #client: RespClient;
  readonly #arrived: RemoteAnswer[] = [];
  #wake: () => void = () => undefined;

  constructor(address: Address) {
    this.#client = new RespClient({
      ...{ ...address, network: commandNetwork, clock: systemClock, credentials: null },
      ...{ connectTimeoutMs, replyLimits, unrequested: this.#arrive },
    });
  }

  get isClosed(): boolean {
    return this.#client.isClosed;
  }

  send(args: Args): void {
    this.#client.send(args, Infinity, this.#arrive);
  }

  async next(): Promise<RemoteAnswer> {
    if (this.#arrived.length === 0 && !this.isClosed)
      await new Promise<void>((resolve) => (this.#wake = resolve));
    return this.#arrived.shift() ?? closed;
  }

  close(): void {
    this.#client.close();
  }

  readonly #arrive = (answer: RemoteAnswer): void => {
    this.#arrived.push(answer);
    this.#wake();
  };
}
