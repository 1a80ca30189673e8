// What restarts, checkpoints and overwrites cost one node with 4 GB of strings of 1 to 10 kB and `tier-memory 64mb`. The restart is compared
// with each further --vlot, and the overwrites with Kvrocks, if that is on the PATH. TIERED_MEGABYTES sets another size.

import { readdirSync, statSync } from "node:fs";
import { SeededRandom } from "../../../src/base/random.ts";
import { Cluster } from "../../support/cluster.ts";
import { inBatches } from "../../support/mixed-values.ts";
import { RespClient } from "../../support/resp-client.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { count, digits, table } from "./table.ts";
import { type Call, closedLoop, startKvrocks } from "./tier-loads.ts";
import { diskBytesWritten } from "./usage.ts";

const meanValueBytes = 5500;
const dataBytes = Number(process.env["TIERED_MEGABYTES"] ?? 4096) * 2 ** 20;
const keyCount = Math.round(dataBytes / meanValueBytes);
const budgetBytes = 64 * 2 ** 20;
const patienceMs = 1_800_000;
/** Between the last SAVE and the kill. */
const loggedWrites = 5000;
const random = new SeededRandom(1);
const letters = Array.from({ length: 10_000 }, () => String.fromCharCode(97 + random.below(26))).join("");

/** A negative limit is a maximum. */
type Row = [name: string, ratio: number, limit: number];

const setOf = (at: number, scale: number = 1): string[] => [
  "SET",
  `key:${at}`,
  letters.slice(0, (1000 + random.below(9001)) * scale),
];
const anyKeys = (length: number): number[] => Array.from({ length }, () => random.below(keyCount));

export async function checkpointCost({ builds, rounds, seconds }: Options): Promise<Report> {
  const [build, ...others] = builds;
  const rows: Row[] = [];
  const smallMs = await withNode(build!.path, 0.1, (node) => restartMs(node, 0.1, rounds));
  const othersMs: number[] = [];
  for (const { path } of others) othersMs.push(await withNode(path, 1, (node) => restartMs(node, 1, 1)));
  await withNode(build!.path, 1, async (node) => {
    const ms = await restartMs(node, 1, rounds);
    for (const [at, { name }] of others.entries())
      rows.push([`time from kill -9 to serving, beside ${name}`, ms / othersMs[at]!, -0.1]);
    rows.push([`that time (${digits(ms)} ms) beside values a tenth as large`, ms / smallMs, -1.5]);
    rows.push([
      "bytes written by a checkpoint after one SET, beside the data",
      await savedShare(node),
      -0.05,
    ]);
    rows.push(...(await overwriteCosts(node)));
    if (Bun.which("kvrocks") !== null)
      rows.push(["throughput of overwrites beside Kvrocks", await besideKvrocks(node, rounds, seconds), 1.3]);
  });
  const cells = rows.map(([name, ratio, limit]) => [
    name,
    digits(ratio),
    `${limit > 0 ? "at least" : "at most"} ${Math.abs(limit)}`,
  ]);
  return {
    title: `${count(keyCount)} strings of 1 to 10 kB with tier-memory 64mb`,
    text: table(["", "ratio", "limit"], cells),
    figures: rows,
    areKept: rows.every(([, ratio, limit]) => Math.sign(limit) * ratio >= limit),
  };
}

async function withNode<Result>(
  executable: string,
  scale: number,
  use: (node: VlotProcess) => Promise<Result>,
): Promise<Result> {
  const place = newPlace();
  const flags = ["--tier-memory", String(budgetBytes), "--log-segment-size", "64mb"];
  const node = await (await Cluster.form(place, 1, { executable, flags })).leader();
  await fill(node.port, scale);
  return use(node).finally(() => remove(place));
}

async function fill(port: number, scale: number = 1): Promise<void> {
  const client = await RespClient.connect(port, { timeoutMs: patienceMs });
  for (const keys of inBatches(keyCount)) await client.pipeline(keys.map((at) => setOf(at, scale)));
  client.close();
}

function saved(client: RespClient): Promise<boolean> {
  return until("a snapshot", async () => (await client.ask("SAVE")) === "OK", { stallMs: patienceMs });
}

/** The median. */
async function restartMs(node: VlotProcess, scale: number, rounds: number): Promise<number> {
  const times: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const client = await node.connect(patienceMs);
    await saved(client);
    for (const { length } of inBatches(loggedWrites))
      await client.pipeline(anyKeys(length).map((at) => setOf(at, scale)));
    const startMs = performance.now();
    await node.kill();
    await node.start();
    const again = await node.connect(patienceMs);
    while ((await again.ask("DBSIZE")) !== keyCount) await Bun.sleep(20);
    times.push(performance.now() - startMs);
  }
  console.error(`restarts: ${times.map(digits).join(", ")} ms`);
  return times.toSorted((one, other) => one - other)[rounds >> 1]!;
}

/** What the disk writes for `work`, including what is still in the page cache at its end. */
async function writtenBy(work: () => Promise<unknown>): Promise<number> {
  Bun.spawnSync(["sync"]);
  const before = diskBytesWritten();
  await work();
  Bun.spawnSync(["sync"]);
  return diskBytesWritten() - before;
}

async function savedShare(node: VlotProcess): Promise<number> {
  const client = await node.connect(patienceMs);
  await saved(client);
  await client.pipeline([setOf(0)]);
  return (await writtenBy(() => saved(client))) / dataBytes;
}

/** Uniform overwrites of as many bytes as the data have, after as many that bring compaction to its steady state. */
async function overwriteCosts(node: VlotProcess): Promise<Row[]> {
  const client = await node.connect(patienceMs);
  let spaceBytes = 0;
  const overwrite = async (): Promise<void> => {
    for (const [index, { length }] of inBatches(keyCount).entries()) {
      await client.pipeline(anyKeys(length).map((at) => setOf(at)));
      if (index % 20 === 0) spaceBytes = Math.max(spaceBytes, bytesBelow(node.directory));
    }
  };
  await overwrite();
  return [
    ["bytes written for each byte overwritten", (await writtenBy(overwrite)) / dataBytes, -3],
    ["most disk space for each byte of data", spaceBytes / dataBytes, -2.5],
  ];
}

function bytesBelow(path: string): number {
  return readdirSync(path, { recursive: true, encoding: "utf8" }).reduce(
    (sum, name) => sum + 512 * (statSync(`${path}/${name}`, { throwIfNoEntry: false })?.blocks ?? 0),
    0,
  );
}

const nextOverwrite = (): Call => {
  const args = setOf(random.below(keyCount));
  return [`*3\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join("")}`, 5];
};

async function besideKvrocks(node: VlotProcess, rounds: number, seconds: number): Promise<number> {
  const place = newPlace();
  const kvrocks = await startKvrocks(place, budgetBytes, fill);
  const countOf = async ({ port }: { port: number }): Promise<number> =>
    (await closedLoop(port, 50, 5000 * seconds, nextOverwrite)).length;
  const ratios: number[] = [];
  for (let round = 0; round < rounds; round++) ratios.push((await countOf(node)) / (await countOf(kvrocks)));
  console.error(`beside Kvrocks: ${ratios.map(digits).join(", ")}`);
  await remove(place);
  return ratios.toSorted((one, other) => one - other)[rounds >> 1]!;
}
