// Throughput of pipelines whose keys are spread over three shards, for each build beside the first. All clients use one node.

import { SeededRandom } from "../../../src/base/random.ts";
import { encodeRequests } from "../../../src/resp/request-encoder.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";

const keyCount = 100_000;
const value = "x".repeat(128);
const set = (key) => ["SET", key, value];
const get = (key) => ["GET", key];
const script = (key) => ["EVAL", "return redis.call('SET', KEYS[1], ARGV[1])", "1", key, value];

/** A pipeline repeats `commands`. */
const loads = [
  { name: "SET", clients: 50, length: 16, commands: [set] },
  { name: "GET", clients: 50, length: 16, commands: [get] },
  { name: "SET and GET", clients: 50, length: 16, commands: [set, get] },
  {
    name: "SET and LPUSH to one list",
    clients: 50,
    length: 16,
    commands: [set, () => ["LPUSH", "queue", "1"]],
  },
  { name: "SET and PUBLISH", clients: 50, length: 16, commands: [set, (key) => ["PUBLISH", "news", key]] },
  { name: "SET", clients: 50, length: 2, commands: [set] },
  { name: "SET", clients: 1, length: 16, commands: [set] },
  { name: "SET", clients: 1, length: 1000, commands: [set] },
  { name: "a script", clients: 50, length: 16, commands: [script] },
  { name: "a script", clients: 1, length: 300, commands: [script] },
];
const ratioMin = 0.5;
const pipelinesPerClient = 64;
const newline = 0x0a;

export async function shardPipelines({ alone, builds, rounds, seconds }: Options): Promise<Report> {
  const places = builds.map(() => newPlace());
  const flags = ["--log-segment-size", "64mb"];
  const ports = [];
  for (const [at, { path }] of builds.entries()) {
    const { nodes } = await StandaloneShards.form(places[at], [1, 1, 1], { executable: path, flags });
    const client = await nodes[0].connect();
    for (let from = 0; from < keyCount; from += 1000)
      await client.pipeline(Array.from({ length: 1000 }, (_, key) => set(`key:${from + key}`)));
    ports.push(nodes[0].port);
  }
  /** Commands per second: by load, build and round. The first round warms up. */
  const rates = loads.map(() => builds.map(() => []));
  await alone(async () => {
    for (let round = 0; round <= rounds; round++)
      for (const [at, load] of loads.entries())
        for (const [build, port] of ports.entries()) {
          const rate = await rateOf(port, load, seconds);
          if (round > 0) rates[at][build].push(rate);
        }
  });
  await Promise.all(places.map(remove));
  const rows = loads.flatMap(({ name, clients, length }, at) =>
    builds.map((build, number) => {
      const ratios = rates[at][number].map((rate, round) => rate / rates[at][0][round]);
      const ratio = { median: median(ratios), min: Math.min(...ratios), max: Math.max(...ratios) };
      const title = `${ratio.median < ratioMin ? "MISSED " : ""}${name}, ${clients} × ${length}`;
      return [title, build.name, digits(median(rates[at][number])), ratioText(ratio)];
    }),
  );
  return {
    title: "Pipelines over three shards of one node: clients × commands",
    text: table(["", "build", "commands/s", `times ${builds[0].name}`], rows),
    figures: rates,
    areKept: !rows.some(([name]) => name.startsWith("MISSED")),
  };
}

async function rateOf(port, load, seconds) {
  const pipelines = Array.from({ length: load.clients }, (_, client) => pipelinesOf(load, client));
  const startMs = performance.now();
  const counts = await Promise.all(pipelines.map((own) => repeat(port, own, startMs + seconds * 1000)));
  return (counts.reduce((sum, count) => sum + count) * load.length * 1000) / (performance.now() - startMs);
}

function pipelinesOf({ commands, length }, seed) {
  const random = new SeededRandom(seed);
  return Array.from({ length: pipelinesPerClient }, () => {
    const calls = Array.from({ length }, (_, at) =>
      commands[at % commands.length](`key:${random.below(keyCount)}`),
    );
    return {
      bytes: encodeRequests(calls),
      lineCount: length + calls.filter(([name]) => name === "GET").length,
    };
  });
}

/** Sends one pipeline after the other until `endMs`, and returns their number. Replies are only counted, so that the client costs little. */
async function repeat(port, pipelines, endMs) {
  const { promise, resolve, reject } = Promise.withResolvers();
  let [count, linesLeft, unsent] = [0, 0, Buffer.alloc(0)];
  const write = (socket) => (unsent = unsent.subarray(socket.write(unsent)));
  const next = (socket) => {
    if (performance.now() >= endMs) return resolve(socket.end());
    ({ bytes: unsent, lineCount: linesLeft } = pipelines[count++ % pipelines.length]);
    write(socket);
  };
  const data = (socket, chunk) => {
    if (chunk.includes("-")) return reject(new Error(chunk.toString("latin1", chunk.indexOf("-"))));
    for (let at = chunk.indexOf(newline); at >= 0; at = chunk.indexOf(newline, at + 1)) linesLeft--;
    if (linesLeft === 0) next(socket);
  };
  await Bun.connect({ hostname: "127.0.0.1", port, socket: { open: next, drain: write, data } });
  await promise;
  return count;
}
