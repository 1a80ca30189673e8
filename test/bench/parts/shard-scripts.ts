// What the means to roll a script back cost: scripts that stay within one of three shards, for each build beside the first; and the rollback
// of one ZPOPMIN in a large sorted set beside a small one, in this process.

import { keySlot } from "../../../src/base/key-slot.ts";
import { CommandHarness } from "../../commands/harness.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";

const limiter =
  "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end return n";
const addJob =
  "local id = redis.call('INCR', KEYS[1]) % 100000 redis.call('HSET', KEYS[1] .. id, 'data', 'x') return redis.call('ZADD', KEYS[1] .. 'waiting', id, id)";
/** The keys are in the slot of `place`. */
const loads = [
  { name: "a rate limiter", place: "own", script: limiter, key: "{own}__rand_int__" },
  { name: "a job is added, with a hash tag", place: "own", script: addJob, key: "{own}jobs" },
  { name: "a job is added, in a pinned prefix", place: "queue:", script: addJob, key: "queue:jobs" },
].flatMap((load) => [1, 16].map((pipeline) => Object.assign({ pipeline }, load)));
const rollbackCount = 20_000;

export async function shardScripts({ alone, builds, rounds, seconds }: Options): Promise<Report> {
  const places = builds.map(() => newPlace());
  const all: StandaloneShards[] = [];
  for (const [at, { path }] of builds.entries()) {
    const flags = ["--log-segment-size", "64mb"];
    const shards = await StandaloneShards.form(places[at]!, [1, 1, 1], { executable: path, flags });
    while ((await shards.nodes[0]!.ask("CLUSTER", "PINPREFIX", "queue:")) !== "OK") await Bun.sleep(100);
    all.push(shards);
  }
  /** By load, build and round. The first round warms up. */
  const rates = loads.map(() => builds.map((): number[] => []));
  await alone(async () => {
    for (let round = 0; round <= rounds; round++)
      for (const [at, load] of loads.entries())
        for (const [build, shards] of all.entries()) {
          const rate = await rateOf(shards, load, seconds);
          if (round > 0) rates[at]![build]!.push(rate);
        }
  });
  await Promise.all(places.map(remove));
  const rows = loads.map(({ name, pipeline }, at) =>
    [`${name}, pipeline ${pipeline}`].concat(
      rates[at]!.map((own) => `${digits(median(own))}/s, ${ratioOf(own, rates[at]![0]!)}`),
    ),
  );
  const [small, large] = [1000, 1_000_000].map((size) => rollbackUs(size, rounds));
  return {
    title: "Scripts within one of three shards, 50 clients on its node",
    text: `${table(["", ...builds.map(({ name }) => name)], rows)}
ZPOPMIN and its rollback: ${digits(median(small!))} µs with a thousand members; with a million, times that: ${ratioOf(large!, small!)}`,
    figures: { rates, small, large },
    areKept: true,
  };
}

function ratioOf(figures: readonly number[], bases: readonly number[]): string {
  const ratios = figures.map((figure, round) => figure / bases[round]!);
  return ratioText({ median: median(ratios), min: Math.min(...ratios), max: Math.max(...ratios) });
}

async function rateOf(
  shards: StandaloneShards,
  load: (typeof loads)[number],
  seconds: number,
): Promise<number> {
  const [[, pinnedSlot]] = (await shards.nodes[0]!.ask("CLUSTER", "PINNEDPREFIXES")) as [[string, number]];
  const slot = load.place === "own" ? keySlot(load.place) : pinnedSlot;
  const node = shards.nodes.find((_, at) => slot <= shards.slotsOf(at)[1])!;
  const sha = String(await node.ask("SCRIPT", "LOAD", load.script));
  const sizes = [
    "-c",
    "50",
    "-P",
    `${load.pipeline}`,
    "-n",
    `${seconds * (load.pipeline === 1 ? 25_000 : 50_000)}`,
  ];
  const command = [
    "redis-benchmark",
    "-p",
    `${node.port}`,
    ...sizes,
    "-r",
    "100000",
    "--csv",
    "EVALSHA",
    sha,
    "1",
    load.key,
  ];
  const output = await new Response(Bun.spawn(command, { stderr: "ignore" }).stdout).text();
  return Number(output.trim().split("\n").at(-1)!.split('","')[1]);
}

/** For each round. */
function rollbackUs(size: number, rounds: number): number[] {
  const harness = new CommandHarness();
  for (let from = 0; from < size; from += 500)
    harness.runArgs(["ZADD", "k", ...Array.from({ length: 1000 }, (_, at) => String(from + (at >> 1)))]);
  return Array.from({ length: rounds + 1 }, () => {
    const startMs = performance.now();
    for (let left = rollbackCount; left > 0; left--) {
      const savepoint = harness.keyspace.beginSavepoint();
      harness.runArgs(["ZPOPMIN", "k"]);
      savepoint.rollBack();
    }
    return (1000 * (performance.now() - startMs)) / rollbackCount;
  }).slice(1);
}
