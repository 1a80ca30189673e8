// Runs local commands for the clients of a gateway. Each gets a client of this node for its duration, so it is checked, counted and answered
// like any other.

import { bytesOf } from "../../base/byte-strings.ts";
import type { Config } from "../../config/config.ts";
import { errorReply } from "../../engine/slots/encoded-replies.ts";
import { userNameOf } from "../../engine/permissions/user-id.ts";
import { errors } from "../../resp/errors.ts";
import { ReplyParser } from "../../resp/reply-parser.ts";
import { encodeRequest } from "../../resp/request-encoder.ts";
import type { Client } from "../../server/client/client.ts";
import type { Server } from "../../server/server.ts";

/** The replies come from this node. */
const replyLimits = { maxDepth: 64, maxReplyBytes: Number.MAX_SAFE_INTEGER };

/** Of one link, unless `maxclients` is higher. A gateway has at most one for each of its clients. */
const callCountMax = 10_000;

/** A command, and the state of the connection on which it came. */
export interface LocalCall {
  readonly args: readonly string[];
  readonly user: string;
  readonly protocol: 2 | 3;
  readonly dbIndex: number;
}

/** One for each link. */
export class LocalCalls {
  readonly #server: Server;
  readonly #config: Config;
  readonly #address: string;
  /** By request id. */
  readonly #clients = new Map<number, Client>();

  /** `address` is the gateway's host. */
  constructor(server: Server, config: Config, address: string) {
    this.#server = server;
    this.#config = config;
    this.#address = address;
  }

  /** `done` gets the encoded reply, unless the call is cancelled. */
  begin(requestId: number, call: LocalCall, done: (encoded: Uint8Array) => void): void {
    const server = this.#server;
    const parser = new ReplyParser(replyLimits);
    const chunks: Uint8Array[] = [];
    const end = (encoded: Uint8Array): void => {
      if (!this.#clients.delete(requestId)) return;
      done(encoded);
      server.clock.endOfTurn(() => client.connection.socketClosed());
    };
    this.cancel(requestId);
    if (this.#clients.size >= Math.max(callCountMax, this.#config.get("maxclients")))
      return done(bytesOf(errorReply(errors.maxClients)));
    const client = server.adopt({
      followerMode: "standalone",
      remoteAddress: this.#address,
      remotePort: 0,
      localAddress: undefined,
      localPort: server.port,
      write: (bytes) => {
        chunks.push(new Uint8Array(bytes));
        parser.push(chunks.at(-1)!);
        if (parser.next() !== null || parser.error !== null) end(Buffer.concat(chunks));
        return bytes.length;
      },
      end: () => end(bytesOf(errorReply(errors.timeoutNoReply))),
      pause: () => undefined,
      resume: () => undefined,
    });
    this.#clients.set(requestId, client);
    client.access.assume(userNameOf(call.user));
    client.protocol = call.protocol;
    client.dbIndex = call.dbIndex;
    server.receive(client, encodeRequest(call.args));
  }

  cancel(requestId: number): void {
    const client = this.#clients.get(requestId);
    this.#clients.delete(requestId);
    client?.connection.socketClosed();
  }

  cancelAll(): void {
    for (const requestId of [...this.#clients.keys()]) this.cancel(requestId);
  }
}
