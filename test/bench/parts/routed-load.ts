// Clients of a cluster of several shards: each asks the owner of a key's slot, as far as it knows, and goes on to where it is sent. What they
// are told besides is counted as an error, and how long each command took with all its redirections is noted.

import { keySlot } from "../../../src/base/key-slot.ts";
import { type Random, SeededRandom } from "../../../src/base/random.ts";
import { encodeRequest } from "../../../src/resp/request-encoder.ts";
import { slotCount } from "../../../src/shard-state/slots.ts";
import { RespClient } from "../../support/resp-client.ts";

export interface RoutedLoadOptions {
  /** Of one node of each shard. */
  readonly ports: readonly number[];
  /** Whom they ask first for each slot. */
  readonly ownerOf: (slot: number) => number;
  readonly clients: number;
  /** Names that they draw from; all exist. */
  readonly keys: readonly string[];
  readonly valueBytes: number;
  /** In the place of GET and SET. */
  readonly requestFor?: (key: string, random: Random) => readonly string[];
}

/** What clients have seen since they were asked last. */
export interface RoutedFigures {
  readonly perSecond: number;
  readonly longestMs: number;
  readonly redirections: number;
  /** Texts of error replies, with how often each came. */
  readonly errors: ReadonlyMap<string, number>;
}

/** Of ten commands so many are writes. */
const writesInTen = 5;

export class RoutedLoad {
  readonly #options: RoutedLoadOptions;
  readonly #owners: Int32Array;
  readonly #value: string;
  readonly #connections: Map<number, RespClient>[] = [];
  readonly #work: Promise<void>[] = [];
  #isStopping = false;
  #sinceMs = performance.now();
  #answered = 0;
  #longestMs = 0;
  #redirections = 0;
  #errors = new Map<string, number>();

  private constructor(options: RoutedLoadOptions) {
    this.#options = options;
    this.#owners = Int32Array.from({ length: slotCount }, (_, slot) => options.ownerOf(slot));
    this.#value = "x".repeat(options.valueBytes);
  }

  static async start(options: RoutedLoadOptions): Promise<RoutedLoad> {
    const load = new RoutedLoad(options);
    for (let client = 0; client < options.clients; client++) {
      const connections = new Map<number, RespClient>();
      for (const port of options.ports) connections.set(port, await RespClient.connect(port));
      load.#connections.push(connections);
    }
    for (const [number, connections] of load.#connections.entries())
      load.#work.push(load.#labour(connections, new SeededRandom(number + 1)));
    return load;
  }

  /** The figures since the last call, or since the start. */
  take(): RoutedFigures {
    const nowMs = performance.now();
    const figures = {
      perSecond: (this.#answered * 1000) / (nowMs - this.#sinceMs),
      longestMs: this.#longestMs,
      redirections: this.#redirections,
      errors: this.#errors,
    };
    this.#sinceMs = nowMs;
    this.#answered = 0;
    this.#longestMs = 0;
    this.#redirections = 0;
    this.#errors = new Map();
    return figures;
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#work);
    for (const connections of this.#connections) for (const client of connections.values()) client.close();
  }

  async #labour(connections: ReadonlyMap<number, RespClient>, random: Random): Promise<void> {
    const { keys, requestFor } = this.#options;
    while (!this.#isStopping) {
      const key = keys[random.below(keys.length)] ?? "";
      const request =
        requestFor?.(key, random) ??
        (random.below(10) < writesInTen ? ["SET", key, this.#value] : ["GET", key]);
      const sentMs = performance.now();
      await this.#ask(connections, keySlot(key), encodeRequest(request));
      this.#longestMs = Math.max(this.#longestMs, performance.now() - sentMs);
      this.#answered++;
    }
  }

  async #ask(connections: ReadonlyMap<number, RespClient>, slot: number, request: Uint8Array): Promise<void> {
    for (;;) {
      const connection = connections.get(this.#owners[slot] ?? 0);
      if (connection === undefined) throw new Error(`sent to port ${this.#owners[slot]}, where nobody is`);
      const answer = connection.next();
      connection.send(request);
      const reply = await answer;
      if (reply.kind !== "error" && reply.kind !== "nil") return;
      const text = reply.kind === "error" ? reply.text : "a key that is there was not found";
      const port = Number(/^MOVED \d+ .*:(\d+)$/.exec(text)?.[1] ?? 0);
      if (port === 0) return void this.#errors.set(text, (this.#errors.get(text) ?? 0) + 1);
      this.#redirections++;
      this.#owners[slot] = port;
    }
  }
}
