// An HTTP request as a client of this node. It speaks RESP, so the router, the permissions, the limits and the statistics are those of any
// connection. It serves a further request only if it has no state but its login (idle-clients.ts).

import { bufferOf } from "../../base/byte-strings.ts";
import { defaultUserName, type User } from "../../engine/permissions/user.ts";
import type { Login } from "../../engine/ports/client-port.ts";
import { httpErrors } from "../../resp/http-errors.ts";
import { encodeRequest } from "../../resp/request-encoder.ts";
import { isLoopback } from "../../server/client/admission.ts";
import type { Client } from "../../server/client/client.ts";
import type { ClientSocket } from "../../server/client/peer-connection.ts";
import type { Server } from "../../server/server.ts";

export type ApiServer = Pick<Server, "access" | "admit" | "checkMemoryOf" | "clientCount" | "receive">;

/** The consumer of a client's replies. */
export interface ReplyReader {
  /** The memory that it takes, which counts as the client's. */
  readonly heldBytes: number;
  /** Returns how many bytes it has used. The rest stays in the client's output buffer until `RequestClient.drained`. */
  take(chunk: Buffer): number;
  /** No more replies come; `error` is the reply to the commands that have none. */
  ended(error: string): void;
}

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** A successful login, with the two users that decide what its token means. A changed user is another object. */
interface AcceptedToken {
  readonly token: string;
  readonly user: User | undefined;
  readonly defaultUser: User | undefined;
  /** Set if the token is also the login of nodes. */
  readonly clusterPassword: string | null;
}

/** So many bytes of replies may always wait for later ones: a streamed response would take more memory. */
const heldBytesMin = 16 * 1024;

/** Call `connect` first, and `close` at the end. */
export class RequestClient implements ClientSocket {
  /** An HTTP client cannot follow a redirection to a RESP port. */
  readonly followerMode = "standalone";
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  /** Called when the client has been closed. */
  onEnd: (() => void) | null = null;
  readonly #server: ApiServer;
  /** Null before `connect` and after the end, so that a response that is still being sent does not keep the client's buffers. */
  #client: Client | null = null;
  #reader: ReplyReader | null = null;
  #inputBytes = 0;
  /** Null before the login. */
  #accepted: AcceptedToken | null = null;

  constructor(server: ApiServer, remote: Endpoint, local: Endpoint) {
    this.#server = server;
    this.remoteAddress = remote.address;
    this.remotePort = remote.port;
    this.localAddress = local.address;
    this.localPort = local.port;
  }

  /** The node has closed the client, or `close` was called. */
  get isEnded(): boolean {
    return this.#client === null;
  }

  get heldBytes(): number {
    // The client counts the input that it has not parsed yet.
    const inputBytes = Math.max(0, this.#inputBytes - (this.#client?.connection.unparsedBytes ?? 0));
    return inputBytes + (this.#reader?.heldBytes ?? 0);
  }

  /** Whether its replies must be sent without waiting for later ones. The reader holds `takenBytes` of them. */
  holdsTooMuch(takenBytes: number): boolean {
    if (this.#client === null) return false;
    const { connection, outputBytes } = this.#client;
    return connection.isOutputFull || (!connection.mayHoldReplies && outputBytes + takenBytes > heldBytesMin);
  }

  /** The last reply arrives in parts, and its rest comes only as these are taken. */
  get isWithinReply(): boolean {
    return this.#client?.connection.isWithinReply === true;
  }

  /** Its user needs no password. */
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
    const { access } = this.#server;
    // Taken before AUTH runs, so that any change from now on shows.
    const clusterPassword = access.isClusterLogin(user, password) ? password : null;
    const accepted = {
      token,
      user: access.user(user),
      defaultUser: access.user(defaultUserName),
      clusterPassword,
    };
    this.send(encodeRequest(["AUTH", user, password]));
    const { error } = await readStatusLines(this, 1);
    if (error === null) this.#accepted = accepted;
    // AUTH has brought a follower's users up to date, which may change what the token means.
    return error === null || this.isEnded || this.#loginOf(token).user === user ? error : this.logIn(token);
  }

  /** Whether it has logged in with `token`. The time depends only on the length of `token`. */
  hasToken(token: string): boolean {
    if (this.#accepted === null) return false;
    const own = this.#accepted.token;
    let difference = token.length ^ own.length;
    for (let at = 0; at < token.length; at++)
      difference |= token.charCodeAt(at) ^ own.charCodeAt(at % own.length);
    return difference === 0;
  }

  /** Whether a new client would be admitted, and logged in as this one is. Like AUTH, it waits until the node has the newest users. */
  confirmLogin(): boolean | Promise<boolean> {
    let answer: ((isValid: boolean) => void) | undefined;
    const isWaiting = this.#client?.context.cluster.catchUp((hasCaughtUp) =>
      answer!(hasCaughtUp && this.#isReusable),
    );
    return isWaiting === true ? new Promise((resolve) => (answer = resolve)) : this.#isReusable;
  }

  /** Drops what belongs to the finished request. False if the client cannot serve another. */
  endRequest(): boolean {
    const client = this.#client;
    if (client === null || client.outputBytes > 0 || client.transaction.isOpen) return false;
    const { connection } = client;
    this.#reader = null;
    return connection.hasSentAll && !connection.isWaiting && this.#isReusable;
  }

  /** The request's body or its commands take so much memory from now on. The client may be evicted for it. */
  holdInput(bytes: number): void {
    this.#inputBytes = bytes;
    if (this.#client !== null) this.#server.checkMemoryOf(this.#client);
  }

  /** Runs encoded commands. Their replies wait for `readWith`. */
  send(commands: Buffer): void {
    this.#reader = null;
    try {
      if (this.#client !== null) this.#server.receive(this.#client, commands);
    } catch (error) {
      // A bug may have left the node's state half changed. The runtime would answer with status 500 and continue.
      queueMicrotask(() => {
        throw error;
      });
    }
  }

  /** `reader` gets the replies from now on. Those that are there already do not wait for the end of the turn. */
  readWith(reader: ReplyReader): void {
    if (this.#client === null) return reader.ended(httpErrors.outcomeUnknown);
    this.#reader = reader;
    const { connection } = this.#client;
    connection.checkOutputLimit();
    connection.flush();
  }

  /** Shows the replies that no reader has taken, after the first `skippedBytes`. Each chunk is only lent. */
  peek(skippedBytes: number, visit: (chunk: Buffer) => void): void {
    this.#client?.connection.peekOutput(skippedBytes, visit);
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
    return this.isEnded ? -1 : (this.#reader?.take(bufferOf(bytes)) ?? 0);
  }

  end(): void {
    if (this.isEnded) return;
    this.#client = null;
    this.#reader?.ended(httpErrors.outcomeUnknown);
    this.onEnd?.();
  }

  /** All input is there before the first command runs. */
  pause(): void {}

  resume(): void {}

  get #isReusable(): boolean {
    const client = this.#client;
    const accepted = this.#accepted;
    if (client === null || accepted === null || client.connection.isClosing) return false;
    const { access, clientCount } = this.#server;
    const { config } = client.context;
    // Idle clients must not take the last places.
    if (clientCount > config.get("maxclients") / 2) return false;
    if (!access.passwordRequired && config.get("protected-mode") && !isLoopback(this.remoteAddress))
      return false;
    const { clusterPassword } = accepted;
    if (
      clusterPassword !== null &&
      (config.get("cluster-password") !== clusterPassword || config.get("cluster-user") !== client.user)
    )
      return false;
    return (
      access.user(client.user) === accepted.user && access.user(defaultUserName) === accepted.defaultUser
    );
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

export interface StatusLines {
  /** The first error among them; if the client was closed before the last one, the reason. */
  readonly error: string | null;
  /** With its type byte. */
  readonly last: string;
}

/**
 * The client's next `count` replies, which are one line each and which no response shows: those of AUTH and MULTI, `QUEUED`, and the header
 * of EXEC's array. What follows them stays in its output buffer.
 */
export function readStatusLines(client: RequestClient, count: number): Promise<StatusLines> {
  return new Promise((resolve) => client.readWith(new LineReader(count, resolve)));
}

class LineReader implements ReplyReader {
  readonly heldBytes = 0;
  readonly #done: (lines: StatusLines) => void;
  #missingCount: number;
  #line = "";
  #error: string | null = null;

  constructor(count: number, done: (lines: StatusLines) => void) {
    this.#missingCount = count;
    this.#done = done;
  }

  take(chunk: Buffer): number {
    let from = 0;
    while (this.#missingCount > 0) {
      const end = chunk.indexOf(0x0a, from);
      this.#line += chunk.latin1Slice(from, end === -1 ? chunk.length : end);
      if (end === -1) return chunk.length;
      const line = this.#line.slice(0, -1);
      this.#line = "";
      from = end + 1;
      if (line.startsWith("-")) this.#error ??= line.slice(1);
      if (--this.#missingCount === 0) this.#done({ error: this.#error, last: line });
    }
    return from;
  }

  ended(error: string): void {
    this.#done({ error: this.#error ?? error, last: "" });
  }
}
