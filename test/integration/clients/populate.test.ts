// DEBUG POPULATE on a follower, on shards and under maxmemory.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";

scenario("DEBUG POPULATE on a follower writes Redis' keys to all nodes, within maxmemory", async (place) => {
  const cluster = await Cluster.form(place, 2);
  const [leader, follower] = await Promise.all(cluster.nodes.map((node) => node.connect()));
  await leader.ask("SET", "key:1", "mine");
  const calls = [["2500"], ["2", "p", "10"], ["2", "q", "3"], ["1", "n\0ul"], ["3", "x".repeat(200)], ["0"]];
  for (const args of calls) expect(await follower.ask("DEBUG", "POPULATE", ...args)).toBe("OK");
  // That of redis-server 7.2 after the same commands.
  expect(await follower.ask("DEBUG", "DIGEST")).toBe("edb256c9a0f664e89354300fdd472fdb24ac844e");
  expect(await leader.ask("MGET", "key:0", "key:1", "p:1", "q:1")).toEqual([
    "value:0",
    "mine",
    "value:1\0\0\0",
    "val",
  ]);
  for (const args of [["-1"], ["x"], ["1", "a", "-1"]])
    expect(await follower.ask("DEBUG", "POPULATE", ...args)).toBe(
      "-ERR value is out of range, must be positive",
    );
  expect(await follower.ask("DEBUG", "POPULATE", "1", "a", "9999999999")).toMatch(/^-ERR string exceeds/);
  expect((await leader.askAll([["MULTI"], ["DEBUG", "POPULATE", "1", "m"], ["EXEC"]]))[2]).toEqual([
    "-ERR Command not allowed inside a transaction",
  ]);

  await leader.ask("CONFIG", "SET", "maxmemory", "2mb");
  await follower.ask("SELECT", "3");
  expect(await follower.ask("DEBUG", "POPULATE", "10000", "large", "1000")).toMatch(/^-OOM /);
  const info = await leader.ask("INFO");
  const field = (name) => Number(new RegExp(`^${name}:(\\d+)`, "m").exec(info)[1]);
  expect(info).toMatch(/^db3:keys=1\d{3},/m);
  // As tools compute it.
  const countedBytes = field("used_memory") - field("mem_not_counted_for_evict");
  expect([countedBytes > field("maxmemory"), countedBytes < 1.2 * field("maxmemory")]).toEqual([true, true]);
  expect(field("used_memory_overhead") + field("used_memory_dataset")).toBe(field("used_memory"));
  expect(new Set(await cluster.digests()).size).toBe(1);
});

long(scenario)("DEBUG POPULATE covers the shards that the client's other commands cover", async (place) => {
  const shards = await StandaloneShards.form(place, [1, 1]);
  const [plain, ofCluster, other] = await Promise.all([0, 0, 1].map((at) => shards.nodes[at].connect()));
  const migrated = shards.migrate([0, 4000], 0, 1);
  expect(await plain.ask("DEBUG", "POPULATE", "5000")).toBe("OK");
  await migrated;
  expect([await plain.ask("DBSIZE"), await other.ask("GET", "key:4999")]).toEqual([5000, "value:4999"]);
  await plain.ask("FLUSHALL");
  await ofCluster.ask("CLUSTER", "SLOTS");
  expect(await ofCluster.ask("DEBUG", "POPULATE", "1000")).toBe("OK");
  const count = await ofCluster.ask("DBSIZE");
  expect([count > 200 && count < 300, await plain.ask("DBSIZE")]).toEqual([true, count]);
});
