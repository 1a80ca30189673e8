// One of the two servers that a session runs against: the connections of its clients, and one more that watches them.

import { encodeRequests } from "../../../src/resp/request-encoder.ts";
import { until } from "../../support/until.ts";
import { Line, type Server } from "../targets/line.ts";
import { bulkOf } from "../comparison/reply-text.ts";
import { SocketTarget } from "../targets/socket-target.ts";
import type { Args } from "../targets/target.ts";

interface Client {
  readonly line: Line;
  readonly id: string;
  /** Bytes of its last step that are still to be sent. */
  unsent: Buffer;
}

/** What CLIENT LIST tells of a client, by field. */
export type ClientState = ReadonlyMap<string, string>;

const emptying = [["FLUSHALL"], ["SCRIPT", "FLUSH"], ["FUNCTION", "FLUSH"]];

export class SessionServer {
  readonly #server: Server;
  readonly #watcher: SocketTarget;
  readonly #clients = new Map<string, Client>();

  private constructor(server: Server, watcher: SocketTarget) {
    this.#server = server;
    this.#watcher = watcher;
  }

  static async connect(name: string, server: Server): Promise<SessionServer> {
    const address = "path" in server ? server : { host: "127.0.0.1" as const, port: server.port };
    return new SessionServer(server, await SocketTarget.connect(name, address));
  }

  /** New connections, no data. */
  async begin(clients: readonly string[]): Promise<void> {
    for (const { line } of this.#clients.values()) line.close();
    const isGone = (state: ClientState): boolean => state.size === 0;
    await until("the end of all connections", async () => [...(await this.states()).values()].every(isGone));
    this.#clients.clear();
    await this.#watcher.exchange(emptying);
    for (const name of clients) await this.#open(name);
  }

  close(): Promise<void> {
    for (const { line } of this.#clients.values()) line.close();
    return this.#watcher.close();
  }

  /** Opens the client's connection anew if the server has ended it. */
  async reopen(name: string): Promise<void> {
    if (this.#client(name).line.isClosed) await this.#open(name);
  }

  /** Sends `calls` but for their last bytes; those follow with `sendRest` or the next `send`. */
  send(name: string, calls: readonly Args[], bytesLater: number): void {
    const client = this.#client(name);
    const bytes = encodeRequests(calls.map((args) => args.map((arg) => this.#named(arg))));
    // More than the last call would leave its answers unknown.
    const last = encodeRequests(calls.slice(-1)).length;
    const cut = bytes.length - Math.min(bytesLater, last - 1);
    client.line.send(Buffer.concat([client.unsent, bytes.subarray(0, cut)]));
    client.unsent = bytes.subarray(cut);
  }

  sendRest(name: string): void {
    const client = this.#client(name);
    client.line.send(client.unsent);
    client.unsent = Buffer.alloc(0);
  }

  /** Resolves when the server has answered `times` times, one after the other. */
  async turns(times: number): Promise<void> {
    for (let turn = 0; turn < times; turn++) await this.#watcher.exchange([["PING"]]);
  }

  async states(): Promise<Map<string, ClientState>> {
    const byId = new Map<string, ClientState>();
    const [reply = ""] = await this.#watcher.exchange([["CLIENT", "LIST"]]);
    for (const line of (bulkOf(reply) ?? "").trimEnd().split("\n")) {
      const fields = line.split(" ").map((field): [string, string] => {
        const at = field.indexOf("=");
        return [field.slice(0, at), field.slice(at + 1)];
      });
      const state = new Map(fields);
      byId.set(state.get("id") ?? "", state);
    }
    const states = new Map<string, ClientState>();
    for (const [name, { id }] of this.#clients) states.set(name, byId.get(id) ?? new Map());
    return states;
  }

  /** What the client has got since the last `take`. */
  received(name: string): string {
    return this.#client(name).line.received;
  }

  take(name: string): string {
    return this.#client(name).line.take();
  }

  /** What stands for all data. */
  async digest(): Promise<string> {
    const [digest = ""] = await this.#watcher.exchange([["DEBUG", "DIGEST"]]);
    return digest;
  }

  async #open(name: string): Promise<void> {
    const line = await Line.open(this.#server);
    line.send(encodeRequests([["CLIENT", "ID"]]));
    await line.until((received) => received.endsWith("\r\n"));
    this.#clients.set(name, { line, id: line.take().slice(1, -2), unsent: Buffer.alloc(0) });
  }

  #client(name: string): Client {
    const client = this.#clients.get(name);
    if (client === undefined) throw new Error(`no client ${name}`);
    return client;
  }

  /** With the ID of a client in the place of `<name>`. */
  #named(arg: string): string {
    return /^<\w>$/.test(arg) ? this.#client(arg.slice(1, -1)).id : arg;
  }
}
