// One node with 4 GB of values of all types and `tier-memory 256mb`: its anonymous memory while it loads them, serves uniform reads and
// writes, writes a snapshot and restarts. Every reply is checked. TIERED_MEGABYTES sets another size.

import { SeededRandom } from "../../../src/base/random.ts";
import { Cluster } from "../../support/cluster.ts";
import {
  checkMixed,
  inBatches,
  mixedValueBytes,
  tierFigure,
  writeMixed,
} from "../../support/mixed-values.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { until } from "../../support/until.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { count, digits, table } from "./table.ts";
import { cpuUsOf, ownMemoryBytes } from "./usage.ts";

const megabyte = 2 ** 20;
const keyCount = Math.round((Number(process.env["TIERED_MEGABYTES"] ?? 4096) * megabyte) / mixedValueBytes);
const memoryBytesMax = 600e6;
const patienceMs = 1_800_000;
const flags = ["--tier-memory", "256mb", "--log-segment-size", "64mb"];

export async function tierCapacity({ builds }: Options): Promise<Report> {
  const place = newPlace();
  const node = await (await Cluster.form(place, 1, { executable: builds[0]!.path, flags })).leader();
  const rounds = new Uint16Array(keyCount);
  const random = new SeededRandom(1);
  const rows: [string, ...number[]][] = [];
  let client = await node.connect(patienceMs);
  let peakBytes = 0;
  const sampler = setInterval(
    () => (peakBytes = Math.max(peakBytes, (node.isRunning && ownMemoryBytes(node.pid)) || 0)),
    20,
  );
  const phase = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    const [startMs, { pid }] = [performance.now(), node];
    const cpuUs = cpuUsOf(pid);
    peakBytes = 0;
    await work();
    const cpuSeconds = (cpuUsOf(node.pid) - (node.pid === pid ? cpuUs : 0)) / 1e6;
    rows.push([
      name,
      (performance.now() - startMs) / 1000,
      cpuSeconds,
      peakBytes / 1e6,
      (await tierFigure(client, "file_bytes")) / 1e6,
    ]);
    console.error(rows.at(-1)!.join(" "));
  };
  await phase("load", async () => {
    for (const keys of inBatches(keyCount)) await writeMixed(client, keys, rounds);
  });
  await phase("uniform reads and writes", () => mix(client, rounds, random, (done) => done < keyCount / 4));
  await phase("a snapshot beside them", async () => {
    const other = await node.connect(patienceMs);
    const saveCount = async (): Promise<string> =>
      /rdb_saves:\d+/.exec(String(await other.ask("INFO", "persistence")))![0];
    const before = await saveCount();
    // It is refused if the node has begun one by itself.
    await other.ask("BGSAVE");
    const saved = until("a snapshot", async () => (await Bun.sleep(200), (await saveCount()) !== before), {
      stallMs: patienceMs,
    });
    await mix(client, rounds, random, () => Bun.peek.status(saved) === "pending");
    await saved;
  });
  await phase("restart", async () => {
    await node.kill();
    await node.start();
    client = await node.connect(patienceMs);
    await until("the data", async () => (await Bun.sleep(200), await client.ask("DBSIZE")) === keyCount, {
      stallMs: patienceMs,
    });
  });
  await phase("read all", async () => {
    for (const keys of inBatches(keyCount)) await checkMixed(client, keys, rounds);
  });
  clearInterval(sampler);
  await remove(place);
  const cells = rows.map(([name, ...figures]) => [name, ...figures.map(digits)]);
  return {
    title: `${count(keyCount)} values of 1 to 20 kB with tier-memory 256mb`,
    text: table(["", "seconds", "CPU seconds", "peak anonymous memory, MB", "tier files, MB"], cells),
    figures: rows,
    areKept: rows.every((row) => Number(row[3]) * 1e6 <= memoryBytesMax),
  };
}

async function mix(
  client: RespClient,
  rounds: Uint16Array,
  random: SeededRandom,
  goesOn: (done: number) => boolean,
): Promise<void> {
  const draw = (): number[] => Array.from({ length: 25 }, () => random.below(keyCount));
  for (let done = 0; goesOn(done); done += 50) {
    const written = draw();
    for (const at of written) rounds[at]!++;
    await writeMixed(client, written, rounds);
    await checkMixed(client, draw(), rounds);
  }
}
