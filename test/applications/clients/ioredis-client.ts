// ioredis, as a client of the cluster.

import { Cluster, Redis } from "ioredis";
import { addScript, host, type StockClient } from "./stock-client.ts";

export function ioredisClient(ports: readonly number[]): StockClient {
  const connections: (Cluster | Redis)[] = [];
  function open<T extends Cluster | Redis>(client: T): T {
    // The library tells of nodes that it cannot reach; the calls themselves are what counts here.
    client.on("error", () => undefined);
    connections.push(client);
    return client;
  }
  const nodes = ports.map((port) => ({ host, port }));
  const client = open(new Cluster(nodes));
  const transactions = open(new Cluster(nodes));
  const waiting = open(new Cluster(nodes));
  client.defineCommand("add", { numberOfKeys: 1, lua: addScript });
  return {
    name: "ioredis Cluster",
    sendsAgain: true,
    increment: (key) => client.incr(key),
    async pipeline(key, count) {
      const pipeline = client.pipeline();
      for (let at = 0; at < count; at++) pipeline.incr(key);
      const results = (await pipeline.exec()) ?? [];
      return results.map(([error, value]) => {
        if (error !== null) throw error;
        return Number(value);
      });
    },
    async transaction(key, meanwhile) {
      // With an outdated map, the library sends WATCH to any replica, and MULTI to the master once it has learned of it.
      await new Promise((resolve) => transactions.refreshSlotsCache(resolve));
      await transactions.watch(key);
      const value = Number(await transactions.get(key));
      await meanwhile();
      const results = await transactions
        .multi()
        .set(key, value + 1)
        .get(key)
        .exec();
      return results?.[1]?.[1] === String(value + 1);
    },
    script: async (key, amount) =>
      Number(await Reflect.apply(Reflect.get(client, "add"), client, [key, amount])),
    push: (key, value) => client.rpush(key, value),
    pop: async (key, timeoutS) => (await waiting.blpop(key, timeoutS))?.[1] ?? null,
    async subscribe(port, channel, listener) {
      const subscriber = open(new Redis(port, host));
      subscriber.on("message", (_channel, message) => listener(message));
      await subscriber.subscribe(channel);
    },
    async follow(channel, listener) {
      const subscriber = open(new Cluster(nodes));
      subscriber.on("message", (_channel, message) => listener(message));
      await subscriber.subscribe(channel);
    },
    publish: (channel, message) => client.publish(channel, message),
    close: () => {
      for (const connection of connections) connection.disconnect();
    },
  };
}
