// CPU time of commands that stay on their node's shard in a sharded cluster, for each build beside the first. The builds run at the same
// time, so that a disturbance hits all of them. Each round has new processes, because two processes of one build differ by a few percent.

import { keySlot } from "../../../src/base/key-slot.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";
import { cpuUsOf } from "./usage.ts";

const tag = ["a", "b", "c"].find((each) => keySlot(each) < 8192)!;
const key = `{${tag}}__rand_int__`;
const loads = [
  { name: "SET, pipeline 16", args: ["SET", key, "x".repeat(128)], requestsPerSecond: 300_000 },
  { name: "GET, pipeline 16", args: ["GET", key], requestsPerSecond: 600_000 },
] as const;
/** During the first million commands, the compiler threads take a tenth of the CPU time or more. */
const warmUpSeconds = 4;
/** Without snapshots: whether one falls into a measurement changes its result by a tenth. */
const serverFlags = ["--log-segment-size", "64mb", "--log-max-file-size", "0"];
const ratioMax = 1.03;

type Load = (typeof loads)[number];

export async function ownSlot({ alone, builds, rounds, seconds }: Options): Promise<Report> {
  /** Microseconds per command: by round, load and build. */
  const times: number[][][] = [];
  for (let round = 0; round < rounds; round++) {
    const places = builds.map(() => newPlace());
    const clusters = await Promise.all(
      builds.map(({ path }, at) =>
        StandaloneShards.form(places[at]!, [1, 1], {
          executable: path,
          flags: serverFlags,
        }),
      ),
    );
    const run = (load: Load, length: number): Promise<number[]> =>
      Promise.all(clusters.map((cluster) => cpuUsPerCommand(cluster, load, length)));
    await alone(async () => {
      for (const load of loads) await run(load, warmUpSeconds);
      times.push([await run(loads[0], seconds), await run(loads[1], seconds)]);
    });
    await Promise.all(places.map(remove));
  }
  const rows = loads.flatMap(({ name }, load) =>
    builds.map((build, at) => {
      const ratios = times.map((round) => round[load]![at]! / round[load]![0]!);
      const ratio = { median: median(ratios), min: Math.min(...ratios), max: Math.max(...ratios) };
      const us = digits(median(times.map((round) => round[load]![at]!)));
      return [`${ratio.median > ratioMax ? "MISSED " : ""}${name}`, build.name, us, ratioText(ratio)];
    }),
  );
  return {
    title: "CPU time of a command for the node's own shard, on two shards of one node",
    text: table(["", "build", "us", `times ${builds[0]!.name}`], rows),
    figures: times,
    areKept: !rows.some(([name]) => name!.startsWith("MISSED")),
  };
}

async function cpuUsPerCommand({ nodes }: StandaloneShards, load: Load, seconds: number): Promise<number> {
  const { pid, port } = nodes[0]!;
  const requests = Math.ceil(load.requestsPerSecond * seconds);
  const flags = ["-p", String(port), "-r", "100000", "-P", "16", "-n", String(requests), "-q"];
  const beforeUs = cpuUsOf(pid);
  await Bun.spawn(["redis-benchmark", ...flags, ...load.args], { stdout: "ignore" }).exited;
  return (cpuUsOf(pid) - beforeUs) / requests;
}
