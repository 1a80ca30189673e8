// CPU time of JSON.SET and JSON.GET of one field, beside HSET and HGET in a hash with the same fields.

import { Cluster } from "../../support/cluster.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median, ratioOf } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";
import { cpuUsOf } from "./usage.ts";

/** A field takes 32 bytes of a document's text. */
const sizes = [
  { name: "1 kB", fieldCount: 32, keyCount: 1000 },
  { name: "1 MB", fieldCount: 32_000, keyCount: 4 },
] as const;
const fieldValue = "v".repeat(15);
const field = "field_00017";
const operations = [
  { name: "set", hash: ["HSET", field, fieldValue], json: ["JSON.SET", `$.${field}`, `"${fieldValue}"`] },
  { name: "get", hash: ["HGET", field], json: ["JSON.GET", `$.${field}`] },
] as const;
const requestsPerSecond = 150_000;
const ratioMax = 2;
/** Without snapshots: whether one falls into a measurement changes its result. */
const flags = ["--log-segment-size", "64mb", "--log-max-file-size", "0"];

type Size = (typeof sizes)[number];

export async function jsonFields({ alone, builds, rounds, seconds }: Options): Promise<Report> {
  const place = newPlace();
  const node = (await Cluster.form(place, 1, { executable: builds[0]!.path, flags })).nodes[0]!;
  const rows: string[][] = [];
  for (const size of sizes) {
    await fill(node, size);
    for (const operation of operations) {
      const times = { hash: [] as number[], json: [] as number[] };
      await alone(async () => {
        // The first round warms up.
        for (let round = -1; round < rounds; round++)
          for (const kind of ["hash", "json"] as const) {
            const [name, ...rest] = operation[kind];
            const us = await cpuUsPerCommand(node, size, [name, `${kind}:__rand_int__`, ...rest], seconds);
            if (round >= 0) times[kind].push(us);
          }
      });
      const ratio = ratioOf(times.json, times.hash);
      const name = `${ratio.median > ratioMax ? "MISSED " : ""}${operation.name}, ${size.name}`;
      rows.push([name, digits(median(times.hash)), digits(median(times.json)), ratioText(ratio)]);
    }
  }
  await remove(place);
  return {
    title: "CPU time of one node for one field, pipeline 16",
    text: table(["", "us, hash", "us, JSON", "ratio"], rows),
    figures: rows,
    areKept: !rows.some(([name]) => name!.startsWith("MISSED")),
  };
}

async function fill(node: VlotProcess, { fieldCount, keyCount }: Size): Promise<void> {
  const fields = Array.from({ length: fieldCount }, (_, at) => [
    `field_${String(at).padStart(5, "0")}`,
    fieldValue,
  ]);
  const document = JSON.stringify(Object.fromEntries(fields));
  await node.ask("FLUSHALL");
  for (let number = 0; number < keyCount; number++) {
    const suffix = String(number).padStart(12, "0");
    await node.ask("HSET", `hash:${suffix}`, ...fields.flat());
    await node.ask("JSON.SET", `json:${suffix}`, "$", document);
  }
}

async function cpuUsPerCommand(
  node: VlotProcess,
  { keyCount }: Size,
  args: readonly string[],
  seconds: number,
): Promise<number> {
  const requests = Math.ceil(requestsPerSecond * seconds);
  const load = ["-p", String(node.port), "-r", String(keyCount), "-P", "16", "-n", String(requests), "-q"];
  const beforeUs = cpuUsOf(node.pid);
  await Bun.spawn(["redis-benchmark", ...load, ...args], { stdout: "ignore" }).exited;
  return (cpuUsOf(node.pid) - beforeUs) / requests;
}
