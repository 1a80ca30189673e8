// One node with 200,000 hashes (text, tags, a number, and a vector of 384 dimensions with HNSW): how long other clients wait for long
// queries and for a build, and how long a restart takes with the index's file. SEARCHED_DOCUMENTS sets another size.

import { readdirSync, readFileSync } from "node:fs";
import { clusteredVectors } from "../../search/vectors/clustered-vectors.ts";
import { Cluster } from "../../support/cluster.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { count, digits, table } from "./table.ts";
import { cpuUsOf, ownMemoryBytes } from "./usage.ts";

const documentCount = Number(process.env["SEARCHED_DOCUMENTS"] ?? 200_000);
const patienceMs = 1_800_000;
const waitMsMax = 20;
const loadRatioMax = 2;
const vectorField = "v VECTOR HNSW 6 TYPE FLOAT32 DIM 384 DISTANCE_METRIC COSINE";
const create =
  `FT.CREATE items PREFIX 1 item: SCHEMA text TEXT tags TAG kind TAG price NUMERIC ${vectorField}`.split(" ");
const grouping =
  "FT.AGGREGATE items * GROUPBY 1 @kind REDUCE AVG 1 @price REDUCE COUNT_DISTINCT 1 @tags".split(" ");

interface Row {
  readonly name: string;
  readonly cpuMs: number;
  /** Of another client's commands, in CPU time of the node's main thread. */
  readonly waitsMs: readonly number[];
  readonly memoryBytes: number;
}

export async function searchAvailability({ alone, builds }: Options): Promise<Report> {
  const place = newPlace();
  const node = await (await Cluster.form(place, 1, { executable: builds[0]!.path })).leader();
  const client = await node.connect(patienceMs);
  const rows: Row[] = [];
  let restart = { keysMs: 0, indexMs: 0 };
  await fill(client);
  await client.ask("SAVE");
  await alone(async () => {
    const built = async (): Promise<void> => {
      await client.ask(...create);
      await until("the build", async () => (await infoOf(client, "indexing")) === 0, { stallMs: patienceMs });
    };
    rows.push(await beside(node, "build; the other client writes", built, ["HSET", "item:1", "price", "5"]));
    await until(
      "the graph",
      async () => (await Bun.sleep(500), await infoOf(client, "vector_graph_backlog")) === 0,
      { stallMs: patienceMs },
    );
    await untilSaved(node);
    rows.push(...(await queries(node, client)));
    restart = await restartOf(node);
  });
  await remove(place);
  const cells = rows.map(({ cpuMs, memoryBytes, name, waitsMs }) => [
    name,
    ...[cpuMs, waitsMs[Math.floor(0.99 * waitsMs.length)]!, waitsMs.at(-1)!, memoryBytes / 2 ** 20].map(
      digits,
    ),
  ]);
  return {
    title: `${count(documentCount)} documents with vectors, on one node`,
    text:
      table(["", "CPU ms", "other client's wait, p99", "longest, CPU ms", "memory afterwards, MB"], cells) +
      `\nA restart loads the keys in ${digits(restart.keysMs)} ms, and the index with its graph in ${digits(restart.indexMs)} ms more.`,
    figures: { rows: cells, restart },
    areKept:
      restart.indexMs <= loadRatioMax * restart.keysMs &&
      rows.slice(1).every(({ waitsMs }) => waitsMs.at(-1)! <= waitMsMax),
  };
}

async function fill(client: RespClient): Promise<void> {
  const next = clusteredVectors(384, 100);
  for (let first = 0; first < documentCount; first += 500) {
    const commands = Array.from({ length: Math.min(500, documentCount - first) }, (_, offset) => {
      const at = first + offset;
      const text = Array.from(
        { length: 30 },
        (__, word) => `w${((at + 1) * (2 * word + 1) * 7919) % (50 + 40 * word ** 2)}`,
      ).join(" ");
      const vector = Buffer.from(Float32Array.from(next()).buffer).toString("latin1");
      const fields = {
        text,
        tags: `t${at % 1000},u${at % 7}`,
        kind: `k${at % 50}`,
        price: String((at * 7919) % 100_003),
        v: vector,
      };
      return ["HSET", `item:${at}`, ...Object.entries(fields).flat()];
    });
    await client.pipeline(commands);
  }
}

async function queries(node: VlotProcess, client: RespClient): Promise<Row[]> {
  const four = await Promise.all([1, 2, 3, 4].map(() => node.connect(patienceMs)));
  const exported = async (): Promise<void> => {
    let reply = await client.ask(..."FT.AGGREGATE items * LOAD 2 text price WITHCURSOR".split(" "));
    while ((reply as unknown[])[1] !== 0)
      reply = await client.ask("FT.CURSOR", "READ", "items", String((reply as unknown[])[1]));
  };
  const patterns = Array.from({ length: 400 }, (_, at) => `%%w${at}x%%`).join(" -");
  const works: [string, () => Promise<unknown>][] = [
    ["GROUPBY", () => expectList(client, grouping)],
    [
      "four clients repeat it five times",
      () =>
        Promise.all(four.map((each) => Promise.all([1, 2, 3, 4, 5].map(() => expectList(each, grouping))))),
    ],
    ["export WITHCURSOR", exported],
    [
      "SORTBY of all documents",
      () =>
        expectList(client, [
          "FT.SEARCH",
          "items",
          "*",
          "SORTBY",
          "text",
          "NOCONTENT",
          "LIMIT",
          String(documentCount - 10),
          "10",
        ]),
    ],
    [
      "400 fuzzy words, TIMEOUT 10000",
      () => client.call("FT.SEARCH", "items", patterns, "TIMEOUT", "10000", "DIALECT", "2"),
    ],
  ];
  const rows: Row[] = [];
  for (const [name, work] of works) rows.push(await beside(node, name, work, ["GET", "other"]));
  for (const each of four) each.close();
  return rows;
}

async function expectList(client: RespClient, args: readonly string[]): Promise<void> {
  const reply = await client.call(...args);
  if (reply.kind !== "array") throw new Error(`${args[0]} answered ${JSON.stringify(reply)}`);
}

/** Repeats `probe` on another connection during `work`. */
async function beside(
  node: VlotProcess,
  name: string,
  work: () => Promise<unknown>,
  probe: readonly string[],
): Promise<Row> {
  const mainThreadMs = (): number =>
    Number(readFileSync(`/proc/${node.pid}/schedstat`, "latin1").split(" ")[0]) / 1e6;
  const prober = await node.connect(patienceMs);
  const waitsMs: number[] = [];
  const beforeUs = cpuUsOf(node.pid);
  const done = work();
  for (; Bun.peek.status(done) === "pending"; await Bun.sleep(1)) {
    const [cpuMs, wallMs] = [mainThreadMs(), performance.now()];
    await prober.ask(...probe);
    waitsMs.push(Math.min(mainThreadMs() - cpuMs, performance.now() - wallMs));
  }
  await done;
  const cpuMs = (cpuUsOf(node.pid) - beforeUs) / 1000;
  prober.close();
  await Bun.sleep(3000);
  return {
    name,
    cpuMs,
    waitsMs: waitsMs.toSorted((one, other) => one - other),
    memoryBytes: ownMemoryBytes(node.pid),
  };
}

/** A quiet index is saved within ten seconds. */
async function untilSaved(node: VlotProcess): Promise<void> {
  await Bun.sleep(13_000);
  await until("the file", () => !readdirSync(`${node.directory}/node/indexes`).includes("unfinished"), {
    stallMs: patienceMs,
  });
}

async function restartOf(node: VlotProcess): Promise<{ keysMs: number; indexMs: number }> {
  await node.kill();
  const startMs = performance.now();
  await node.start();
  const client = await node.connect(patienceMs);
  await until("the keys", async () => (await client.call("DBSIZE")).kind === "integer", {
    stallMs: patienceMs,
  });
  const keysMs = performance.now() - startMs;
  await until(
    "the index",
    async () => (await client.call("FT.SEARCH", "items", "@kind:{none}")).kind === "array",
    { stallMs: patienceMs },
  );
  const indexMs = performance.now() - startMs - keysMs;
  if ((await infoOf(client, "vector_graph_backlog")) > documentCount / 100)
    throw new Error("the graph was not loaded");
  client.close();
  return { keysMs, indexMs };
}

async function infoOf(client: RespClient, name: string): Promise<number> {
  const info = (await client.ask("FT.INFO", "items")) as unknown[];
  return Number(info[info.indexOf(name) + 1]);
}
