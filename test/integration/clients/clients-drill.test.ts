// Every stock client does all that Redis can do for it on the built executable, and goes on when the leader is killed.
// What their users notice of that is printed: it depends on the client more than on the cluster.

import { expect } from "bun:test";
import { bunClient } from "../../applications/clients/bun-client.ts";
import { count, popThrough, useEverything } from "../../applications/clients/client-drill.ts";
import { ioredisClient } from "../../applications/clients/ioredis-client.ts";
import { nodeRedisClient } from "../../applications/clients/node-redis-client.ts";
import { redisPyClient } from "../../applications/clients/redis-py-client.ts";
import type { StockClient } from "../../applications/clients/stock-client.ts";
import { Cluster } from "../../support/cluster.ts";
import { pythonWithRedis } from "../../support/redis-py.ts";
import { long } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

async function openAll(place: Place, ports: readonly number[], proxyPort: number): Promise<StockClient[]> {
  const clients = [
    ioredisClient(ports),
    await nodeRedisClient(ports),
    await nodeRedisClient(ports, { refreshMs: 250 }),
    await bunClient(proxyPort),
  ];
  if (pythonWithRedis !== null) clients.push(await redisPyClient(place, ports));
  for (const client of clients) place.atEnd(() => client.close());
  return clients;
}

long(scenario)("stock clients use everything, and follow when the leader is killed", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const leader = await cluster.leader();
  const [follower] = cluster.others(leader);
  if (follower === undefined) throw new Error("three nodes");
  for (const node of cluster.nodes) await node.ask("CONFIG", "SET", "follower-mode", "auto");
  const clients = await openAll(place, cluster.ports, follower.port);
  await Promise.all(clients.map((client) => useEverything(client, "before")));

  // Each hears all on a follower, whoever speaks.
  const heard = clients.map((): string[] => []);
  for (const [at, client] of clients.entries())
    await client.subscribe(follower.port, "news", (message) => heard[at]?.push(message));
  const speak = async (text: string): Promise<void> => {
    for (const client of clients) await client.publish("news", `${text} from ${client.name}`);
  };
  const said = (text: string): string[] => clients.map(({ name }) => `${text} from ${name}`);
  await speak("hello");
  await until("all have heard it", () => heard.every(({ length }) => length === clients.length));
  expect(heard).toEqual(clients.map(() => said("hello")));

  const followed = new Map<string, string[]>();
  for (const { name, follow } of clients) {
    const messages: string[] = [];
    await follow?.("news", (message) => messages.push(message));
    if (follow !== undefined) followed.set(name, messages);
  }

  const watches = clients.map(count);
  const popped = clients.map((client) => popThrough(client, `waits for ${client.name}`));
  await until("all count", () => watches.every(({ pulse }) => pulse.count > 10));
  const killedAtMs = performance.now();
  await leader.kill();
  await cluster.leader();
  const before = watches.map(({ pulse }) => pulse.count);
  for (const [at, { pulse, failures }] of watches.entries()) {
    const goesOn = (): boolean => pulse.count > (before[at] ?? 0) + 10;
    await until(`${clients[at]?.name} goes on`, goesOn).catch((error) => {
      throw new Error(`${failures.length} calls failed, the last: ${failures.at(-1)}`, { cause: error });
    });
  }
  for (const [at, client] of clients.entries()) {
    await client.push(`waits for ${client.name}`, "at last");
    expect(await popped[at]).toBe("at last");
  }
  for (const watch of watches) await watch.end();
  await speak("still here");
  await until("all have heard that, too", () => heard.every(({ length }) => length === 2 * clients.length));
  expect(heard).toEqual(clients.map(() => [...said("hello"), ...said("still here")]));
  // Those who chose a node that died have found another.
  await until("followers hear", async () => {
    await speak("again");
    return [...followed.values()].every((messages) =>
      messages.some((message) => message.startsWith("again")),
    );
  });
  await Promise.all(clients.map((client) => useEverything(client, "after")));

  for (const [at, { name }] of clients.entries()) {
    const { pulse, failures } = watches[at] ?? { pulse: null, failures: [] };
    const pauseMs = pulse?.longestPause(killedAtMs, Number.POSITIVE_INFINITY) ?? 0;
    console.log(
      `  leader killed: ${name} was served again after ${Math.round(pauseMs)} ms, ${failures.length} calls failed`,
    );
  }
});
