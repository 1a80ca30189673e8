// Pipelined commands on the probabilistic types: one vlot node beside Redis 8.8 with RedisBloom and `appendfsync always`. The servers take
// turns; the ratio of the medians counts.
//
//     REDIS_88_SERVER=<program> REDISBLOOM_MODULE=<library> bun test/bench/sketches.ts [--rounds 5] [--requests 1000000] [--only CF.ADD]
//
// Ends with status 1 when CF.ADD has less than 0.7 of the throughput of Redis.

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
  options: {
    only: { type: "string", default: "" },
    rounds: { type: "string", default: "5" },
    requests: { type: "string", default: "1000000" },
  },
});
const requests = Number(flags.requests);
const ratioMin = 0.7;
const creations = [
  `CF.RESERVE cf ${4 * requests}`,
  "CMS.INITBYDIM cms 20000 5",
  "TOPK.RESERVE topk 100 2000 5 0.9",
  "TDIGEST.CREATE digest",
];
/** `@` stands for a random integer of 12 digits. */
const works = [
  "CF.ADD cf item:@",
  "CF.EXISTS cf item:@",
  "CMS.INCRBY cms item:@ 1",
  "TOPK.ADD topk item:@",
  "TDIGEST.ADD digest 1@",
].filter((work) => work.startsWith(flags.only));

const program = realServers["redis-8.8"].path;
const library = process.env["REDISBLOOM_MODULE"];
if (program === null || library === undefined) throw new Error("set REDIS_88_SERVER and REDISBLOOM_MODULE");
const place = newPlace();
const [port] = freePorts(1);
const durable = ["--save", "", "--appendonly", "yes", "--appendfsync", "always"];
const command = [program, "--port", `${port}`, "--bind", "127.0.0.1", ...durable, "--loadmodule", library];
const { pid } = place.adopt(Bun.spawn(command, { cwd: place.folder, stdout: "ignore" }));
await until("Redis answers", async () => (await redisCli(port, "PING")) === "PONG");
const [node] = (await Cluster.form(place, 1, { flags: ["--log-segment-size", "64mb"] })).nodes;
const servers = [node, { port, pid }];

const figures = works.map(() => servers.map(() => []));
// The first round warms up.
for (let round = -1; round < Number(flags.rounds); round++) {
  for (const server of servers)
    for (const line of ["FLUSHALL", ...creations]) await redisCli(server.port, ...line.split(" "));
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
const rows = works.map((work, at) =>
  [work].concat([rates[at][0] / rates[at][1], ...rates[at], ...times[at]].map((each) => digits(each))),
);
console.log(table(["command", "ratio", "vlot /s", "Redis /s", "vlot, us of CPU", "Redis, us of CPU"], rows));
process.exit(works[0].startsWith("CF.ADD") && !(rates[0][0] / rates[0][1] >= ratioMin) ? 1 : 0);

async function measure(server, work) {
  const load = [
    "-p",
    `${server.port}`,
    "-c",
    "50",
    "-P",
    "16",
    "-n",
    `${requests}`,
    "-r",
    "1000000000",
    "--csv",
  ];
  const beforeUs = cpuUsOf(server.pid);
  const child = Bun.spawn(["redis-benchmark", ...load, ...work.replaceAll("@", "__rand_int__").split(" ")], {
    stderr: "ignore",
  });
  const lines = (await new Response(child.stdout).text()).trim().split("\n");
  return { rate: Number(lines.at(-1).split('","')[1]), cpuUs: (cpuUsOf(server.pid) - beforeUs) / requests };
}
