// What a gateway costs and saves, on three nodes: the leader's CPU time beside Redis, the latency beside a direct connection, the pause at a
// failover beside a follower's client, and the idle memory beside a node.

import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { realServers } from "../../differential/targets/real-servers.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { RespClient } from "../../support/resp-client.ts";
import type { Place } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { type Figure, warmUp } from "./measurement.ts";
import type { Options, Report } from "./options.ts";
import { compare } from "./rounds.ts";
import {
  ask,
  type Build,
  newPlace,
  remove,
  type Server,
  type ServerProcess,
  startRedis,
  startVlot,
} from "./servers.ts";
import { median, type Ratio, ratioOf } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";
import { ownMemoryBytes } from "./usage.ts";
import { workOf } from "./works.ts";

const busyWorks = [workOf("set", 200, 1), workOf("get", 200, 1)];
const loneWork = workOf("set", 1, 1);
const killsInRound = 5;
/** Of each client before a kill, so that the code for forwarding is compiled. */
const writesBeforeKill = 500;
const replyTimeoutMs = 15_000;
/** A process has freed the memory of its start by then. */
const idleMs = 15_000;

/** One target, with the figures of each round. */
interface Result {
  readonly what: string;
  readonly ours: readonly number[];
  readonly theirs: readonly number[];
  /** The greatest ratio that passes; left out for a figure without a target. */
  readonly limit?: number;
}

/** Measures the first build. */
export async function gateway(options: Options): Promise<Report> {
  const { path, variable } = realServers["redis-8.8"];
  if (path === null)
    throw new Error(`the section gateway needs ${variable}; see docs/internals/contributing.md`);
  const results = [...(await underLoad(options, path)), ...(await idleAndFailover(options))];
  const rows = results.map(({ what, ours, theirs, limit }) => {
    const ratio: Ratio = ratioOf(ours, theirs);
    const mark = limit === undefined || ratio.median <= limit ? "" : "MISSED ";
    return [mark + what, digits(median(ours)), digits(median(theirs)), ratioText(ratio), String(limit ?? "")];
  });
  return {
    title: "A gateway in front of three nodes; Redis is 8.8 with appendfsync always",
    text: table(["", "gateway", "beside", "ratio", "limit"], rows),
    figures: results,
    areKept: !rows.some(([what]) => what!.startsWith("MISSED")),
  };
}

async function underLoad(options: Options, redisPath: string): Promise<Result[]> {
  const build = options.builds[0]!;
  const direct = await startVlot("direct", build, 3);
  const place = newPlace();
  const own = await startGateway(place, build, await direct.processes());
  // The load goes to the first process, so the leader is the second.
  const through: Server = {
    ...direct,
    name: "gateway",
    processes: async () => [own, ...(await direct.processes())],
  };
  const redis = await startRedis("redis", "always", redisPath);
  const loads = [...busyWorks, loneWork].map(({ load }) => load);
  for (const server of [direct, through, redis]) await options.alone(() => warmUp(server, loads));
  const busy = await compare([through, redis], busyWorks, options);
  const lone = await compare([through, direct], [loneWork], options);
  await Promise.all([remove(place), direct.stop(), redis.stop()]);
  const medianUs = (server: string): number[] =>
    lone.figures(loneWork, server).map(({ p50Ms }) => p50Ms * 1000);
  return [
    ...busyWorks.flatMap((work) => {
      const figures = busy.figures(work, "gateway");
      const theirs = cpuUsOfProcess(busy.figures(work, "redis"), 0);
      return [
        {
          what: `${work.name}: the leader's CPU us, beside Redis`,
          ours: cpuUsOfProcess(figures, 1),
          theirs,
          limit: 0.6,
        },
        {
          what: `${work.name}: the gateway's CPU us, beside Redis`,
          ours: cpuUsOfProcess(figures, 0),
          theirs,
        },
      ];
    }),
    {
      what: `${loneWork.name}: median us, beside a direct connection`,
      ours: medianUs("gateway"),
      theirs: medianUs("direct"),
      limit: 1.4,
    },
  ];
}

function cpuUsOfProcess(figures: readonly Figure[], at: number): number[] {
  return figures.map(({ cpuUs }) => cpuUs[at]!);
}

async function idleAndFailover({ alone, builds, rounds }: Options): Promise<Result[]> {
  const build = builds[0]!;
  const memory = { ours: [] as number[], theirs: [] as number[] };
  const pause = { ours: [] as number[], theirs: [] as number[] };
  for (let round = 1; round <= rounds; round++) {
    console.error(
      `round ${round} of ${rounds}: idle memory, then the leader is killed ${killsInRound} times`,
    );
    const place = newPlace();
    const cluster = await Cluster.form(place, 3, { executable: build.path, flags: ["--standalone", "yes"] });
    const own = await startGateway(place, build, cluster.nodes);
    await Bun.sleep(idleMs);
    memory.ours.push(ownMemoryBytes(own.pid) / 1e6);
    memory.theirs.push(median(cluster.nodes.map(({ pid }) => ownMemoryBytes(pid) / 1e6)));
    const kills: (readonly number[])[] = [];
    await alone(async () => {
      for (let kill = 0; kill < killsInRound; kill++) kills.push(await pausesAtKill(cluster, own.port));
    });
    for (const [ours = Number.NaN, ...followers] of kills) {
      pause.ours.push(ours);
      pause.theirs.push(median(followers));
    }
    await remove(place);
  }
  return [
    { what: "ms of pause at kill -9 of the leader, beside the followers' clients", ...pause, limit: 1.2 },
    { what: "MB of own memory when idle, beside a node", ...memory, limit: 1 },
  ];
}

/**
 * Kills the leader while one client writes through the gateway and one through each follower. Returns the milliseconds from the kill to each
 * client's first acknowledgement of a write that it sent afterwards, the gateway's client first.
 */
async function pausesAtKill(cluster: Cluster, gatewayPort: number): Promise<number[]> {
  const leader = await cluster.settled();
  await until("the gateway has a link to every node", async () => {
    const infos = await Promise.all(cluster.ports.map((port) => ask(port, "INFO", "gateways")));
    return infos.every((info) => String(info).includes("via=0"));
  });
  const ports = [gatewayPort, ...cluster.others(leader).map(({ port }) => port)];
  const clients = await Promise.all(
    ports.map((port) => RespClient.connect(port, { timeoutMs: replyTimeoutMs })),
  );
  for (let count = 0; count < writesBeforeKill; count++) await Promise.all(clients.map(write));
  let killedMs = Infinity;
  const pauses = clients.map(async (client) => {
    for (let sentMs = 0; sentMs <= killedMs; await write(client)) sentMs = performance.now();
    client.close();
    return performance.now() - killedMs;
  });
  const killed = leader.kill();
  killedMs = performance.now();
  const pausesMs = await Promise.all(pauses);
  await killed;
  await leader.start();
  return pausesMs;
}

async function write(client: RespClient): Promise<void> {
  const reply = await client.call("INCR", "writes");
  if (reply.kind !== "integer") throw new Error(`INCR has answered ${JSON.stringify(reply)}`);
}

/** Resolves when the gateway serves. */
async function startGateway(
  place: Place,
  build: Build,
  nodes: readonly { readonly port: number }[],
): Promise<ServerProcess> {
  const [port = 0] = freePorts(1);
  const members = nodes.map((node) => `127.0.0.1:${node.port}`).join();
  const flags = ["--role", "gateway", "--join", members, "--port", String(port), "--bind", "127.0.0.1"];
  const log = openSync(join(place.folder, "gateway.log"), "a");
  const { pid } = place.adopt(
    Bun.spawn([build.path, ...flags], { stdin: "ignore", stdout: log, stderr: log }),
  );
  closeSync(log);
  await until("the gateway serves", async () => typeof (await ask(port, "DBSIZE")) === "number");
  return { port, pid };
}
