import { expect, test } from "bun:test";
import { redisServerPath } from "../../differential/targets/redis-server.ts";
import type { Load } from "./load.ts";
import { compare } from "./rounds.ts";
import { startRedis } from "./servers.ts";

const isPossible = redisServerPath !== null && Bun.which("redis-benchmark") !== null;

test("compare() measures servers with redis-benchmark, and with the mixed load of our own", async () => {
  if (!isPossible) return expect(process.env["REQUIRE_REDIS"]).toBeUndefined();
  const small: Load = { test: "get", clients: 2, pipeline: 2, valueBytes: 10, keys: 100 };
  const works = [small, { ...small, test: "mixed" }].map((load) => ({ name: load.test, load }));
  const servers = [await startRedis("always", "always"), await startRedis("none", "none")];
  for (const { client, processes } of servers) {
    const [{ port } = { port: 0 }] = await processes();
    await client.fill(port, small);
  }
  const comparison = await compare(servers, works, { rounds: 2, seconds: 0.01, alone: (turn) => turn() });
  for (const server of servers) await server.stop();
  for (const work of works)
    for (const server of comparison.servers) {
      const figures = comparison.figures(work, server);
      expect(figures).toHaveLength(2);
      for (const { perSecond, p50Ms, p99Ms, p999Ms } of figures) {
        expect(perSecond).toBeGreaterThan(0);
        expect(p50Ms).toBeGreaterThan(0);
        expect(p99Ms).toBeGreaterThanOrEqual(p50Ms);
        expect(p999Ms).toBeGreaterThanOrEqual(p99Ms);
      }
    }
});
