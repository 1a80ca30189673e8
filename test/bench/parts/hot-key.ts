// Cross-shard transactions that all need one key: how many commit beside those of one client, and whether every client gets its turn.

import { RespClient } from "../../support/resp-client.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median } from "./statistics.ts";
import { count, ratioText, table } from "./table.ts";

const clientCounts = [1, 200, 1000];
const leastRatio = 5;
/** Of each measurement, times `--seconds`. */
const durationMs = 15_000;

interface Result {
  readonly perSecond: number;
  readonly leastCommits: number;
}

export async function hotKey({ alone, builds, rounds, seconds }: Options): Promise<Report> {
  const place = newPlace();
  const shards = await StandaloneShards.form(place, [1, 1], { executable: builds[0]!.path });
  const cases = [0, 1].flatMap((hotAt) =>
    clientCounts.map((clients) => ({ hotAt, clients, results: [] as Result[] })),
  );
  await alone(async () => {
    await contend(shards, 0, 1, durationMs / 3);
    for (let round = 0; round < rounds; round++)
      for (const { hotAt, clients, results } of cases)
        results.push(await contend(shards, hotAt, clients, seconds * durationMs));
  });
  await remove(place);
  const rows = cases.map(({ hotAt, clients, results }) => {
    const base = cases.find((other) => other.hotAt === hotAt)!.results;
    const ratios = results.map(({ perSecond }, round) => perSecond / base[round]!.perSecond);
    const ratio = { median: median(ratios), min: Math.min(...ratios), max: Math.max(...ratios) };
    return [
      `${clients > 1 && ratio.median < leastRatio ? "MISSED " : ""}hot key on shard ${hotAt + 1}`,
      count(clients),
      count(Math.round(median(results.map(({ perSecond }) => perSecond)))),
      ratioText(ratio),
      count(Math.min(...results.map(({ leastCommits }) => leastCommits))),
    ];
  });
  return {
    title: "MULTI, INCR of a hot key, INCR of the client's own key on the other shard, EXEC",
    text: table(["", "clients", "commits a second", "times one client", "fewest commits of a client"], rows),
    figures: cases,
    areKept: !rows.some(([name]) => name!.startsWith("MISSED")),
  };
}

/** The clients use the nodes in turn. */
async function contend(
  shards: StandaloneShards,
  hotAt: number,
  clients: number,
  forMs: number,
): Promise<Result> {
  const { nodes } = shards;
  const connections: RespClient[] = [];
  for (let at = 0; at < clients; at++)
    connections.push(await RespClient.connect(nodes[at % nodes.length]!.port));
  const startMs = performance.now();
  const commits = await Promise.all(
    connections.map(async (connection, at) => {
      const keys = [shards.keyOn(hotAt, "hot"), shards.keyOn(1 - hotAt, `own:${at}`)];
      const commands = [["MULTI"], ...keys.map((key) => ["INCR", key]), ["EXEC"]];
      let commitCount = 0;
      while (performance.now() - startMs < forMs) {
        const reply = (await connection.pipeline(commands)).at(-1)!;
        if (reply.kind !== "array") throw new Error(`EXEC has answered ${JSON.stringify(reply)}`);
        commitCount++;
      }
      connection.close();
      return commitCount;
    }),
  );
  const total = commits.reduce((sum, each) => sum + each, 0);
  return { perSecond: (1000 * total) / (performance.now() - startMs), leastCommits: Math.min(...commits) };
}
