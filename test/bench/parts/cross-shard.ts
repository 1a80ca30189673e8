// What commands on several shards cost one client, beside commands that are forwarded to one other shard.

import { StandaloneShards } from "../../support/standalone-shards.ts";
import { medianLatencyMs } from "./latency.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";

interface Case {
  readonly name: string;
  /** `keys` has one of each shard; the first shard is that of the client's node. */
  readonly args: (keys: readonly string[]) => readonly string[];
  /** The case that it is compared with, and how many times as long it may take. */
  readonly limit?: readonly [name: string, times: number];
}

const [get, set] = ["forwarded GET", "forwarded SET"];
const transfer = "redis.call('DECR', KEYS[1]) return redis.call('INCR', KEYS[2])";
const cases: readonly Case[] = [
  { name: get, args: ([, b]) => ["GET", b!] },
  { name: "MGET over three shards", args: (keys) => ["MGET", ...keys], limit: [get, 3] },
  { name: set, args: ([, b]) => ["SET", b!, "1"] },
  { name: "MSET on this shard and another", args: ([a, b]) => ["MSET", a!, "1", b!, "1"], limit: [set, 4] },
  { name: "MSET on two other shards", args: ([, b, c]) => ["MSET", b!, "1", c!, "1"], limit: [set, 4] },
  {
    name: "a script on two other shards",
    args: ([, b, c]) => ["EVAL", transfer, "2", b!, c!],
    limit: [set, Infinity],
  },
];
const warmUpRequests = 3000;
const requestsPerSecond = 500;

export async function crossShard({ alone, builds, rounds, seconds }: Options): Promise<Report> {
  const place = newPlace();
  const shards = await StandaloneShards.form(place, [1, 1, 1], {
    executable: builds[0]!.path,
    flags: ["--log-segment-size", "64mb"],
  });
  const keys = shards.shards.map((_, at) => shards.keyOn(at, "key"));
  const { port } = shards.nodes[0]!;
  const times = new Map(cases.map(({ name }): [string, number[]] => [name, []]));
  await alone(async () => {
    for (const { args } of cases) await medianLatencyMs(port, args(keys), warmUpRequests);
    for (let round = 0; round < rounds; round++)
      for (const { name, args } of cases)
        times.get(name)!.push(await medianLatencyMs(port, args(keys), seconds * requestsPerSecond));
  });
  await remove(place);
  const rows = cases.map(({ name, limit: [base, most] = [name, 1] }) => {
    const ratios = times.get(name)!.map((ms, round) => ms / times.get(base)![round]!);
    const ratio = { median: median(ratios), min: Math.min(...ratios), max: Math.max(...ratios) };
    return [
      `${ratio.median > most ? "MISSED " : ""}${name}`,
      digits(median(times.get(name)!)),
      ratioText(ratio),
    ];
  });
  return {
    title: "Median latency of one client, on three shards of one node",
    text: table(["", "ms", "times the forwarded command"], rows),
    figures: Object.fromEntries(times),
    areKept: !rows.some(([name]) => name!.startsWith("MISSED")),
  };
}
