// Two single nodes with 100,000 strings of 4 kB, one of them with a tenth of that as `tier-memory`. They take turns at each load.
// So does Kvrocks, if it is on the PATH, with a block cache of that size and a sync for each write.

import { closeSync, fdatasyncSync, fstatSync, openSync, read, readdirSync } from "node:fs";
import { SeededRandom } from "../../../src/base/random.ts";
import { Cluster } from "../../support/cluster.ts";
import { inBatches, tierFigure } from "../../support/mixed-values.ts";
import { RespClient } from "../../support/resp-client.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { type Call, closedLoop, startKvrocks } from "./tier-loads.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { digits, table } from "./table.ts";

const keyCount = 100_000;
const value = "x".repeat(4096);
const budgetBytes = (keyCount * value.length) / 10;
const clientCount = 50;
const random = new SeededRandom(1);

const keyOf = (at: number): string => `key:${String(at).padStart(12, "0")}`;
const get = (at: number): Call => [`*2\r\n$3\r\nGET\r\n$16\r\n${keyOf(at)}\r\n`, value.length + 9];
const set = (at: number): Call => [`*3\r\n$3\r\nSET\r\n$16\r\n${keyOf(at)}\r\n$4096\r\n${value}\r\n`, 5];
const getOrSet = (at: number): Call => (random.below(5) === 0 ? set(at) : get(at));
/** With exponent 1, and scattered over the keys. */
const zipf = (): number => (Math.floor(keyCount ** (random.uint32() / 2 ** 32)) * 7919) % keyCount;
const medianOf = (ratios: number[]): number => ratios[ratios.length >> 1]!;

export async function tierSpeed({ builds, rounds, seconds }: Options): Promise<Report> {
  const place = newPlace();
  const nodes: VlotProcess[] = [];
  for (const budget of [0, budgetBytes]) {
    const flags = ["--tier-memory", String(budget), "--log-segment-size", "64mb"];
    const node = await (
      await Cluster.form(place, 1, { executable: builds[0]!.path, flags, prefix: `t${budget}` })
    ).leader();
    await (await filled(node.port)).ask("SAVE");
    nodes.push(node);
  }
  const [plain, tiered] = nodes as [VlotProcess, VlotProcess];
  const ms = 2000 * seconds;
  const rateOf = async ({ port }: { port: number }, next: () => Call): Promise<number> =>
    (await closedLoop(port, clientCount, ms, next)).length / ms;
  const hotWaitOf = async ({ port }: VlotProcess): Promise<number> => {
    const [waits] = await Promise.all([
      closedLoop(port, 1, ms, () => get(0)),
      closedLoop(port, clientCount, ms, () => get(random.below(keyCount))),
    ]);
    return waits.toSorted((one, other) => one - other)[Math.floor(0.99 * waits.length)]!;
  };
  const beside =
    (next: () => Call, other: { port: number } = plain) =>
    async (): Promise<number> =>
      (await rateOf(tiered, next)) / (await rateOf(other, next));
  const measures: [name: string, limit: number, measure: () => Promise<number>][] = [
    [
      "5,000 keys in use, a fifth writes: throughput beside no tier",
      0.9,
      beside(() => getOrSet(random.below(5000))),
    ],
    ["Zipf, a fifth writes: throughput beside no tier", 0.5, beside(() => getOrSet(zipf()))],
    [
      "uniform reads from disk: throughput beside bare reads",
      0.5,
      async () =>
        (await uncached(tiered, () => rateOf(tiered, () => get(random.below(keyCount))))) /
        (await uncached(tiered, (files) => bareRate(files, ms))),
    ],
    [
      "p99 of a hot GET beside those reads, beside no tier",
      -3,
      async () => (await uncached(tiered, () => hotWaitOf(tiered))) / (await hotWaitOf(plain)),
    ],
    [
      "largest size of the files beside the cold values, under overwrites",
      -2,
      () => spaceRatio(tiered, 3 * ms),
    ],
  ];
  const rows: [string, number, number[]][] = [];
  const addRow = async (name: string, limit: number, measure: () => Promise<number>): Promise<void> => {
    const ratios: number[] = [];
    // The first round fills the memory with the keys in use.
    for (let round = 0; round <= rounds; round++) ratios.push(await measure());
    rows.push([name, limit, ratios.slice(1).toSorted((one, other) => one - other)]);
  };
  for (const measure of measures) await addRow(...measure);
  if (Bun.which("kvrocks") !== null) {
    const kvrocks = await startKvrocks(place, budgetBytes, async (port) => (await filled(port)).close());
    await addRow(
      "Zipf, a fifth writes: throughput beside Kvrocks",
      0,
      beside(() => getOrSet(zipf()), kvrocks),
    );
    await addRow(
      "uniform reads from the page cache: throughput beside Kvrocks",
      0,
      beside(() => get(random.below(keyCount)), kvrocks),
    );
  }
  await remove(place);
  const cells = rows.map(([name, limit, ratios]) => [
    name,
    `${digits(medianOf(ratios))} (${digits(ratios[0]!)} to ${digits(ratios.at(-1)!)})`,
    limit === 0 ? "" : `${limit > 0 ? "at least" : "at most"} ${Math.abs(limit)}`,
  ]);
  return {
    title: "Data ten times tier-memory, 50 clients",
    text: table(["", "ratio", "limit"], cells),
    figures: rows,
    areKept: rows.every(([, limit, ratios]) => Math.sign(limit) * medianOf(ratios) >= limit),
  };
}

async function filled(port: number): Promise<RespClient> {
  const client = await RespClient.connect(port, { timeoutMs: 600_000 });
  for (const keys of inBatches(keyCount)) await client.pipeline(keys.map((at) => ["SET", keyOf(at), value]));
  return client;
}

/** Runs `work` while the tier's files are dropped from the page cache ten times a second. */
async function uncached(node: VlotProcess, work: (files: number[]) => Promise<number>): Promise<number> {
  const path = `${node.directory}/node/tier`;
  await Bun.sleep(1000);
  const paths = readdirSync(path).map((name) => `${path}/${name}`);
  const files = paths.map((each) => openSync(each, "r"));
  for (const fd of files) fdatasyncSync(fd);
  const dropper = Bun.spawn([process.execPath, `${import.meta.dir}/cache-dropper.ts`, ...paths]);
  await dropper.stdout.getReader().read();
  const result = await work(files).finally(() => dropper.kill());
  for (const fd of files) closeSync(fd);
  return result;
}

/** Reads a millisecond, with as many under way as there are clients. */
async function bareRate(files: readonly number[], ms: number): Promise<number> {
  const sizes = files.map((fd) => fstatSync(fd).size);
  const totalBytes = sizes.reduce((sum, size) => sum + size);
  const untilMs = performance.now() + ms;
  let count = 0;
  const runOne = async (): Promise<void> => {
    const bytes = Buffer.alloc(value.length);
    for (; performance.now() < untilMs; count++) {
      let [at, offset] = [0, random.below(totalBytes)];
      while (offset >= sizes[at]!) offset -= sizes[at++]!;
      await new Promise((resolve) => read(files[at]!, bytes, 0, bytes.length, offset, resolve));
    }
  };
  await Promise.all(Array.from({ length: clientCount }, runOne));
  return count / ms;
}

async function spaceRatio(node: VlotProcess, ms: number): Promise<number> {
  const client = await node.connect(60_000);
  const load = closedLoop(node.port, clientCount, ms, () => set(random.below(keyCount)));
  let ratio = 0;
  for (; Bun.peek.status(load) === "pending"; await Bun.sleep(100))
    ratio = Math.max(
      ratio,
      (await tierFigure(client, "file_bytes")) / (await tierFigure(client, "cold_bytes")),
    );
  await load;
  client.close();
  return ratio;
}
