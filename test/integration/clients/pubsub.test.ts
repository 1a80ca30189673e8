// Messages on the built executable: whoever listens on any node gets all of them, in one order, while leaders come and go.
// The subscribers are those that people use: ioredis opens its own on a follower, node-redis speaks RESP3.

import { describe, expect } from "bun:test";
import { Cluster as IoRedisCluster, Redis as IoRedis } from "ioredis";
import { createClient } from "redis";
import { plain } from "../../server/test-client.ts";
import { long } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { Pace } from "../../support/pace.ts";

/** Gathers what a plain connection of ioredis to `node` hears on `channel`. */
async function listenWithIoRedis(place: Place, node: VlotProcess, channel: string): Promise<string[]> {
  const client = new IoRedis(node.port, "127.0.0.1");
  client.on("error", () => undefined);
  place.atEnd(() => client.disconnect());
  const heard: string[] = [];
  client.on("message", (_channel, message) => heard.push(message));
  await client.subscribe(channel);
  return heard;
}

async function listenWithNodeRedis(
  place: Place,
  node: VlotProcess,
  channel: string,
  RESP: 2 | 3,
): Promise<string[]> {
  const client = createClient({ url: `redis://${node.address}`, RESP });
  client.on("error", () => undefined);
  await client.connect();
  place.atEnd(() => void client.destroy());
  const heard: string[] = [];
  await client.subscribe(channel, (message) => heard.push(message));
  return heard;
}

/** Publishes until told to stop, each message once, on one node after the other; gives those that were acknowledged. */
class Publisher {
  readonly acknowledged: string[] = [];
  sent = 0;
  #stopped = false;
  readonly #done: Promise<void>;

  constructor(nodes: readonly VlotProcess[], channel: string, name: string) {
    this.#done = this.#publish(nodes, channel, name);
  }

  async #publish(nodes: readonly VlotProcess[], channel: string, name: string): Promise<void> {
    const clients = await Promise.all(nodes.map((node) => node.connect()));
    const pace = new Pace(2);
    while (!this.#stopped) {
      const client = clients[this.sent % clients.length];
      const message = `${name}:${this.sent++}`;
      const reply = await client?.ask("PUBLISH", channel, message);
      if (typeof reply === "number") this.acknowledged.push(message);
      await pace.pause();
    }
  }

  stop(): Promise<void> {
    this.#stopped = true;
    return this.#done;
  }
}

const shared = new SharedCluster(3);

describe("messages", () => {
  scenario("reach the subscribers of all nodes in one order while the leader dies", async (place) => {
    const cluster = await shared.lend(place);
    const leader = await cluster.leader();
    const survivors = cluster.others(leader);
    const heard = await Promise.all([
      ...survivors.flatMap((node) => [
        listenWithIoRedis(place, node, "news"),
        listenWithNodeRedis(place, node, "news", 2),
        listenWithNodeRedis(place, node, "news", 3),
      ]),
    ]);
    const atLeader = await listenWithIoRedis(place, leader, "news");
    const publishers = ["a", "b"].map((name) => new Publisher(survivors, "news", name));
    await until("some messages", () => atLeader.length > 20);
    await leader.kill();
    const before = publishers.map(({ acknowledged }) => acknowledged.length);
    await until("messages after the death of the leader", () =>
      publishers.every(({ acknowledged }, at) => acknowledged.length > (before[at] ?? 0) + 20),
    );
    await Promise.all(publishers.map((publisher) => publisher.stop()));
    const last = new Set(publishers.map(({ acknowledged }) => acknowledged.at(-1)));
    await until("the last message everywhere", () =>
      heard.every((messages) => [...last].every((message) => messages.includes(message ?? ""))),
    );
    const [first = []] = heard;
    for (const messages of heard) expect(messages).toEqual(first);
    expect(new Set(first).size).toBe(first.length);
    const missing = publishers.flatMap(({ acknowledged }) =>
      acknowledged.filter((message) => !first.includes(message)),
    );
    expect(missing).toEqual([]);
    expect(first.slice(0, atLeader.length)).toEqual(atLeader);
  });

  long(scenario)("of the past do not come again when a node starts and reads its log", async (place) => {
    const cluster = await shared.lend(place);
    const leader = await cluster.leader();
    const [follower] = cluster.others(leader);
    if (follower === undefined) throw new Error("a cluster without followers");
    const publisher = await leader.connect();
    for (let round = 0; round < 10; round++) {
      await publisher.pipeline(Array.from({ length: 500 }, (_, at) => ["PUBLISH", "news", `old ${at}`]));
    }
    // What its log lacks when it ends would be news to it, and it hands on what it missed.
    await cluster.settled();
    await follower.kill();
    follower.launch();
    // In the first moment in which it takes connections.
    const client = await until("a connection", () => follower.connect());
    await client.ask("SUBSCRIBE", "news");
    await cluster.settled();
    const message = client.next();
    await publisher.ask("PUBLISH", "news", "new");
    expect(plain(await message)).toEqual(["message", "news", "new"]);
  });

  scenario("go through cluster clients as they are", async (place) => {
    const cluster = await shared.lend(place);
    const newClient = (): IoRedisCluster => {
      const client = new IoRedisCluster(cluster.ports.map((port) => ({ host: "127.0.0.1", port })));
      client.on("error", () => undefined);
      place.atEnd(() => client.disconnect());
      return client;
    };
    const subscriber = newClient();
    const heard: string[] = [];
    subscriber.on("pmessage", (pattern, channel, message) => heard.push(`${pattern} ${channel} ${message}`));
    await subscriber.psubscribe("room:*");
    const publisher = newClient();
    for (let at = 0; at < 20; at++) await publisher.publish(`room:${at}`, `hello ${at}`);
    await until("all messages", () => heard.length === 20);
    expect(heard).toEqual(Array.from({ length: 20 }, (_, at) => `room:* room:${at} hello ${at}`));
  });
});
