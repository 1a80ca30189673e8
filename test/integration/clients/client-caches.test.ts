// Clients that cache what they read, on every node of the built executable: once writes have ceased, no cache holds an old
// value. A cache here is as simple as can be: it keeps every answer, and drops what it is told of, in the order of arrival.

import { describe, expect } from "bun:test";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import { plain, TestClient } from "../../server/test-client.ts";
import { long } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

class CachingClient {
  readonly cache = new Map<string, unknown>();
  /** How often it was told to drop a key, or all. */
  invalidations = 0;
  readonly #connection: TestClient;
  /** The key of each read under way; null for other commands. */
  readonly #asked: (string | null)[] = [];

  private constructor(connection: TestClient) {
    this.#connection = connection;
    void this.#takeAll();
  }

  static async connect(place: Place, node: VlotProcess, ...options: string[]): Promise<CachingClient> {
    const connection = await TestClient.connect(node.port);
    place.atEnd(() => connection.abort());
    const client = new CachingClient(connection);
    client.#send(null, "HELLO", "3");
    client.#send(null, "CLIENT", "TRACKING", "ON", ...options);
    await client.idle();
    return client;
  }

  /** Reads what the cache has not. */
  read(key: string): void {
    if (!this.cache.has(key)) this.#send(key, "GET", key);
  }

  /** Resolves when nothing is under way. */
  async idle(): Promise<void> {
    await until("all answers", () => this.#asked.length === 0);
  }

  #send(key: string | null, ...args: string[]): void {
    this.#asked.push(key);
    this.#connection.send(...args);
  }

  async #takeAll(): Promise<void> {
    for (;;) {
      const reply = await this.#connection.reply().catch(() => null);
      if (reply === null) return;
      if (reply.kind === "push") this.#invalidate(reply.items[1]);
      else {
        const key = this.#asked.shift();
        if (typeof key === "string" && reply.kind !== "error") this.cache.set(key, plain(reply));
      }
    }
  }

  #invalidate(keys: ReplyValue | undefined): void {
    this.invalidations++;
    if (keys?.kind !== "array") this.cache.clear();
    else for (const key of keys.items) this.cache.delete(String(plain(key)));
  }
}

const keys = ["a", "b", "c", "d"];
const proxied = new SharedCluster(3, { flags: ["--follower-proxy", "yes"] });

describe("client caches", () => {
  long(scenario)("on all nodes hold nothing old while others write and the leader changes", async (place) => {
    const cluster = await proxied.lend(place);
    const leader = await cluster.leader();
    const caches = await Promise.all(
      cluster.nodes.flatMap((node) => [
        CachingClient.connect(place, node),
        CachingClient.connect(place, node, "BCAST"),
      ]),
    );
    const writer = await cluster.others(leader)[0]?.connect();
    const writeCount = 400;
    for (let written = 0; written < writeCount; written++) {
      for (const cache of caches) for (const key of keys) cache.read(key);
      await writer?.ask("INCR", keys[written % keys.length] ?? "");
      await Bun.sleep(5);
      if (written === writeCount / 2) await leader.ask("RAFT.TRANSFER_LEADER");
    }
    const values = await writer?.ask("MGET", ...keys);
    await Promise.all(caches.map((cache) => cache.idle()));
    // What is on its way to a node is there with the next beat of the leader.
    await until("all caches up to date", () =>
      caches.every((cache) => keys.every((key, at) => isCurrent(cache, key, values, at))),
    );
    for (const cache of caches) expect(cache.invalidations).toBeGreaterThan(10);
  });

  scenario("are emptied when their node loses its leader", async (place) => {
    const cluster = await proxied.lend(place);
    const [follower] = cluster.others(await cluster.leader());
    if (follower === undefined) throw new Error("a cluster without followers");
    await follower.ask("SET", "a", "1");
    const cache = await CachingClient.connect(place, follower);
    // The node may have yet to see the write, which the leader has answered, and then takes the first answer for an old one.
    await until("a value in the cache", async () => {
      cache.read("a");
      await cache.idle();
      return cache.cache.get("a") === "1";
    });
    for (const other of cluster.others(follower)) other.pause();
    await until("an empty cache", () => cache.cache.size === 0);
    for (const other of cluster.others(follower)) other.resume();
  });
});

function isCurrent(cache: CachingClient, key: string, values: unknown, at: number): boolean {
  return !cache.cache.has(key) || cache.cache.get(key) === (values as readonly unknown[])[at];
}
