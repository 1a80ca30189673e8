// Time series: one vlot node beside Redis 8.8 with RedisTimeSeries and `appendfsync always`. The servers take turns; the ratio of the
// medians counts.
//
//     REDIS_88_SERVER=<program> REDISTIMESERIES_MODULE=<library> bun test/bench/time-series.ts [--rounds 5] [--requests 1000000]
//
// Ends with status 1 when a command has less than 0.7 of the throughput of Redis, or a sample takes more than 1.25 times its memory.

import { parseArgs } from "node:util";
import { realServers } from "../differential/targets/real-servers.ts";
import { Cluster } from "../support/cluster.ts";
import { freePorts } from "../support/free-ports.ts";
import { redisCli } from "../support/redis-cli.ts";
import { until } from "../support/until.ts";
import { newPlace, remove } from "./parts/servers.ts";
import { median } from "./parts/statistics.ts";
import { digits, table } from "./parts/table.ts";
import { cpuUsOf } from "./parts/usage.ts";

const { values: flags } = parseArgs({
  options: { rounds: { type: "string", default: "5" }, requests: { type: "string", default: "1000000" } },
});
const requests = Number(flags.requests);
const [ratioMin, memoryRatioMax] = [0.7, 1.25];
const [seriesCount, sampleCount] = [1000, 100_000];
/** A sample each second, with a value that has one decimal. */
const fill = `for i = 0, ${seriesCount - 1} do redis.call('TS.CREATE', string.format('s:%012d', i), 'DUPLICATE_POLICY', 'LAST') end
  for i = 1, ${sampleCount} do redis.call('TS.ADD', 'regular', string.format('%d', i * 1000), string.format('%.1f', 20 + i * 7919 % 50 / 10)) end`;
/** `@` stands for the number of a random series. */
const works = [
  { line: "TS.ADD s:@ * 21.5", count: requests, load: ["-c", "50", "-P", "16"] },
  {
    line: "TS.RANGE regular - + AGGREGATION avg 1000000",
    count: Math.ceil(requests / 1000),
    load: ["-c", "2"],
  },
];

const program = realServers["redis-8.8"].path;
const library = process.env["REDISTIMESERIES_MODULE"];
if (program === null || library === undefined)
  throw new Error("set REDIS_88_SERVER and REDISTIMESERIES_MODULE");
const place = newPlace();
const [port] = freePorts(1);
const durable = ["--save", "", "--appendonly", "yes", "--appendfsync", "always"];
const command = [program, "--port", `${port}`, "--bind", "127.0.0.1", ...durable, "--loadmodule", library];
const { pid } = place.adopt(Bun.spawn(command, { cwd: place.folder, stdout: "ignore" }));
await until("Redis answers", async () => (await redisCli(port, "PING")) === "PONG");
const [node] = (await Cluster.form(place, 1, { flags: ["--log-segment-size", "64mb"] })).nodes;
const servers = [node, { port, pid }];

const sampleBytes = [];
for (const server of servers) {
  await redisCli(server.port, "EVAL", fill, "0");
  sampleBytes.push(
    Number(/\d+/.exec(await redisCli(server.port, "MEMORY", "USAGE", "regular"))) / sampleCount,
  );
}
const figures = works.map(() => servers.map(() => []));
// The first round warms up.
for (let round = -1; round < Number(flags.rounds); round++) {
  for (const [at, work] of works.entries()) {
    for (const [side, server] of servers.entries()) {
      const figure = await measure(server, work);
      if (round >= 0) figures[at][side].push(figure);
    }
  }
}
await remove(place);

const medians = (name) => figures.map((sides) => sides.map((runs) => median(runs.map((run) => run[name]))));
const [rates, times] = [medians("rate"), medians("cpuUs")];
const rows = Array.from(works, ({ line }, at) => [
  line,
  ...[rates[at][0] / rates[at][1], ...rates[at], ...times[at]].map((each) => digits(each)),
]);
const memoryRatio = sampleBytes[0] / sampleBytes[1];
console.log(table(["command", "ratio", "vlot /s", "Redis /s", "vlot, us of CPU", "Redis, us of CPU"], rows));
console.log(
  `Bytes per sample by MEMORY USAGE: vlot ${digits(sampleBytes[0])}, Redis ${digits(sampleBytes[1])}, ratio ${digits(memoryRatio)}`,
);
process.exit(
  rates.every(([ours, theirs]) => ours / theirs >= ratioMin) && memoryRatio <= memoryRatioMax ? 0 : 1,
);

async function measure(server, { line, count, load }) {
  const options = ["-p", `${server.port}`, ...load, "-n", `${count}`, "-r", `${seriesCount}`, "--csv"];
  const beforeUs = cpuUsOf(server.pid);
  const child = Bun.spawn(["redis-benchmark", ...options, ...line.replace("@", "__rand_int__").split(" ")], {
    stderr: "ignore",
  });
  const lines = (await new Response(child.stdout).text()).trim().split("\n");
  return { rate: Number(lines.at(-1).split('","')[1]), cpuUs: (cpuUsOf(server.pid) - beforeUs) / count };
}
