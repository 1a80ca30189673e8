// A cache that lives from eviction, on vlot and on redis-server with room for as many keys: how many reads find their key.
//
//     bun test/bench/cache.ts [--policy allkeys-lru] [--keys 600000] [--room 100] [--operations 3000000] [--nodes 1] [--seed 7]
//                            [--via leader]
//
//     --keys    different keys that are asked for, by a Zipf distribution of exponent 1
//     --room    megabytes that vlot's maxmemory leaves for the data
//     --via     follower: all clients are connected to one, which answers reads itself, so that the leader does not know of them
//
// Each operation reads a key and writes it when it is not there, as programs do in front of a database. Prints the share of hits in the
// second half of the operations, the most memory that vlot has taken beside its limit, and latencies. All keys of volatile policies
// have the same time to live.

import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { SeededRandom } from "../../src/base/random.ts";
import { RedisServer } from "../differential/targets/redis-server.ts";
import { plain } from "../server/test-client.ts";
import { Cluster } from "../support/cluster.ts";
import { freePorts } from "../support/free-ports.ts";
import type { RespClient } from "../support/resp-client.ts";
import { Place } from "../support/scenario.ts";

const { values: flags } = parseArgs({
  options: {
    policy: { type: "string", default: "allkeys-lru" },
    keys: { type: "string", default: "600000" },
    room: { type: "string", default: "100" },
    operations: { type: "string", default: "3000000" },
    nodes: { type: "string", default: "1" },
    seed: { type: "string", default: "7" },
    via: { type: "string", default: "leader" },
  },
});
const keyCount = Number(flags.keys);
const operations = Number(flags.operations);
const pipelined = 200;
const connections = 10;
const deadline = flags.policy.startsWith("volatile") ? ["EX", "100000"] : [];
const text = "v".repeat(400);
const sums = cumulativeWeights(keyCount);

interface Outcome {
  readonly hitShare: number;
  readonly keysLeft: number;
  readonly perSecond: number;
  readonly memoryBytesMax: number;
  readonly residentBytesMax: number;
  readonly p50Ms: number;
  readonly p999Ms: number;
}

const place = new Place();
try {
  await run();
} finally {
  await place.end();
  place.remove();
}
process.exit(0);

async function run(): Promise<void> {
  const cluster = await Cluster.form(place, Number(flags.nodes), {
    flags: ["--log-segment-size", "64mb", "--follower-proxy", "yes"],
  });
  const leader = await cluster.leader();
  const asked = flags.via === "leader" ? leader : cluster.others(leader)[0]!;
  const control = await leader.connect(60_000);
  const limitBytes = (await usedBytes(control)) + Number(flags.room) * 1e6;
  await control.call("CONFIG", "SET", "maxmemory", String(limitBytes), "maxmemory-policy", flags.policy);
  const own = await measure(control, () => asked.connect(60_000), leader.pid);
  report("vlot", own);
  console.log(
    `  memory at most ${(own.memoryBytesMax / limitBytes).toFixed(2)} x maxmemory, resident ${(own.residentBytesMax / limitBytes).toFixed(2)} x; replicas equal: ${new Set(await cluster.digests()).size === 1}`,
  );
  const [port = 0] = freePorts(1);
  const redis = await RedisServer.start({ args: ["--port", String(port)] });
  place.atEnd(() => redis.stop());
  const theirs = await place.connect(port);
  await theirs.call("CONFIG", "SET", "maxmemory", String(await bytesFor(own.keysLeft, theirs)));
  await theirs.call("CONFIG", "SET", "maxmemory-policy", flags.policy);
  report("redis", await measure(theirs, () => place.connect(port)));
}

/** What redis-server takes for so many keys. */
async function bytesFor(count: number, client: RespClient): Promise<number> {
  const before = await usedBytes(client);
  const trial = 50_000;
  for (let at = 0; at < trial; at += pipelined)
    await client.pipeline(Array.from({ length: pipelined }, (_, more) => write(at + more)));
  const bytes = ((await usedBytes(client)) - before) / trial;
  await client.call("FLUSHALL");
  return Math.round(before + bytes * count);
}

async function measure(control: RespClient, connect: () => Promise<RespClient>, pid = 0): Promise<Outcome> {
  const clients = await Promise.all(Array.from({ length: connections }, connect));
  const latencies: number[] = [];
  let [hits, reads, memoryBytesMax, residentBytesMax, isOver] = [0, 0, 0, 0, false];
  const looking = (async () => {
    for (; !isOver; await Bun.sleep(50)) {
      memoryBytesMax = Math.max(memoryBytesMax, await usedBytes(control));
      residentBytesMax = Math.max(residentBytesMax, anonymousBytes(pid));
    }
  })();
  const startedMs = performance.now();
  await Promise.all(
    clients.map(async (client, at) => {
      const random = new SeededRandom(Number(flags.seed) * 100 + at);
      for (let done = 0; done < operations / connections; done += pipelined) {
        const keys = Array.from({ length: pipelined }, () => draw(random));
        const sentMs = performance.now();
        const replies = await client.pipeline(keys.map((key) => ["GET", `key:${key}`]));
        const missed = new Set(keys.filter((_, item) => plain(replies[item]!) === null));
        if (missed.size > 0) {
          const refused = (await client.pipeline([...missed].map(write)))
            .map(plain)
            .find((it) => it !== "OK");
          if (refused !== undefined) throw new Error(`a write was refused: ${String(refused)}`);
        }
        latencies.push(performance.now() - sentMs);
        if (done < operations / connections / 2) continue;
        reads += keys.length;
        hits += replies.filter((reply) => plain(reply) !== null).length;
      }
    }),
  );
  const tookMs = performance.now() - startedMs;
  isOver = true;
  await looking;
  latencies.sort((a, b) => a - b);
  return {
    hitShare: hits / reads,
    keysLeft: Number(await control.ask("DBSIZE")),
    perSecond: (operations / tookMs) * 1000,
    memoryBytesMax,
    residentBytesMax,
    p50Ms: latencies[Math.floor(latencies.length * 0.5)] ?? 0,
    p999Ms: latencies[Math.floor(latencies.length * 0.999)] ?? 0,
  };
}

function report(name: string, { hitShare, keysLeft, perSecond, p50Ms, p999Ms }: Outcome): void {
  console.log(
    `${name.padEnd(6)} ${(hitShare * 100).toFixed(1)} % hits with ${keysLeft} keys, ${Math.round(perSecond)} operations/s; a pipeline of ${pipelined}: p50 ${p50Ms.toFixed(1)} ms, p99.9 ${p999Ms.toFixed(1)} ms`,
  );
}

function write(key: number): string[] {
  return ["SET", `key:${key}`, text.slice(0, 100 + (key % 300)), ...deadline];
}

async function usedBytes(client: RespClient): Promise<number> {
  return Number(/used_memory:(\d+)/.exec(String(await client.ask("INFO", "memory")))?.[1]);
}

/** What a process has of memory beside what files hold too, which the system can take back; 0 for none. */
function anonymousBytes(pid: number): number {
  if (pid === 0) return 0;
  return 1024 * Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
}

function draw(random: SeededRandom): number {
  const wanted = (random.uint32() / 2 ** 32) * (sums[keyCount - 1] ?? 0);
  let low = 0;
  let high = keyCount - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sums[middle] ?? 0) < wanted) low = middle + 1;
    else high = middle;
  }
  return low;
}

function cumulativeWeights(count: number): Float64Array {
  const weights = new Float64Array(count);
  let sum = 0;
  for (let at = 0; at < count; at++) weights[at] = sum += 1 / (at + 1);
  return weights;
}
