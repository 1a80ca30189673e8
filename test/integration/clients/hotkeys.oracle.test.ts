// HOTKEYS in the built executable against Redis 8.8, as a cluster of one node and as a single server.

import { expect } from "bun:test";
import { splitArguments } from "../../../src/base/split-arguments.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const start = "HOTKEYS START METRICS";
const end = "HOTKEYS STOP | HOTKEYS GET";

/** Between bars. No two keys of a report have the same amount, because their order would be open. */
const calls = `
  FLUSHALL | HOTKEYS | HOTKEYS X | HOTKEYS STOP | HOTKEYS RESET | HOTKEYS GET | HOTKEYS GET x | HOTKEYS STOP x | HOTKEYS RESET x
  HOTKEYS START | HOTKEYS START COUNT 1 | ${start} | ${start} 0 | ${start} 3 CPU NET | ${start} x | ${start} 1 | ${start} 1 x
  ${start} 2 CPU | ${start} 2 cpu CPU | ${start} 2 net net | ${start} 1 CPU NET | ${start} 2 NET COUNT 1 | ${start} 1 CPU x y
  ${start} 1 CPU COUNT | ${start} 1 CPU COUNT 0 | ${start} 1 CPU COUNT 65 | ${start} 1 CPU COUNT x | ${start} 1 CPU DURATION 0
  ${start} 1 CPU DURATION 1000001 | ${start} 1 CPU SAMPLE 0 | ${start} 1 CPU SAMPLE 2147483648 | ${start} 1 CPU SLOTS
  ${start} 1 CPU SLOTS 0 | ${start} 1 CPU SLOTS 16385 | ${start} 1 CPU SLOTS 2 1 | ${start} 1 CPU SLOTS 1 x
  ${start} 1 CPU SLOTS 1 16384 | ${start} 1 CPU SLOTS 2 1 1 | ${start} 1 CPU SLOTS 1 1 SLOTS 1 2 | HOTKEYS GET

  ${start} 2 x NET DURATION 1000 | ${start} 1 NET | HOTKEYS START | HOTKEYS RESET | HOTKEYS GET | HOTKEYS STOP | HOTKEYS STOP | HOTKEYS GET
  ${start} 1 NET | SET a 1 | GET a | LPUSH a 1 | GET | PING | MGET {a}1 {a}22 {a}1 | SET large ${"v".repeat(5000)} | GET large
  EVAL "return redis.call('get', '{a}inner')" 1 {a}declared | WATCH watched | UNWATCH | OBJECT ENCODING other | SPUBLISH channel x
  HOTKEYS GET | HOTKEYS STOP | GET a | HOTKEYS GET | HOTKEYS RESET | HOTKEYS GET
  ${start} 1 NET COUNT 5 COUNT 2 | GET a | GET bb | GET ccc | GET large | ${end}
  ${start} 1 CPU | EVAL "for i = 1, 100000 do end" 1 slow | ${end}
  ${start} 2 NET CPU SLOTS 4 15495 3 2 7 COUNT 3 | EVAL "for i = 1, 100000 do end" 1 a | GET b | ${end}
  ${start} 2 NET CPU SAMPLE 2147483647 SLOTS 1 15495 | GET a | GET b | ${end}
  ${start} 1 NET SAMPLE 2147483647 | GET a | ${end} | HOTKEYS RESET | EVAL "return redis.call('hotkeys', 'get')" 0
`
  .split(/[|\n]/)
  .map((line) => line.trim())
  .filter((line) => line !== "");

/** Without times, and without the position of a script's error. */
function comparable(reply) {
  return reply
    .replace(/(-[mu]s\r\n:)\d+/g, "$1time")
    .replace(/(by-cpu-time-us\r\n\*2\r\n.*\r\n.*\r\n:)[1-9]\d*/, "$1time")
    .replace(/ script: .*/, "");
}

async function repliesOf(target, protocol) {
  await target.exchange([["HELLO", protocol]]);
  const replies = [];
  for (const line of calls) replies.push(...(await target.exchange([splitArguments(line)])));
  const [facts] = await target.exchange([
    ["COMMAND", "INFO", "hotkeys|start", "hotkeys|get", "hotkeys|stop"],
  ]);
  await target.close();
  return [facts, ...calls.map((line, at) => `${line.slice(0, 80)}: ${comparable(replies[at])}`)];
}

async function giveAllSlots(path) {
  const redis = await SocketTarget.connect("redis", { path });
  await redis.exchange([["CLUSTER", "ADDSLOTSRANGE", "0", "16383"]]);
  await until("Redis serves", async () =>
    (await redis.exchange([["CLUSTER", "INFO"]]))[0].includes("state:ok"),
  );
  await redis.close();
}

const clusterArgs = ["--cluster-enabled", "yes", "--cluster-port", String(freePorts(1)[0])];

for (const isCluster of [true, false])
  withRedis(
    isCluster ? "HOTKEYS in a cluster" : "HOTKEYS on one server",
    (redis) => {
      scenario("answers as Redis does, in RESP2 and RESP3", async (place) => {
        const path = redis().socketPath;
        const envOf = () => (isCluster ? {} : { VLOT_STANDALONE: "yes" });
        const [cluster] = await Promise.all([
          Cluster.form(place, 1, { envOf }),
          isCluster && giveAllSlots(path),
        ]);
        const address = { host: "127.0.0.1", port: cluster.ports[0] };
        for (const protocol of ["2", "3"]) {
          const ours = await repliesOf(await SocketTarget.connect("vlot", address), protocol);
          expect(ours).toEqual(await repliesOf(await SocketTarget.connect("redis", { path }), protocol));
        }
      });
    },
    { release: "redis-8.8", args: [...(isCluster ? clusterArgs : []), "--bind", "127.0.0.1"] },
  );
