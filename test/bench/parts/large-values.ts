// The peak of a node's anonymous memory while large values are overwritten or evicted.

import { realServers } from "../../differential/targets/real-servers.ts";
import { runLoad } from "./load.ts";
import { ask, startRedis, startVlot } from "./servers.ts";
import { digits, table } from "./table.ts";
import { ownMemoryBytes } from "./usage.ts";

const set = { test: "set", clients: 10, pipeline: 1 };
const cases = [
  {
    name: "500 values of 64 kB, overwritten",
    load: { ...set, valueBytes: 65_536, keys: 500 },
    requests: 30_000,
    bytesMax: 160e6,
    options: [],
  },
  {
    name: "a cache of 100 MB with values of 10 kB",
    load: { ...set, valueBytes: 10_000, keys: 1_000_000 },
    requests: 100_000,
    bytesMax: 230e6,
    options: ["maxmemory", "100mb", "maxmemory-policy", "allkeys-lru"],
  },
];

export async function largeValues({ builds, alone }) {
  const redis = realServers["redis-8.8"].path ?? "redis-server";
  const starts = [
    ...builds.map((build) => () => startVlot(build.name, build, 1)),
    () => startRedis("redis", "always", redis),
  ];
  const peaks = cases.map(() => []);
  for (const [at, each] of cases.entries())
    for (const start of starts)
      await alone(async () => void peaks[at].push(await peakOf(await start(), each)));
  const rows = cases.map(({ name, bytesMax }, at) =>
    [name, `${bytesMax / 1e6}`].concat(peaks[at].map((bytes) => digits(bytes / 1e6))),
  );
  return {
    title: "Peak anonymous memory of one node, in MB",
    text: table(["load", "limit", ...builds.map(({ name }) => name), "redis"], rows),
    figures: peaks,
    areKept: cases.every(({ bytesMax }, at) => peaks[at].slice(0, -1).every((bytes) => bytes <= bytesMax)),
  };
}

async function peakOf(server, { load, requests, options }) {
  const [{ port, pid }] = await server.processes();
  if (options.length > 0) await ask(port, "CONFIG", "SET", ...options);
  let peakBytes = 0;
  const timer = setInterval(() => {
    peakBytes = Math.max(peakBytes, ownMemoryBytes(pid));
  }, 5);
  await runLoad(port, load, requests);
  clearInterval(timer);
  await server.stop();
  return peakBytes;
}
