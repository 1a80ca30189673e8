// A rolling upgrade from feature level 8, where Lua has 32-bit integers and only the leader checks maxmemory, while scripts run, keys are
// evicted and a client is blocked.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { executableOf } from "../../support/executable.ts";
import { long } from "../../support/long-tests.ts";
import { until } from "../../support/until.ts";
import { makeLeader, untilRisen, upgrade } from "../../support/upgrade-steps.ts";
import { releasedCommits } from "../../support/history.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";

const releasedCommit = releasedCommits.level8;
const scenario = scenarioFrom(releasedCommit);

const script = `
  local wide = string.format('%d', 2^40)
  redis.call('SET', KEYS[1], wide .. struct.pack('L', math.random(1000)) .. tostring({}) .. ('x'):rep(20000))
  redis.call('SADD', 'set', KEYS[1], ARGV[1])
  redis.call('SPOP', 'set')
  return wide`;

const infoNumber = async (node, name) =>
  Number(new RegExp(`^${name}:(\\d+)`, "m").exec(await node.ask("INFO"))[1]);

let written = 0;

/** Has `node` lead and run the script until it has evicted keys; returns what the script answers. */
async function evictWith(cluster, node) {
  await makeLeader(cluster, node);
  const client = await node.connect();
  const evicted = await infoNumber(node, "evicted_keys");
  // The two builds count memory differently.
  const limit = (await infoNumber(node, "used_memory")) + 1e6;
  await client.ask("CONFIG", "SET", "maxmemory", String(limit), "maxmemory-policy", "allkeys-lru");
  const replies = new Set();
  await until("evictions", async () => {
    const calls = Array.from({ length: 50 }, () => ["EVAL", script, "1", `k${++written}`, String(written)]);
    for (const reply of await client.askAll(calls)) if (!reply.startsWith("-OOM")) replies.add(reply);
    return (await infoNumber(node, "evicted_keys")) > evicted;
  });
  await client.ask("CONFIG", "SET", "maxmemory", "0");
  expect(new Set(await cluster.digests()).size).toBe(1);
  return [...replies];
}

long(scenario)(
  "replicas stay equal, and scripts change their integers on all nodes at once",
  async (place) => {
    const flags = ["--follower-mode", "proxy"];
    const cluster = await Cluster.form(place, 3, { executable: executableOf(releasedCommit), flags });
    const [first, second, third] = cluster.nodes;
    await upgrade(second);
    const popped = (await second.connect()).ask("BLPOP", "queue", "0");
    expect(await evictWith(cluster, first)).toEqual(["2147483647"]);
    expect(await evictWith(cluster, second)).toEqual(["2147483647"]);
    await upgrade(first);
    const lastUpgraded = upgrade(third).then(() => untilRisen(cluster.nodes));
    const client = await second.connect();
    await until(
      "the new level",
      async () => (await client.ask("EVAL", script, "1", "k", "v")) === "1099511627776",
    );
    await lastUpgraded;
    expect(await evictWith(cluster, third)).toEqual(["1099511627776"]);
    await first.ask("RPUSH", "queue", "job");
    expect(await popped).toEqual(["queue", "job"]);
  },
);
