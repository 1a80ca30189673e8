// Whether the memory of a cluster levels off under a light mixed load on constant data, with new connections in every round.
//
//     bun test/bench/leaks.ts [--rounds 1000000] [--clients 100] [--shards 1] [--only scripts,http]
//
//     --clients  rounds that run at the same time
//     --shards   each further one has one node, and gets commands through the first
//     --only     some of the parts in parts/leak-round.ts, to find the one that leaks
//
// EXECUTABLE_UNDER_TEST names another build. Three of four rounds go to the leader. Prints a line for each fiftieth of the rounds, with the
// anonymous memory that Linux reports. Exits with status 1 on a wrong reply, or if a node's memory still grows in the second half.

import { readdirSync, readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { HttpPorts } from "../support/http-nodes.ts";
import { Place } from "../support/scenario.ts";
import { StandaloneShards } from "../support/standalone-shards.ts";
import type { VlotProcess } from "../support/vlot-process.ts";
import { parts, password, prepare, runRound } from "./parts/leak-round.ts";
import { median } from "./parts/statistics.ts";

const { values: flags } = parseArgs({
  options: {
    rounds: { type: "string", default: "1000000" },
    clients: { type: "string", default: "100" },
    shards: { type: "string", default: "1" },
    only: { type: "string", default: Object.keys(parts).join(",") },
  },
});
const lineCount = 50;
const roundsPerLine = Math.ceil(Number(flags.rounds) / lineCount);
const chosen = flags.only.split(",").map((name) => {
  const part = parts[name];
  if (part === undefined) throw new Error(`there is no part '${name}', but ${Object.keys(parts).join(", ")}`);
  return part;
});
/** Between the third and the last quarter of a run. With a million rounds, this finds a leak of about 30 bytes a round. */
const growthBytesMax = 8e6;

const place = new Place();
let areLevel = false;
try {
  areLevel = await run();
} finally {
  await place.end();
  place.remove();
}
process.exit(areLevel ? 0 : 1);

async function run(): Promise<boolean> {
  const ports = new HttpPorts();
  const sizes = Array.from({ length: Number(flags.shards) }, (_, at) => (at === 0 ? 3 : 1));
  const options = { password, envOf: ports.envOf, flags: ["--log-segment-size", "64mb"] };
  const cluster = await StandaloneShards.form(place, sizes, options);
  const leader = await cluster.shards[0]!.leader();
  const nodes = [leader, ...cluster.nodes.filter((node) => node !== leader)];
  const targets = [leader, leader, leader, nodes[1]!].map((node) => ({ node, url: ports.urlOf(node) }));
  await prepare(leader);
  const samples = nodes.map((): number[] => []);
  let next = 0;
  const runUpTo = async (end: number, client: number): Promise<void> => {
    while (next < end) {
      const round = next++;
      await runRound({ ...targets[round % targets.length]!, round, client }, chosen);
    }
  };
  for (let line = 1; line <= lineCount; line++) {
    const clients = Array.from({ length: Number(flags.clients) }, (_, at) =>
      runUpTo(line * roundsPerLine, at),
    );
    await Promise.all(clients);
    for (const [at, node] of nodes.entries()) samples[at]!.push(anonymousBytesOf(node));
    const memory = samples.map((all) => megabytes(all.at(-1)!)).join(" ");
    console.log(`${next} rounds: anonymous memory ${memory} MB; leader: ${await figuresOf(leader)}`);
  }
  return samples.map((all, at) => reportGrowth(nodes[at]!.name, all)).every(Boolean);
}

/** True if the memory has levelled off. */
function reportGrowth(name: string, samples: readonly number[]): boolean {
  const quarters = [0, 1, 2, 3].map((at) =>
    median(samples.slice((at * samples.length) / 4, ((at + 1) * samples.length) / 4)),
  );
  const isLevel = quarters[3]! - quarters[2]! <= growthBytesMax;
  const medians = quarters.map(megabytes).join(", ");
  console.log(`${name}: medians of the quarters ${medians} MB; ${isLevel ? "level" : "STILL GROWING"}`);
  return isLevel;
}

function anonymousBytesOf({ pid }: VlotProcess): number {
  return 1024 * Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
}

async function figuresOf(node: VlotProcess): Promise<string> {
  const info = String(await node.ask("INFO", "everything"));
  const fields = ["used_memory", "used_memory_process", "connected_clients", "raft_snapshots_created"];
  const shown = fields.map((name) => new RegExp(`^${name}:.*`, "m").exec(info)?.[0] ?? `${name}:?`);
  return `${shown.join(" ")} open_files:${readdirSync(`/proc/${node.pid}/fd`).length}`;
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(0);
}
