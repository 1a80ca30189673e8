// A search index on one node with 100,000 and with a million hashes: the time to build it, its memory, and the time of a tag query with
// ten hits. INDEXED_DOCUMENTS sets another size for the larger run.

import { Cluster } from "../../support/cluster.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { until } from "../../support/until.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median } from "./statistics.ts";
import { count, digits, table } from "./table.ts";
import { cpuUsOf } from "./usage.ts";

const largeCount = Number(process.env["INDEXED_DOCUMENTS"] ?? 1_000_000);
const hitCount = 10;
const queryMsMax = 1;
/** Of the time and the memory for one document, in the larger run over the smaller one. */
const growthMax = 1.5;
const schema = ["group", "TAG", "price", "NUMERIC", "title", "TEXT"];

interface Figures {
  readonly documentCount: number;
  readonly buildUsPerDocument: number;
  readonly bytesPerDocument: number;
  readonly queryMs: number;
  /** The longest time that a PING took while the index was built. */
  readonly stallMs: number;
}

export async function indexes({ alone, builds }: Options): Promise<Report> {
  const figures: Figures[] = [];
  for (const documentCount of [largeCount / 10, largeCount]) {
    const place = newPlace();
    const flags = ["--log-max-file-size", "0"];
    const node = await (await Cluster.form(place, 1, { executable: builds[0]!.path, flags })).leader();
    const client = await node.connect(60_000);
    await fill(client, documentCount);
    await alone(async () => void figures.push(await measure(client, node.pid, documentCount)));
    client.close();
    await remove(place);
  }
  const [small, large] = figures as [Figures, Figures];
  const rows = figures.map((each) => [
    count(each.documentCount),
    ...[each.queryMs, each.buildUsPerDocument, each.bytesPerDocument, each.stallMs].map(digits),
  ]);
  return {
    title: "An index with a TAG, a NUMERIC and a TEXT field of six words, on one node",
    text: table(
      ["documents", "tag query, ms", "build, CPU us a document", "bytes a document", "longest PING, ms"],
      rows,
    ),
    figures,
    areKept:
      large.queryMs < queryMsMax &&
      large.buildUsPerDocument <= growthMax * small.buildUsPerDocument &&
      large.bytesPerDocument <= growthMax * small.bytesPerDocument,
  };
}

async function fill(client: RespClient, documentCount: number): Promise<void> {
  for (let first = 0; first < documentCount; first += 1000) {
    const commands = Array.from({ length: Math.min(1000, documentCount - first) }, (_, offset) => {
      const at = first + offset;
      const title = [7, 101, 997, 5003, 20_011, 49_999].map((words) => `w${words}x${at % words}`).join(" ");
      const group = `g${at % (documentCount / hitCount)}`;
      return ["HSET", `item:${at}`, "group", group, "price", String((at * 7919) % 100_003), "title", title];
    });
    await client.pipeline(commands);
  }
}

async function measure(client: RespClient, pid: number, documentCount: number): Promise<Figures> {
  const infoField = async (name: string): Promise<number> =>
    Number(new RegExp(`${name}:(\\d+)`).exec(String(await client.ask("INFO", "search")))?.[1]);
  const timed = async (...args: string[]): Promise<readonly [unknown, number]> => {
    const startMs = performance.now();
    return [await client.ask(...args), performance.now() - startMs];
  };
  const beforeUs = cpuUsOf(pid);
  await client.ask("FT.CREATE", "items", "PREFIX", "1", "item:", "SCHEMA", ...schema);
  let stallMs = 0;
  const isBuilt = async (): Promise<boolean> => {
    stallMs = Math.max(stallMs, (await timed("PING"))[1]);
    return (await infoField("search_indexes_building")) === 0;
  };
  await until("the index is built", isBuilt, { stallMs: 600_000 });
  const buildUsPerDocument = (cpuUsOf(pid) - beforeUs) / documentCount;
  const times: number[] = [];
  for (let at = 0; at < 2000; at++) {
    const [reply, tookMs] = await timed(
      "FT.SEARCH",
      "items",
      `@group:{g${(at * 31) % (documentCount / hitCount)}}`,
    );
    if ((reply as unknown[])[0] !== hitCount) throw new Error(`FT.SEARCH answered ${String(reply)}`);
    times.push(tookMs);
  }
  const bytesPerDocument = (await infoField("search_used_memory_indexes")) / documentCount;
  return { documentCount, buildUsPerDocument, bytesPerDocument, queryMs: median(times), stallMs };
}
