// What an application with few requests in flight and no pipelines sees: the cost of one log entry, also right after a start and a failover.

import { join } from "node:path";
import { realServers } from "../../differential/targets/real-servers.ts";
import { freePorts } from "../../support/free-ports.ts";
import { RespClient } from "../../support/resp-client.ts";
import { until } from "../../support/until.ts";
import { ask, newPlace, remove, startRedis, startVlot } from "./servers.ts";
import { median, ratioOf } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";
import { cpuUsOf } from "./usage.ts";

const [floor, redis] = ["the floor", "Redis"];
const firstCount = 2000;
/** After so many writes, the runtime has compiled nearly all that it will. */
const warmUpCount = 20_000;
const requestsPerSecond = 2000;
const firstScriptCount = 500;
const lockCount = 10;

const rows = {
  set: "SET, one client: ms",
  eight: "SET, eight clients: ms",
  get: "GET, one client: ms",
  first: `the first ${firstCount} SETs: ms`,
  firstP99: "their p99: ms",
  failover: `the first ${firstCount} after a failover: ms`,
  firstScripts: `the first ${firstScriptCount} lock scripts: CPU us`,
  scripts: "later lock scripts: CPU us",
};

export async function fewClients({ alone, builds, rounds, seconds }) {
  const figures = {};
  const note = (server, row, value) => ((figures[server] ??= {})[row] ??= []).push(value);
  await alone(async () => {
    const starts = [
      startFloor,
      () => startRedis(redis, "always", realServers["redis-8.8"].path ?? undefined),
      ...builds.flatMap((build) =>
        [3, 1].map((count) => () => startVlot(nameOf(build, count), build, count)),
      ),
    ];
    const servers = [];
    for (const start of starts) servers.push(await startAndWarmUp(start, note));
    for (let round = 0; round < rounds; round++)
      for (const server of round % 2 === 0 ? servers : servers.toReversed())
        await measureRound(server, Math.ceil(seconds * requestsPerSecond), note);
    for (const server of servers) await measureFailoverAndStop(server, note);
  });
  const names = Object.keys(figures);
  const medians = Object.entries(rows).map(([row, title]) =>
    [title].concat(names.map((name) => (figures[name][row] ? digits(median(figures[name][row])) : ""))),
  );
  const ratios = builds.map((build) => ratioTable(build, figures));
  return {
    title: "Few clients without pipelines: mean latency, and the CPU time of the leader",
    text: [table(["", ...names], medians), ...ratios].join("\n\n"),
    figures,
  };
}

function nameOf(build, count) {
  return `${build.name}, ${count === 1 ? "one node" : "three nodes"}`;
}

function ratioTable(build, figures) {
  const [three, one] = [3, 1].map((count) => figures[nameOf(build, count)]);
  const later = [median(three.set)];
  const ratios = [
    ["SET of one client on three nodes, beside the floor", three.set, figures[floor].set],
    ["the same on one node, beside Redis", one.set, figures[redis].set],
    ["the first SETs on three nodes, beside later ones", three.first, later],
    ["the first SETs after a failover, beside later ones", three.failover, later],
    ["CPU time of a lock script on one node, beside Redis", one.scripts, figures[redis].scripts],
    ["the same on the leader of three nodes", three.scripts, figures[redis].scripts],
  ];
  return table(
    [build.name, "times"],
    ratios.map(([title, ours, theirs]) => [title, ratioText(ratioOf(ours, theirs))]),
  );
}

async function startFloor() {
  const place = newPlace();
  const ports = freePorts(3);
  const processes = [];
  for (const port of ports.toReversed()) {
    const args = [port, join(place.folder, String(port)), ...(port === ports[0] ? ports.slice(1) : [])];
    const command = [process.execPath, join(import.meta.dir, "bare-replication.ts"), ...args.map(String)];
    const child = place.adopt(Bun.spawn(command, { stdout: "pipe" }));
    await child.stdout.getReader().read();
    processes.unshift({ port, pid: child.pid });
  }
  return { name: floor, processes: () => Promise.resolve(processes), stop: () => remove(place) };
}

async function startAndWarmUp(start, note) {
  const server = await start();
  const [leader] = await server.processes();
  const first = await latencyOf(leader.port, "set", 1, firstCount);
  note(server.name, "first", first.meanMs);
  note(server.name, "firstP99", first.p99Ms);
  await latencyOf(leader.port, "set", 1, warmUpCount - firstCount);
  await latencyOf(leader.port, "get", 1, warmUpCount);
  if (server.name === floor) return server;
  note(server.name, "firstScripts", await scriptCpuUs(leader, firstScriptCount));
  await scriptCpuUs(leader, warmUpCount / 2);
  return server;
}

async function measureRound(server, count, note) {
  const [leader] = await server.processes();
  note(server.name, "set", (await latencyOf(leader.port, "set", 1, count)).meanMs);
  note(server.name, "eight", (await latencyOf(leader.port, "set", 8, 4 * count)).meanMs);
  note(server.name, "get", (await latencyOf(leader.port, "get", 1, 2 * count)).meanMs);
  if (server.name !== floor) note(server.name, "scripts", await scriptCpuUs(leader, count));
}

async function measureFailoverAndStop(server, note) {
  const [leader, ...followers] = await server.processes();
  if (server.name !== floor && followers.length > 0) {
    process.kill(leader.pid, "SIGKILL");
    const { port } = await until("a new leader", async () => {
      for (const each of followers) if ((await ask(each.port, "SET", "a", "b")) === "OK") return each;
      return null;
    });
    note(server.name, "failover", (await latencyOf(port, "set", 1, firstCount)).meanMs);
  }
  await server.stop();
}

async function latencyOf(port, test, clients, requests) {
  const flags = ["-p", port, "-t", test, "-c", clients, "-n", requests, "-r", 100_000, "--csv"].map(String);
  const child = Bun.spawn(["redis-benchmark", ...flags], { stderr: "ignore" });
  const output = await new Response(child.stdout).text();
  if ((await child.exited) !== 0) throw new Error(`redis-benchmark has failed: ${output}`);
  // The row ends with the mean, the minimum, p50, p95, p99 and the maximum.
  const row = output.trim().replaceAll('"', "").split(",").map(Number);
  return { meanMs: row.at(-6), p99Ms: row.at(-2) };
}

/** A reentrant lock as client libraries have it. Each lock has scripts of its own, and they are sent as text. */
function lockScripts(number) {
  const held = `local lock, owner = KEYS[1], ARGV[1] .. ':${number}' local isHeld = redis.call('hexists', lock, owner) == 1`;
  return [
    `${held} if not isHeld and redis.call('exists', lock) == 1 then return redis.call('pttl', lock) end
     redis.call('hincrby', lock, owner, 1) redis.call('pexpire', lock, ARGV[2]) return 0`,
    `${held} if not isHeld then return -1 end
     if redis.call('hincrby', lock, owner, -1) == 0 then redis.call('del', lock) end return 0`,
  ];
}

const scripts = Array.from({ length: lockCount }, (_, number) => lockScripts(number)).flat();

/** The CPU time for each of `count` scripts, which take and release locks in turn. */
async function scriptCpuUs({ port, pid }, count) {
  const client = await RespClient.connect(port);
  const beforeUs = cpuUsOf(pid);
  for (let at = 0; at < count + (count % 2); at++) {
    const reply = await client.ask("EVAL", scripts[at % scripts.length], "1", "lock", "owner", "30000");
    if (reply !== 0) throw new Error(`a lock script has answered ${String(reply)}`);
  }
  client.close();
  return (cpuUsOf(pid) - beforeUs) / count;
}
