// Loads that press against maxmemory, on three nodes and on the redis-server in PATH: `bun test/bench/maxmemory.ts [word in a load's name]`.
// For each it prints how many keys are left, how many commands were refused, and the most anonymous memory that a node has taken.
// The nodes are then restarted, and must be equal.

import { readFileSync } from "node:fs";
import { RedisServer } from "../differential/targets/redis-server.ts";
import { Cluster } from "../support/cluster.ts";
import { freePorts } from "../support/free-ports.ts";
import { Place } from "../support/scenario.ts";
import { until } from "../support/until.ts";
import { setStallLimitMs } from "../support/watchdog.ts";

const patienceMs = 120_000;
const times = (count, make) => Array.from({ length: count }, (_, at) => make(at));

/** `count` SETs of so many bytes, `depth` at a time. */
function* sets(count, bytes, depth) {
  const value = "v".repeat(bytes);
  for (let from = 0; from < count; from += depth)
    yield times(depth, (at) => ["SET", `key:${from + at}`, value]);
}

/** Name, maxmemory, policy, and the pipelines to send. */
const loads = [
  [
    "100 BITOP of 32 MB",
    "100mb",
    "noeviction",
    () => [
      [["SET", "users", "u".repeat(32 << 20)]],
      times(100, (at) => ["BITOP", "OR", `seen:${at}`, "users"]),
    ],
  ],
  [
    "100 BITOP of 32 MB",
    "100mb",
    "allkeys-lru",
    () => [
      [["SET", "users", "u".repeat(32 << 20)]],
      times(100, (at) => ["BITOP", "OR", `seen:${at}`, "users"]),
    ],
  ],
  [
    "8 SETBIT at 4e9",
    "200mb",
    "noeviction",
    () => [times(8, (at) => ["SETBIT", `day:${at}`, "4000000000", "1"])],
  ],
  ["60,000 SET of 10 kB", "100mb", "allkeys-lru", () => sets(60_000, 10_000, 50)],
  ["2,000 SET of 10 kB", "10mb", "allkeys-lru", () => sets(2000, 10_000, 1)],
  ["2,000 SET of 10 kB at once", "10mb", "allkeys-lru", () => sets(2000, 10_000, 2000)],
  ["60,000 SET of 1 kB", "20mb", "allkeys-lru", () => sets(60_000, 1000, 100)],
  ["20,000 SET of 4 kB", "20mb", "allkeys-lru", () => sets(20_000, 4090, 100)],
  ["2,000 SET of 100 kB", "50mb", "allkeys-lru", () => sets(2000, 100_000, 10)],
  [
    "10,000 EVAL that SET 10 kB",
    "64mb",
    "allkeys-lru",
    () =>
      [...sets(10_000, 10_000, 20)].map((calls) =>
        calls.map(([, key, value]) => [
          "EVAL",
          "return redis.call('SET', KEYS[1], ARGV[1])",
          "1",
          key,
          value,
        ]),
      ),
  ],
  [
    "1,000 keys, 3,000 different EVAL",
    "64mb",
    "allkeys-lru",
    () => [
      ...sets(1000, 100, 100),
      ...times(3000, (at) => [["EVAL", `return ${at}`, "0"]]),
      [["SET", "key:0", "v"]],
    ],
  ],
];

console.log(
  "| load | limit | keys left, vlot / Redis | refused | used_memory, MB | most memory of a node, MB |",
);
console.log("| --- | --- | --- | --- | --- | --- |");
for (const [name, limit, policy, pipelines] of loads) {
  if (!name.includes(process.argv[2] ?? "")) continue;
  const place = new Place();
  try {
    const flags = ["--maxmemory", limit, "--maxmemory-policy", policy];
    const own = await onVlot(place, flags, pipelines());
    const theirs = await onRedis(place, flags, pipelines());
    const both = (field) => `${own[field]} / ${theirs[field]}`;
    console.log(
      `| ${name} | ${limit} ${policy} | ${both("keys")} | ${both("refused")} | ${both("used")} | ${own.peak} |`,
    );
  } finally {
    await place.end();
    place.remove();
  }
}
process.exit(0);

async function onVlot(place, flags, pipelines) {
  const cluster = await Cluster.form(place, 3, { flags: [...flags, "--log-segment-size", "64mb"] });
  let peakBytes = 0;
  const sampling = setInterval(() => {
    for (const { pid } of cluster.running) peakBytes = Math.max(peakBytes, anonymousBytes(pid));
  }, 10);
  const outcome = await measure(await (await cluster.leader()).connect(patienceMs), pipelines);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await Promise.all(cluster.nodes.map((node) => node.start()));
  setStallLimitMs(patienceMs);
  const count = async () => {
    const reply = await (await cluster.settled()).ask("DBSIZE");
    return typeof reply === "number" ? { keys: reply } : null;
  };
  const { keys } = await until("the data to be loaded", count);
  clearInterval(sampling);
  if (keys !== outcome.keys) throw new Error(`${outcome.keys} keys before the restart, ${keys} after it`);
  const digests = new Set();
  // One after the other: that of a string of 500 MB takes seconds.
  for (const node of cluster.nodes)
    digests.add(await (await node.connect(patienceMs)).ask("DEBUG", "DIGEST"));
  if (digests.size !== 1) throw new Error("the replicas differ");
  return { ...outcome, peak: Math.round(peakBytes / 1e6) };
}

async function onRedis(place, flags, pipelines) {
  const [port] = freePorts(1);
  const redis = await RedisServer.start({ args: ["--port", String(port), ...flags] });
  place.atEnd(() => redis.stop());
  return measure(await place.connect(port, { timeoutMs: patienceMs }), pipelines);
}

async function measure(client, pipelines) {
  let refused = 0;
  for (const calls of pipelines)
    refused += (await client.pipeline(calls)).filter(({ kind }) => kind === "error").length;
  // The last evictions.
  await Bun.sleep(500);
  const used = Number(/^used_memory:(\d+)/m.exec(await client.ask("INFO", "memory"))[1]);
  return { keys: await client.ask("DBSIZE"), refused, used: (used / 1e6).toFixed(1) };
}

/** 0 for a process that has just ended. */
function anonymousBytes(pid) {
  return 1024 * Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0);
}
