// How fast a keyspace goes to a file as the chunks of a snapshot, and back: `bun test/bench/snapshot.ts [keys] [rounds]`.
// Beside it redis-server with an RDB file of the same data, uncompressed and without a checksum, as the chunks are. Both sync
// what they save, and load in a new process what the system still has in memory; they take turns, and medians are printed.

import {
  closeSync,
  fsyncSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SeededRandom } from "../../src/base/random.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader } from "../../src/keyspace/snapshots/snapshot.ts";
import { freePorts } from "../support/free-ports.ts";
import { redisCli } from "../support/redis-cli.ts";
import { until } from "../support/until.ts";

// The process that loads: `bun test/bench/snapshot.ts load <file>` prints how many seconds it took.
if (process.argv[2] === "load") {
  console.log(load(process.argv[3] ?? ""));
  process.exit(0);
}

const keyCount = Number(process.argv[2] ?? 1_000_000);
const rounds = Number(process.argv[3] ?? 5);
const valueBytes = 100;

const folder = mkdtempSync(join(tmpdir(), "vlot-bench-"));
const snapshotPath = join(folder, "vlot.snapshot");
const rdbPath = join(folder, "dump.rdb");
const redisLogPath = join(folder, "redis.log");
const [redisPort = 0] = freePorts(1);
let redis: Bun.Subprocess | null = null;
process.on("exit", () => {
  redis?.kill("SIGKILL");
  rmSync(folder, { recursive: true, force: true });
});
process.on("SIGINT", () => process.exit(130));

const random = new SeededRandom(1);
const noise = Buffer.from(Array.from({ length: 1_000_000 }, () => random.below(256)));
const keyspace = new Keyspace(databaseCount);
keyspace.beginEntry(1_700_000_000_000);
for (let index = 0; index < keyCount; index++) {
  const from = random.below(noise.length - valueBytes);
  keyspace.db(0).set(Buffer.from(`key:${index}`).latin1Slice(), noise.latin1Slice(from, from + valueBytes));
}

const seconds: Record<"save" | "load" | "redisSave" | "redisLoad", number[]> = {
  save: [],
  load: [],
  redisSave: [],
  redisLoad: [],
};
await startRedis();
await fillRedis();
await saveRedis();
for (let round = 1; round <= rounds; round++) {
  console.error(`round ${round} of ${rounds}`);
  await stopRedis();
  Bun.gc(true);
  seconds.save.push(save());
  seconds.load.push(await loadElsewhere());
  seconds.redisLoad.push(await startRedis());
  seconds.redisSave.push(await saveRedis());
}
console.log(`${keyCount.toLocaleString("en")} keys, values of ${valueBytes} bytes, medians of ${rounds}`);
print("vlot save", seconds.save, snapshotPath);
print("redis SAVE", seconds.redisSave, rdbPath);
print("vlot load", seconds.load, snapshotPath);
print("redis load", seconds.redisLoad, rdbPath);
process.exit(0);

function save(): number {
  const startedNs = Bun.nanoseconds();
  const file = openSync(snapshotPath, "w");
  const length = Buffer.alloc(4);
  for (const chunk of keyspaceChunks(keyspace)) {
    length.writeUInt32LE(chunk.length);
    writeSync(file, length);
    writeSync(file, chunk);
  }
  fsyncSync(file);
  closeSync(file);
  return secondsSince(startedNs);
}

async function loadElsewhere(): Promise<number> {
  const child = Bun.spawn([process.execPath, import.meta.path, "load", snapshotPath], { stderr: "inherit" });
  return Number(await new Response(child.stdout).text());
}

function load(path: string): number {
  const startedNs = Bun.nanoseconds();
  const file = openSync(path, "r");
  const length = Buffer.alloc(4);
  const loader = snapshotLoader(new Keyspace(databaseCount));
  while (readSync(file, length) > 0) {
    const chunk = Buffer.allocUnsafeSlow(length.readUInt32LE());
    readSync(file, chunk);
    loader.load(chunk);
  }
  loader.finish();
  closeSync(file);
  return secondsSince(startedNs);
}

function secondsSince(startedNs: number): number {
  return (Bun.nanoseconds() - startedNs) / 1e9;
}

/** Returns how long it took to load its file, as it says itself; 0 without a file. */
async function startRedis(): Promise<number> {
  rmSync(redisLogPath, { force: true });
  const place = [
    "--port",
    String(redisPort),
    "--bind",
    "127.0.0.1",
    "--dir",
    folder,
    "--logfile",
    redisLogPath,
  ];
  const plain = ["--save", "", "--rdbcompression", "no", "--rdbchecksum", "no"];
  redis = Bun.spawn(["redis-server", ...place, ...plain], { stdio: ["ignore", "ignore", "ignore"] });
  await until("an answer of redis", async () => (await redisCli(redisPort, "PING")) === "PONG", {
    stallMs: 360_000,
  });
  return Number(/DB loaded from disk: ([\d.]+) seconds/.exec(readFileSync(redisLogPath, "utf8"))?.[1] ?? 0);
}

async function stopRedis(): Promise<void> {
  redis?.kill("SIGKILL");
  await redis?.exited;
}

async function fillRedis(): Promise<void> {
  const child = Bun.spawn(["redis-cli", "-p", String(redisPort), "--pipe"], {
    stdio: ["pipe", "ignore", "inherit"],
  });
  for (const { key, value } of keyspace.db(0).listing.entries()) {
    const head = `*3\r\n$3\r\nSET\r\n$${key.length}\r\n${key}\r\n$${valueBytes}\r\n`;
    child.stdin.write(Buffer.from(`${head}${value}\r\n`, "latin1"));
    if (Number(key.slice(4)) % 10_000 === 0) await child.stdin.flush();
  }
  await child.stdin.end();
  await child.exited;
}

async function saveRedis(): Promise<number> {
  const startedNs = Bun.nanoseconds();
  const reply = await redisCli(redisPort, "SAVE");
  if (reply !== "OK") throw new Error(`SAVE: ${reply}`);
  return secondsSince(startedNs);
}

function print(title: string, values: number[], path: string): void {
  const median = values.sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
  const keys = Math.round(keyCount / median).toLocaleString("en");
  const megabytes = statSync(path).size / 1e6;
  const speed = `${keys.padStart(10)} keys/s ${(megabytes / median).toFixed(0).padStart(5)} MB/s`;
  console.log(
    `${title.padEnd(12)}${median.toFixed(2).padStart(6)} s ${speed}   file ${megabytes.toFixed(0)} MB`,
  );
}
