// Clients that know only Sentinels find the leader when they are given nodes for Sentinels, and follow when another one leads.

import { expect } from "bun:test";
import {
  type SentinelClient,
  sentinelClients,
  type SentinelSettings,
} from "../../applications/clients/sentinel-clients.ts";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";

/** Each counts on; what fails while leaders change fails as it does on a Redis. */
async function countOn(clients: readonly SentinelClient[], counts: Map<string, number>): Promise<void> {
  const goOn = async (client: SentinelClient): Promise<void> => {
    const { name } = client;
    const start = counts.get(name) ?? 0;
    await until(`${name} counts on`, async () => {
      const value = await client.increment(name);
      expect(value).toBeGreaterThan(counts.get(name) ?? 0);
      counts.set(name, value);
      return value > start + 10;
    });
  };
  await Promise.all(clients.map(goOn));
}

async function follow(place: Place, cluster: Cluster, settings: SentinelSettings): Promise<void> {
  const clients = await sentinelClients(place, settings);
  const counts = new Map<string, number>();
  await countOn(clients, counts);
  const leader = await cluster.settled();
  const [follower] = cluster.others(leader);
  expect(await follower?.ask("SENTINEL", "FAILOVER", settings.master)).toBe("OK");
  await countOn(clients, counts);
  await (await cluster.leader()).kill();
  await countOn(clients, counts);
}

const shared = new SharedCluster(3);

long(scenario)(
  "clients of Sentinel follow a leader that hands over, and one that is killed",
  async (place) => {
    const cluster = await shared.lend(place);
    await follow(place, cluster, { ports: cluster.ports, master: "mymaster" });
  },
);

long(scenario)(
  "the master may have a name and a password; with cluster-enabled no clients use a database of their own, and are told at once to go",
  async (place) => {
    const password = "secret";
    const flags = ["--cluster-name", "orders", "--cluster-enabled", "no"];
    const cluster = await Cluster.form(place, 3, { password, flags });
    await follow(place, cluster, { ports: cluster.ports, master: "orders", password, database: 3 });
    const leader = await cluster.leader();
    expect(await leader.ask("INFO", "keyspace")).toStartWith("# Keyspace\r\ndb3:keys=");
    const follower = cluster.others(leader).find((node) => node.isRunning);
    const refusal = `READONLY This replica leaves all commands to its master, ${leader.address}`;
    expect(await follower?.ask("GET", "key")).toStartWith(`-${refusal}`);
    // Who asks for clusters is not taken for one of their clients.
    await follower?.ask("CONFIG", "SET", "follower-mode", "auto");
    const client = await place.connect(follower?.port ?? 0, { password });
    expect(await client.ask("READONLY")).toBe("-ERR This instance has cluster support disabled");
    expect(await client.ask("SET", "key", "value")).toBe("OK");
  },
);

scenario("every node publishes that another one leads, and tells the same as ROLE", async (place) => {
  const cluster = await shared.lend(place);
  const leader = await cluster.leader();
  const followers = cluster.others(leader);
  const listeners = await Promise.all(followers.map((node) => place.connect(node.port)));
  for (const listener of listeners) {
    expect(await listener.ask("SENTINEL", "get-master-addr-by-name", "cache")).toEqual([
      "127.0.0.1",
      String(leader.port),
    ]);
    await listener.ask("SUBSCRIBE", "+switch-master");
  }
  const news = listeners.map((listener) => Promise.all([listener.next(), listener.next()]));
  await leader.kill();
  const next = await cluster.leader();
  const message = (name: string): string => `${name} 127.0.0.1 ${leader.port} 127.0.0.1 ${next.port}`;
  for (const heard of await Promise.all(news)) {
    const texts = JSON.stringify(heard);
    expect(texts).toContain(message("mymaster"));
    expect(texts).toContain(message("cache"));
  }
  for (const node of followers) {
    const address = await node.ask("SENTINEL", "get-master-addr-by-name", "mymaster");
    expect(address).toEqual(["127.0.0.1", String(next.port)]);
    const [role, host, port] = (await node.ask("ROLE")) as unknown[];
    expect(node === next ? [role] : [role, host, port]).toEqual(
      node === next ? ["master"] : ["slave", "127.0.0.1", next.port],
    );
  }
});
