// What a cluster costs and how it answers while it is written to without a pause and its log compacted again and again.
//
//     bun test/bench/sustained.ts [--minutes 1] [--nodes 3] [--keys 100000] [--clients 20] [--rate 0] [--join]
//                                 [--log-max 128000000] [--save-every 0]
//
//     --rate    writes a second of all clients together; 0: as fast as they can
//     --join    one more node joins when a third of the time is over, and has to vote before the end
//     --log-max log-max-file-size in bytes
//     --save-every  so many seconds after a snapshot was made the next one is asked for; 0: when the log has grown
//
// Every key is written once before. Then prints a line for each twentieth of the time, and latencies while a leader's snapshot
// was being made beside those of the rest. Ends with status 1 when a client saw an error, replicas differ, a node that
// joined does not vote, or the disk in use passed what compactor.ts promises.

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { plain } from "../server/test-client.ts";
import { Cluster } from "../support/cluster.ts";
import type { RespClient } from "../support/resp-client.ts";
import { Place } from "../support/scenario.ts";
import { until } from "../support/until.ts";
import type { VlotProcess } from "../support/vlot-process.ts";

const { values: flags } = parseArgs({
  options: {
    minutes: { type: "string", default: "1" },
    nodes: { type: "string", default: "3" },
    keys: { type: "string", default: "100000" },
    clients: { type: "string", default: "20" },
    rate: { type: "string", default: "0" },
    join: { type: "boolean", default: false },
    "log-max": { type: "string", default: "128000000" },
    "save-every": { type: "string", default: "0" },
  },
});
const durationMs = Number(flags.minutes) * 60_000;
const keyCount = Number(flags.keys);
const clientCount = Number(flags.clients);
const logMaxBytes = Number(flags["log-max"]);
const value = "v".repeat(100);
const lineCount = 20;
/** How often it is looked whether a snapshot is being made. */
const lookMs = 50;
/** The log may be so many times what it is compacted at, and the snapshot in force, made and received may all be there. */
const logSizesMax = 6;
const snapshotsMax = 3;

/** Latencies in milliseconds, in buckets a tenth apart of each other's size. */
class Latencies {
  readonly #buckets = new Float64Array(400);
  count = 0;

  note(ms: number): void {
    this.#buckets[Math.max(0, Math.min(399, Math.round(Math.log(ms * 1000) / Math.log(1.05))))]!++;
    this.count++;
  }

  /** `part` in `[0, 1]`. */
  at(part: number): number {
    let left = this.count * part;
    for (let at = 0; at < this.#buckets.length; at++) {
      left -= this.#buckets[at] ?? 0;
      if (left <= 0) return 1.05 ** at / 1000;
    }
    return Infinity;
  }

  toString(): string {
    const [p50, p99, p999] = [0.5, 0.99, 0.999].map((part) => this.at(part).toFixed(2));
    return `p50 ${p50} ms, p99 ${p99} ms, p99.9 ${p999} ms of ${this.count}`;
  }
}

const place = new Place();
const problems: string[] = [];
const calm = new Latencies();
const compacting = new Latencies();
let line = new Latencies();
let isCompacting = false;
let isOver = false;
let diskBytesMax = 0;

try {
  await run();
} finally {
  await place.end();
  if (problems.length === 0) place.remove();
}
for (const problem of problems) console.log(`WRONG: ${problem}`);
process.exit(problems.length === 0 ? 0 : 1);

async function run(): Promise<void> {
  const cluster = await Cluster.form(place, Number(flags.nodes), {
    flags: ["--log-max-file-size", String(logMaxBytes), "--log-segment-size", "64mb"],
  });
  const leader = await cluster.leader();
  const clients = await Promise.all(Array.from({ length: clientCount }, () => leader.connect(60_000)));
  await fill(clients);
  console.log(`${keyCount} keys written; ${clientCount} clients write for ${flags.minutes} minutes`);
  const writing = Promise.all(clients.map((client, at) => write(client, at)));
  const looking = look(leader);
  const joining = flags.join ? joinLater(cluster) : null;
  for (let at = 1; at <= lineCount; at++) {
    await Bun.sleep(durationMs / lineCount);
    report(cluster, at);
  }
  const joined = await joining;
  isOver = true;
  await Promise.all([writing, looking]);
  console.log(`without a snapshot in the making   ${calm}\nwhile one was being made           ${compacting}`);
  console.log(`p99 while one was being made: ${(compacting.at(0.99) / calm.at(0.99)).toFixed(2)} x the rest`);
  console.log(
    `${await leader.field("snapshots_created")} snapshots; disk ${megabytes(diskBytesMax)} MB at most`,
  );
  if (joined !== null) console.log(joined);
  await checkReplicas(cluster);
}

async function fill(clients: readonly RespClient[]): Promise<void> {
  const pipeline = 200;
  for (let key = 0; key < keyCount; key += pipeline) {
    const client = clients[(key / pipeline) % clients.length]!;
    const calls = [];
    for (let at = key; at < Math.min(key + pipeline, keyCount); at++)
      calls.push(client.call("SET", `key:${at}`, value));
    if ((key / pipeline) % clients.length === clients.length - 1) await Promise.all(calls);
    else void Promise.all(calls);
  }
}

async function write(client: RespClient, at: number): Promise<void> {
  const pauseMs = flags.rate === "0" ? 0 : (1000 * clientCount) / Number(flags.rate);
  let dueMs = performance.now() + (pauseMs * at) / clientCount;
  let random = at + 1;
  while (!isOver) {
    if (pauseMs > 0) {
      await Bun.sleep(Math.max(0, dueMs - performance.now()));
      dueMs = Math.max(dueMs + pauseMs, performance.now() - 1000);
    }
    random = (random * 48_271) % 0x7fff_ffff;
    const startedMs = performance.now();
    const wasCompacting = isCompacting;
    const reply = plain(await client.call("SET", `key:${random % keyCount}`, value));
    const tookMs = performance.now() - startedMs;
    if (reply !== "OK") problems.push(`a client was told ${String(reply)}`);
    line.note(tookMs);
    (wasCompacting || isCompacting ? compacting : calm).note(tookMs);
  }
}

async function look(leader: VlotProcess): Promise<void> {
  const client = await leader.connect(60_000);
  const pauseMs = Number(flags["save-every"]) * 1000;
  let calmSinceMs = performance.now();
  while (!isOver) {
    const info = String(plain(await client.call("INFO", "raft")));
    isCompacting = info.includes("raft_snapshot_in_progress:yes");
    if (isCompacting) calmSinceMs = performance.now();
    else if (pauseMs > 0 && performance.now() - calmSinceMs > pauseMs) await client.call("BGSAVE");
    await Bun.sleep(lookMs);
  }
}

async function joinLater(cluster: Cluster): Promise<string> {
  await Bun.sleep(durationMs / 3);
  const startedMs = performance.now();
  const node = await cluster.grow();
  const reply = await node.ask("RAFT.CLUSTER", "JOIN", cluster.addresses[0] ?? "");
  if (reply !== "OK") problems.push(`the node that joined was told ${String(reply)}`);
  await until("it votes", async () => (await node.field("is_voting")) === "yes" || null, {
    stallMs: durationMs,
  });
  return `a node joined and voted after ${((performance.now() - startedMs) / 1000).toFixed(1)} s`;
}

function report(cluster: Cluster, at: number): void {
  const disks = cluster.nodes.map(({ directory }) => bytesIn(directory));
  const snapshotBytes = Math.max(...cluster.nodes.map(({ directory }) => bytesIn(directory, /snapshot$/)));
  const diskBytes = Math.max(...disks);
  diskBytesMax = Math.max(diskBytesMax, diskBytes);
  const boundBytes = logSizesMax * Math.max(logMaxBytes, snapshotBytes) + snapshotsMax * snapshotBytes;
  if (diskBytes > boundBytes)
    problems.push(`${megabytes(diskBytes)} MB of disk in use, promised were ${megabytes(boundBytes)}`);
  const memory = cluster.nodes.map((node) => megabytes(node.residentBytes)).join(" ");
  const perSecond = Math.round(line.count / (durationMs / lineCount / 1000));
  console.log(
    `${String(at).padStart(2)}: ${perSecond}/s, ${line}; disk ${disks.map(megabytes).join(" ")} MB, memory ${memory} MB`,
  );
  line = new Latencies();
}

async function checkReplicas(cluster: Cluster): Promise<void> {
  const digests = await cluster.digests();
  if (new Set(digests).size !== 1) problems.push(`replicas differ: ${digests.join(" ")}`);
  else console.log(`all ${digests.length} replicas are equal`);
}

/** Bytes of the files below `directory` whose names match. A file may go meanwhile. */
function bytesIn(directory: string, names: RegExp = /./): number {
  const files = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((name) =>
    names.test(name),
  );
  return files.reduce((sum, name) => {
    const found = statSync(join(directory, name), { throwIfNoEntry: false });
    return sum + (found?.isFile() === true ? found.size : 0);
  }, 0);
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(0);
}
