// One HTTP request as a client of this node. It is new for each request, so no state is left for the next one, and it speaks RESP, so the
// router, the permissions, the limits and the statistics are those of any connection.

import { defaultUserName } from "../../engine/permissions/user.ts";
import type { Login } from "../../engine/ports/client-port.ts";
import { httpErrors } from "../../resp/http-errors.ts";
import { type ReplyLimits, ReplyParser, type ReplyValue } from "../../resp/reply-parser.ts";
import { encodeRequests } from "../../resp/request-encoder.ts";
import type { Client } from "../../server/client/client.ts";
import type { ClientSocket } from "../../server/client/peer-connection.ts";
import type { Server } from "../../server/server.ts";

export type ApiServer = Pick<Server, "access" | "admit" | "receive">;

/** Who takes the replies of a client. */
export interface ReplyReader {
  /** While it is true, replies stay in the client's output buffer. Call `RequestClient.drained` afterwards. */
  readonly isFull: boolean;
  reply(value: ReplyValue): void;
  /** No more replies come; `error` is the reply to the commands that have none. */
  ended(error: string): void;
}

interface Endpoint {
  readonly address: string;
  readonly port: number;
}

const replyMegabytesMax = 64;
const limits: ReplyLimits = { maxDepth: 1000, maxReplyBytes: replyMegabytesMax * 1024 * 1024 };

/** Call `connect` first, and `close` at the end. */
export class RequestClient implements ClientSocket {
  /** An HTTP client cannot follow a redirection to a RESP port. */
  readonly followerMode = "standalone";
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  readonly #server: ApiServer;
  readonly #parser = new ReplyParser(limits);
  #client: Client | null = null;
  #reader: ReplyReader | null = null;
  #replyBytesLeft = limits.maxReplyBytes;
  #isEnded = false;

  constructor(server: ApiServer, remote: Endpoint, local: Endpoint) {
    this.#server = server;
    this.remoteAddress = remote.address;
    this.remotePort = remote.port;
    this.localAddress = local.address;
    this.localPort = local.port;
  }

  /** The node has closed the client, or `close` was called. */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Anybody could have logged in as its user. */
  get hasNoPassword(): boolean {
    return this.#server.access.user(this.#client?.user ?? defaultUserName)?.needsNoPassword === true;
  }

  /** Returns the error reply if the node refuses the client. */
  connect(): string | null {
    const client = this.#server.admit(this);
    if (typeof client === "string") return client;
    this.#client = client;
    return null;
  }

  /** Returns the error reply if `token` is not valid. */
  async logIn(token: string): Promise<string | null> {
    const { user, password } = this.#loginOf(token);
    const [reply] = await this.ask([["AUTH", user, password]]);
    if (reply?.kind !== "error") return null;
    // AUTH has brought a follower's users up to date, which may change what the token means.
    return this.#isEnded || this.#loginOf(token).user === user ? reply.text : this.logIn(token);
  }

  /** One reply for each command, also if the client is closed meanwhile. */
  ask(commands: readonly (readonly string[])[]): Promise<readonly ReplyValue[]> {
    const { promise, resolve } = Promise.withResolvers<readonly ReplyValue[]>();
    const replies: ReplyValue[] = [];
    const reader: ReplyReader = {
      isFull: false,
      reply(value) {
        if (replies.push(value) === commands.length) resolve(replies);
      },
      ended(text) {
        while (replies.length < commands.length) reader.reply({ kind: "error", text });
      },
    };
    if (commands.length === 0) resolve(replies);
    else this.#send(commands, reader);
    return promise;
  }

  /** Sends a command whose replies do not end. */
  listen(args: readonly string[], reader: ReplyReader): void {
    this.#replyBytesLeft = Infinity;
    this.#send([args], reader);
  }

  /** The reader takes replies again. */
  drained(): void {
    this.#client?.connection.drained();
  }

  /** Commands that have not begun are dropped. */
  close(): void {
    this.#client?.connection.close();
  }

  write(bytes: Uint8Array): number {
    if (this.#isEnded) return -1;
    if (this.#reader?.isFull === true) return 0;
    const allowed = bytes.length > this.#replyBytesLeft ? bytes.subarray(0, this.#replyBytesLeft) : bytes;
    this.#replyBytesLeft -= allowed.length;
    this.#parser.push(allowed);
    for (let value = this.#parser.next(); value !== null; value = this.#parser.next())
      this.#reader?.reply(value);
    if (allowed !== bytes || this.#parser.error !== null)
      this.#end(httpErrors.repliesTooLarge(replyMegabytesMax));
    return bytes.length;
  }

  end(): void {
    this.#end(httpErrors.outcomeUnknown);
  }

  /** All input is there before the first command runs. */
  pause(): void {}

  resume(): void {}

  #send(commands: readonly (readonly string[])[], reader: ReplyReader): void {
    const client = this.#client;
    if (client === null || this.#isEnded) return reader.ended(httpErrors.notSent);
    this.#reader = reader;
    try {
      this.#server.receive(client, encodeRequests(commands));
      // What has been answered at once does not wait for the end of the turn.
      client.connection.checkOutputLimit();
      client.connection.flush();
    } catch (error) {
      // A bug may have left the node's state half changed. The runtime would answer with status 500 and continue.
      queueMicrotask(() => {
        throw error;
      });
    }
  }

  #end(error: string): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#reader?.ended(error);
  }

  /**
   * A token is `user:password`, or the default user's password, which may have a colon too. ACL LOG shows the user of a failed login, so
   * a part of what may be that password counts as a name only if such a user exists.
   */
  #loginOf(token: string): Pick<Login, "user" | "password"> {
    const { access } = this.#server;
    const asDefault = { user: defaultUserName, password: token };
    const at = token.indexOf(":");
    if (at === -1) return asDefault;
    const user = token.slice(0, at);
    const isDefault =
      access.passwordRequired &&
      (access.user(user) === undefined || access.user(defaultUserName)?.takesPassword(token) === true);
    return isDefault ? asDefault : { user, password: token.slice(at + 1) };
  }
}
