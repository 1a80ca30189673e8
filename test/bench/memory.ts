// What collections take of memory, beside redis-server: `bun test/bench/memory.ts [elements]`. A million elements of 20 chars in
// all, in keys of 10, of 1000, and in one key. `vlot` is how much the resident memory of a process of its own grows, `usage` what
// MEMORY USAGE tells of it, `redis` how much used_memory of redis-server grows; all are bytes an element.

import { byteStringOf, bytesOf } from "../../src/base/byte-strings.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";
import { RedisServer } from "../differential/targets/redis-server.ts";
import { integerOf } from "../differential/comparison/reply-text.ts";
import { SocketTarget } from "../differential/targets/socket-target.ts";
import type { Args } from "../differential/targets/target.ts";

/** The command that adds elements to a key, and the arguments for each. */
const types: Readonly<
  Record<string, readonly [command: string, element: (at: number) => readonly string[]]>
> = {
  list: ["RPUSH", (at) => [textOf(at)]],
  set: ["SADD", (at) => [textOf(at)]],
  integers: ["SADD", (at) => [String(at * 7)]],
  hash: ["HSET", (at) => [textOf(at), `value:${at}`]],
  zset: ["ZADD", (at) => [String(at % 1000), textOf(at)]],
  stream: ["XADD", (at) => [`${1_700_000_000_000 + at}-0`, "f", textOf(at)]],
};

const elementCount = Number(process.argv[2] ?? 1_000_000);
const sizes = [10, 1000, elementCount];
/** But entries of streams come one by one. */
const elementsAtOnce = 100;
const commandsAtOnce = 1000;
const argumentsAtOnce = 30_000;

function textOf(at: number): string {
  return `element:${String(at).padStart(12, "0")}`;
}

function* commandsFor(type: string, size: number, count = elementCount): Generator<Args, void, void> {
  const [command, element] = types[type]!;
  for (let at = 0; at < count;) {
    const args = [command, `key:${Math.floor(at / size)}`];
    const to = Math.min(
      at + (type === "stream" ? 1 : elementsAtOnce),
      (Math.floor(at / size) + 1) * size,
      count,
    );
    for (; at < to; at++) args.push(...element(at));
    yield args;
  }
}

/** In the process that this file starts for each line: bytes an element, measured and told. */
function measureVlot(type: string, size: number): [number, number] {
  const target = new InProcessTarget();
  // Compiled code and the like are not the data's.
  fill(target, type, size, elementCount / 50);
  target.run(["FLUSHALL"]);
  target.defragment();
  const before = settledBytes();
  fill(target, type, size, elementCount);
  target.defragment();
  const grown = settledBytes() - before;
  let told = 0;
  const keys = Math.ceil(elementCount / size);
  for (let at = 0; at < keys; at++)
    told += Number(integerOf(target.run(["MEMORY", "USAGE", `key:${at}`, "SAMPLES", "100"])) ?? 0n);
  return [grown / elementCount, told / elementCount];
}

function fill(target: InProcessTarget, type: string, size: number, count: number): void {
  let sinceCollection = 0;
  for (const args of commandsFor(type, size, count)) {
    // As the request parser makes them: strings of their own.
    target.run(args.map((arg) => byteStringOf(bytesOf(arg))));
    sinceCollection += args.length;
    if (sinceCollection < argumentsAtOnce) continue;
    // What requests leave behind depends on the traffic, not on the data.
    Bun.gc(true);
    sinceCollection = 0;
  }
}

function settledBytes(): number {
  for (let round = 0; round < 3; round++) Bun.gc(true);
  // The allocator gives memory back a little later.
  Bun.sleepSync(2000);
  return process.memoryUsage.rss();
}

async function measureRedis(server: SocketTarget, type: string, size: number): Promise<number> {
  await server.exchange([["FLUSHALL"]]);
  const before = await usedMemory(server);
  let batch: Args[] = [];
  for (const args of commandsFor(type, size)) {
    if (batch.push(args) < commandsAtOnce) continue;
    await server.exchange(batch);
    batch = [];
  }
  await server.exchange(batch);
  return ((await usedMemory(server)) - before) / elementCount;
}

async function usedMemory(server: SocketTarget): Promise<number> {
  const [info = ""] = await server.exchange([["INFO", "memory"]]);
  return Number(/used_memory:(\d+)/.exec(info)?.[1]);
}

async function printTable(): Promise<void> {
  const redis = await RedisServer.start();
  const server = await SocketTarget.connect("redis", { path: redis.socketPath });
  console.log(
    "| type | elements a key | vlot | usage | redis | vlot : redis |\n| --- | --- | --- | --- | --- | --- |",
  );
  for (const type of Object.keys(types)) {
    for (const size of sizes) {
      const line = [process.execPath, import.meta.path, String(elementCount), type, String(size)];
      const { stdout } = Bun.spawnSync(line, { stderr: "inherit" });
      const [grown = NaN, told = NaN] = stdout.toString().split(" ").map(Number);
      const theirs = await measureRedis(server, type, size);
      const cells = [
        type,
        size,
        ...[grown, told, theirs].map((bytes) => bytes.toFixed(0)),
        (grown / theirs).toFixed(2),
      ];
      console.log(`| ${cells.join(" | ")} |`);
    }
  }
  await server.close();
  await redis.stop();
}

const [, , , type, size] = process.argv;
if (type !== undefined && size !== undefined) console.log(measureVlot(type, Number(size)).join(" "));
else await printTable();
