// `npm run figures`: measures the guide's set-up beside Redis and etcd, and writes the table into README.md and performance.md. It takes about
// six minutes, and needs a quiet machine, REDIS_88_SERVER, and etcd on the PATH or in ETCD.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { vlotVersion } from "../../../src/base/version.ts";
import { realServers } from "../../differential/targets/real-servers.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { DistantSite } from "../parts/distant-site.ts";
import { keyName } from "../parts/fill.ts";
import { median } from "../parts/statistics.ts";
import { startEtcd, startRedis, startVlot } from "./rivals.ts";

const root = join(import.meta.dir, "../../..");
const pages = ["README.md", "docs/reference/performance.md"];
const roundTripMs = 1;
const rounds = 5;
const seconds = { warmUp: 3, round: 2 };
const keyCount = 100_000;
const failureCount = 9;
/** A process has freed the memory of its start by then. */
const idleMs = 20_000;

const failures = [
  { title: "pause when the leader's machine goes silent", signal: "SIGSTOP" },
  { title: "pause at `kill -9` of the leader", signal: "SIGKILL" },
];

let nextKey = 0;
const keysOf = (length) => Array.from({ length }, () => keyName((nextKey = (nextKey + 7919) % keyCount)));
const set = (length) => (client) => client.set(keysOf(length));
const get = (client) => client.get(keysOf(1)[0]);

/** A load of one client is reported as its latency. */
const loads = [
  { title: "`SET`, one client", clientCount: 1, pipeline: 1, send: set(1) },
  { title: "`GET`, one client", clientCount: 1, pipeline: 1, send: get },
  { title: "`SET`, 50 clients", clientCount: 50, pipeline: 1, send: set(1) },
  { title: "`GET`, 50 clients", clientCount: 50, pipeline: 1, send: get },
  { title: "`SET`, 50 clients with pipelines of 16", clientCount: 50, pipeline: 16, send: set(16) },
];

const etcdPath = Bun.which(process.env.ETCD ?? "etcd");
if (etcdPath === null || realServers["redis-8.8"].path === null) {
  console.error("figures: set REDIS_88_SERVER and ETCD. conda-forge has both, as redis-server=8.8 and etcd.");
  process.exit(2);
}

const site = new DistantSite();
const vlot = await startVlot(site, { name: "vlot", path: vlotExecutable() });
await site.setRoundTrip(roundTripMs);
const size = await idleSizeOf(vlot);
const systems = [
  vlot,
  await startRedis(site, "one Redis", 0),
  await startRedis(site, "Redis with `WAITAOF`", 2),
  await startEtcd(site, etcdPath),
];
const loadRows = [];
for (const load of loads) loadRows.push([load.title, ...(await cellsOf(load))]);
const failureRows = [];
for (const { title, signal } of failures) {
  const cells = [];
  for (const system of systems) cells.push(await pauseOf(system, signal));
  failureRows.push([title, ...cells]);
}
await site.stop();
publish([...failureRows, ...loadRows]);
process.exit(0);

async function idleSizeOf({ cluster, gateway }) {
  await Bun.sleep(idleMs);
  const node = Math.round(median(cluster.nodes.map(({ pid }) => anonymousMegabytesOf(pid))));
  return `An idle node has ${node} MB of memory beside the executable's pages, and a gateway ${Math.round(anonymousMegabytesOf(gateway.child.pid))} MB.`;
}

function anonymousMegabytesOf(pid) {
  return (Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))[1]) * 1024) / 1e6;
}

/** The systems take turns, after one round that warms them up. */
async function cellsOf(load) {
  console.error(load.title);
  const measured = systems.filter(({ hasPipelines }) => hasPipelines || load.pipeline === 1);
  const rates = new Map(measured.map((system) => [system, []]));
  for (const system of measured) await rateOf(system, load, seconds.warmUp);
  for (let round = 0; round < rounds; round++)
    for (const system of measured) rates.get(system).push(await rateOf(system, load, seconds.round));
  return systems.map((system) => {
    if (!rates.has(system)) return "";
    const rate = median(rates.get(system));
    return load.clientCount === 1 ? timeText(1000 / rate) : `${rounded(rate)}/s`;
  });
}

async function rateOf(system, { clientCount, pipeline, send }, duration) {
  const clients = [];
  while (clients.length < clientCount) clients.push(await system.connect());
  const startMs = performance.now();
  let count = 0;
  await Promise.all(
    clients.map(async (client) => {
      for (; performance.now() - startMs < 1000 * duration; count += pipeline) await send(client);
    }),
  );
  const rate = (1000 * count) / (performance.now() - startMs);
  for (const client of clients) client.close();
  return rate;
}

/** From the signal until a write that was sent after it is acknowledged. */
async function pauseOf(system, signal) {
  if (system.beforeFailure === undefined) return "";
  console.error(`${system.name}: ${signal}`);
  const pausesMs = [];
  while (pausesMs.length < failureCount) {
    const { pid, write, recover } = await system.beforeFailure();
    for (const untilMs = performance.now() + 2000; performance.now() < untilMs;) await write();
    const startMs = performance.now();
    process.kill(pid, signal);
    await write();
    pausesMs.push(performance.now() - startMs);
    await recover(signal);
  }
  return timeText(median(pausesMs));
}

function rounded(number) {
  return Number(number.toPrecision(2)).toLocaleString("en");
}

function timeText(ms) {
  return ms < 1000 ? `${rounded(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

function versionOf(executable) {
  return /\d+\.\d+/.exec(Bun.spawnSync([executable, "--version"]).stdout.toString())[0];
}

function publish(rows) {
  const head = [
    "",
    `vlot ${vlotVersion}`,
    ...systems.slice(1, -1).map(({ name }) => name),
    `etcd ${versionOf(etcdPath)}`,
  ];
  const lines = [head, head.map(() => "---"), ...rows].map((cells) =>
    `| ${cells.join(" | ")} |`.replaceAll("  ", " "),
  );
  const text = `${lines.join("\n")}\n\n${size}\n`;
  console.log(text);
  for (const page of pages.map((path) => join(root, path))) {
    const old = readFileSync(page, "utf8");
    const from = old.indexOf("\n", old.indexOf("<!-- figures: ")) + 1;
    writeFileSync(page, old.slice(0, from) + text + old.slice(old.indexOf("<!-- figures end -->")));
  }
}
