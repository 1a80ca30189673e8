// HNSW beside the vector sets of Redis 8.8 with their default 8-bit quantization: recall@10 and queries per second of CPU time. Each
// server is measured at several `ef`, and its rate at a recall of 0.95 is interpolated. That is done twice, and the second pass counts:
// during the first 20,000 queries, vlot also pays for compiling its code.

import { Budget } from "../../../src/base/budget.ts";
import { completed } from "../../../src/base/slices.ts";
import { VectorIndex } from "../../../src/search/vectors/vector-index.ts";
import { realServers } from "../../differential/targets/real-servers.ts";
import { clusteredVectors } from "../../search/vectors/clustered-vectors.ts";
import { Cluster } from "../../support/cluster.ts";
import { RespClient } from "../../support/resp-client.ts";
import { until } from "../../support/until.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove, type ServerProcess, startRedis } from "./servers.ts";
import { digits, table } from "./table.ts";
import { cpuUsOf } from "./usage.ts";

const dimensions = 384;
const vectorCountMax = 100_000;
const clusterCount = 100;
const queryCount = 300;
const count = 10;
const efs = [10, 15, 20, 30, 50, 80];
const wantedRecall = 0.95;
const ratioMin = 0.8;
const batchSize = 100;
const patienceMs = 900_000;

/** How one server is filled and asked. */
interface Contender {
  readonly name: string;
  readonly process: ServerProcess;
  readonly add: (id: string, blob: string) => readonly string[];
  readonly query: (blob: string, ef: number) => readonly string[];
  readonly isReady: (client: RespClient) => Promise<boolean>;
}

interface Point {
  readonly ef: number;
  readonly recall: number;
  readonly rate: number;
}

export async function vectorSearch(options: Options): Promise<Report> {
  const redisPath = realServers["redis-8.8"].path;
  if (redisPath === null) throw new Error("the section vectors needs REDIS_88_SERVER");
  const next = clusteredVectors(dimensions, clusterCount);
  const vectors = Array.from({ length: Math.min(vectorCountMax, options.keysMax) }, next);
  const queries = Array.from({ length: queryCount }, next);
  const truth = exactNeighbours(vectors, queries);
  const place = newPlace();
  const redis = await startRedis("Redis 8.8", "none", redisPath);
  const flags = ["--log-segment-size", "64mb"];
  const node = (await Cluster.form(place, 1, { executable: options.builds[0]!.path, flags })).nodes[0]!;
  const schema = [
    "v",
    "VECTOR",
    "HNSW",
    "6",
    "TYPE",
    "FLOAT32",
    "DIM",
    String(dimensions),
    "DISTANCE_METRIC",
    "COSINE",
  ];
  await node.ask("FT.CREATE", "i", "SCHEMA", ...schema);
  const contenders = [vlotAs(node), redisAs((await redis.processes())[0]!)];
  const buildSeconds = await Promise.all(contenders.map((contender) => fill(contender, vectors)));
  const measureAll = async (): Promise<Point[][]> => {
    const measured: Point[][] = [[], []];
    for (const ef of efs)
      for (const [at, contender] of contenders.entries())
        measured[at]!.push(await measure(contender, { queries, truth, ef, repeats: 4 * options.rounds }));
    return measured;
  };
  const passes: Point[][][] = [];
  await options.alone(async () => void passes.push(await measureAll(), await measureAll()));
  const [firstPoints = [], points = []] = passes;
  const [firstOurs = 0, firstTheirs = 0] = firstPoints.map(rateAtWantedRecall);
  await Promise.all([redis.stop(), remove(place)]);
  const [ours = 0, theirs = 0] = points.map(rateAtWantedRecall);
  const rows = contenders.flatMap(({ name }, at) =>
    points[at]!.map(({ ef, recall, rate }) => [name, String(ef), recall.toFixed(3), digits(rate)]),
  );
  const summary = `At recall ${wantedRecall}: ${digits(ours)} beside ${digits(theirs)}, ${digits(ours / theirs)} times (${digits(firstOurs / firstTheirs)} in the first pass). CPU seconds to build: ${buildSeconds.map(digits).join(" beside ")}.`;
  return {
    title: `The ${count} nearest of ${vectors.length} clustered vectors of ${dimensions} dimensions`,
    text: `${table(["", "ef", "recall", "queries per CPU second"], rows)}\n\n${summary}`,
    figures: { points, firstPoints, buildSeconds },
    areKept: ours / theirs >= ratioMin,
  };
}

function vlotAs(process: ServerProcess): Contender {
  return {
    name: "vlot",
    process,
    add: (id, blob) => ["HSET", id, "v", blob],
    query: (blob, ef) => [
      "FT.SEARCH",
      "i",
      `*=>[KNN ${count} @v $q EF_RUNTIME ${ef}]`,
      "PARAMS",
      "2",
      "q",
      blob,
      "NOCONTENT",
      "DIALECT",
      "2",
    ],
    async isReady(client) {
      const info = (await client.ask("FT.INFO", "i")) as unknown[];
      return ["indexing", "vector_graph_backlog"].every(
        (field) => Number(info[info.indexOf(field) + 1]) === 0,
      );
    },
  };
}

function redisAs(process: ServerProcess): Contender {
  return {
    name: "Redis 8.8",
    process,
    add: (id, blob) => ["VADD", "i", "FP32", blob, id],
    query: (blob, ef) => ["VSIM", "i", "FP32", blob, "COUNT", String(count), "EF", String(ef), "NOTHREAD"],
    isReady: () => Promise.resolve(true),
  };
}

function exactNeighbours(
  vectors: readonly Float32Array[],
  queries: readonly Float32Array[],
): ReadonlySet<string>[] {
  const flat = new VectorIndex({ type: "FLOAT32", dimensions, metric: "COSINE" }, null);
  for (const [id, vector] of vectors.entries()) flat.add(id, vector);
  const budget = new Budget();
  return queries.map(
    (query) =>
      new Set(
        completed(flat.nearest(query, { count, ef: 0, among: null, budget })).map(
          ({ document }) => `v${document}`,
        ),
      ),
  );
}

function blobOf(vector: Float32Array): string {
  return Buffer.from(vector.buffer).toString("latin1");
}

/** Returns the CPU seconds that it took. */
async function fill({ add, isReady, process }: Contender, vectors: readonly Float32Array[]): Promise<number> {
  const client = await RespClient.connect(process.port, { timeoutMs: patienceMs });
  for (let from = 0; from < vectors.length; from += batchSize)
    await client.pipeline(
      vectors.slice(from, from + batchSize).map((vector, at) => add(`v${from + at}`, blobOf(vector))),
    );
  await until("the graph is built", async () => (await Bun.sleep(500), isReady(client)), {
    stallMs: patienceMs,
  });
  client.close();
  return cpuUsOf(process.pid) / 1e6;
}

interface Measurement {
  readonly queries: readonly Float32Array[];
  readonly truth: readonly ReadonlySet<string>[];
  readonly ef: number;
  readonly repeats: number;
}

async function measure(
  { process, query }: Contender,
  { queries, truth, ef, repeats }: Measurement,
): Promise<Point> {
  const client = await RespClient.connect(process.port, { timeoutMs: patienceMs });
  const calls = queries.map((vector) => query(blobOf(vector), ef));
  const beforeUs = cpuUsOf(process.pid);
  let replies: unknown[] = [];
  for (let repeat = 0; repeat < repeats; repeat++) replies = await client.askAll(calls);
  const seconds = (cpuUsOf(process.pid) - beforeUs) / 1e6;
  client.close();
  const hits = replies.flatMap((reply, at) =>
    (reply as unknown[]).filter((id) => truth[at]!.has(String(id))),
  );
  return { ef, recall: hits.length / (count * queries.length), rate: (repeats * calls.length) / seconds };
}

/** 0 if no point reaches it. */
function rateAtWantedRecall(points: readonly Point[]): number {
  const at = points.findIndex(({ recall }) => recall >= wantedRecall);
  const [below, above] = [points[at - 1], points[at]];
  if (below === undefined || above === undefined) return above?.rate ?? 0;
  return (
    below.rate + ((above.rate - below.rate) * (wantedRecall - below.recall)) / (above.recall - below.recall)
  );
}
