// Eviction on the built executable: a cluster takes half as much again as maxmemory allows, and goes on with what is used.

import { expect } from "bun:test";
import { plain } from "../../server/test-client.ts";
import { Cluster } from "../../support/cluster.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { long, sized } from "../../support/long-tests.ts";

const valueBytes = sized({ quick: 2000, long: 10_000 });
const roomBytes = 2000 * valueBytes;

async function infoField(client: RespClient, section: string, name: string): Promise<string> {
  const text = String(await client.ask("INFO", section));
  return new RegExp(`^${name}:(.*)\r$`, "m").exec(text)?.[1] ?? "";
}

long(scenario)(
  "a cache stays at its limit: keys go that nobody uses, on all nodes the same",
  async (place) => {
    const cluster = await Cluster.form(place, 3, { flags: ["--follower-proxy", "yes"] });
    const leader = await cluster.leader();
    const [follower] = cluster.others(leader);
    const client = await leader.connect();
    const listener = (await follower?.connect()) as RespClient;
    const limit = Number(await infoField(client, "memory", "used_memory")) + roomBytes;
    const settings = ["maxmemory", String(limit), "maxmemory-policy", "allkeys-lru"];
    expect(await listener.ask("CONFIG", "SET", ...settings, "notify-keyspace-events", "Ee")).toBe("OK");
    await listener.call("SUBSCRIBE", "__keyevent@0__:evicted");
    const firstEvicted = listener.next();
    const cache = (await follower?.connect()) as RespClient;
    const reader = (await follower?.connect()) as RespClient;
    await reader.ask("CLIENT", "TRACKING", "ON", "REDIRECT", String(await cache.ask("CLIENT", "ID")));
    await cache.call("SUBSCRIBE", "__redis__:invalidate");
    const firstInvalid = cache.next();

    let written = 0;
    const used = Array.from({ length: 100 }, (_, at) => `k:${at}`);
    const writeMore = async (): Promise<void> => {
      const calls = Array.from({ length: 100 }, () => ["SET", `k:${written++}`, "v".repeat(valueBytes)]);
      expect(new Set(await client.askAll(calls))).toEqual(new Set(["OK"]));
      // Used all the time.
      await client.ask("TOUCH", ...used);
    };
    while (written < 500) await writeMore();
    await reader.askAll(Array.from({ length: 300 }, (_, at) => ["GET", `k:${200 + at}`]));
    while (written * valueBytes < 1.5 * roomBytes) await writeMore();
    await until("evicted keys", async () => {
      await writeMore();
      return Number(await infoField(client, "stats", "evicted_keys")) > written / 10 ? true : null;
    });

    const kept = Number(await client.ask("DBSIZE"));
    expect(kept * valueBytes).toBeWithin(roomBytes * 0.9, roomBytes * 1.1);
    expect(Number(await infoField(client, "memory", "used_memory"))).toBeLessThan(1.1 * limit);
    expect(await client.ask("EXISTS", ...used)).toBeGreaterThanOrEqual(95);
    const aKey = expect.stringMatching(/^k:\d+$/);
    expect(plain(await firstEvicted)).toEqual(["message", "__keyevent@0__:evicted", aKey]);
    expect(plain(await firstInvalid)).toEqual(["message", "__redis__:invalidate", [aKey]]);
    expect(new Set(await cluster.digests()).size).toBe(1);
  },
);
