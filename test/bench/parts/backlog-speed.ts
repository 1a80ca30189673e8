// Producers and consumers of one list or stream with elements of 1 kB, on single nodes with `tier-memory 64mb`: behind a backlog of 1 GB,
// and without one. Kvrocks gets the backlog too, if it is on the PATH. Then the bytes that small changes of cold values write to the tier.

import { SeededRandom } from "../../../src/base/random.ts";
import { encodeRequests } from "../../../src/resp/request-encoder.ts";
import { Backlog, elementAt } from "../../support/backlogs.ts";
import { Cluster } from "../../support/cluster.ts";
import { tierFigure } from "../../support/mixed-values.ts";
import { RespClient } from "../../support/resp-client.ts";
import type { Place } from "../../support/scenario.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { digits, table } from "./table.ts";
import { type Call, closedLoop, startKvrocks } from "./tier-loads.ts";

const budgetBytes = 64 * 2 ** 20;
const backlogCount = 2 ** 20;
const elementBytes = 1024;
const clientCount = 50;
const pageBytes = 8192;

/** A limit below 0 is an upper one. */
type Row = readonly [name: string, limit: number, ratios: readonly number[]];

const elements = (count: number): string[] => Array.from({ length: count }, (_, at) => elementAt(at, 100));
const medianOf = (ratios: readonly number[]): number => ratios[ratios.length >> 1]!;

export async function backlogSpeed(options: Options): Promise<Report> {
  const rows: Row[] = [];
  for (const measure of [queueRows("list"), queueRows("stream"), changeRows]) {
    const place = newPlace();
    rows.push(...(await measure(place, options).finally(() => remove(place))));
  }
  const cells = rows.map(([name, limit, ratios]) => [
    name,
    `${digits(medianOf(ratios))} (${digits(ratios[0]!)} to ${digits(ratios.at(-1)!)})`,
    `${limit > 0 ? "at least" : "at most"} ${Math.abs(limit)}`,
  ]);
  return {
    title: "Large values in the tier",
    text: table(["", "ratio", "limit"], cells),
    figures: rows,
    areKept: rows.every(([, limit, ratios]) => Math.sign(limit) * medianOf(ratios) >= limit),
  };
}

function queueRows(type: string): (place: Place, options: Options) => Promise<Row[]> {
  const { key } = new Backlog(type, elementBytes);
  const element = elementAt(0, elementBytes);
  const calls = (
    type === "list"
      ? [
          ["RPUSH", key, element],
          ["LPOP", key],
        ]
      : [
          ["XADD", key, "*", "body", element],
          ["XREADGROUP", "GROUP", "workers", "one", "COUNT", "1", "NOACK", "STREAMS", key, ">"],
        ]
  ).map((args): Call => [Buffer.from(encodeRequests([args])).latin1Slice(), 1]);
  const fill = async (port: number, count: number): Promise<void> => {
    const client = await RespClient.connect(port, { timeoutMs: 600_000 });
    await new Backlog(type, elementBytes).addUntil(client, count);
    client.close();
  };
  return async (place, { builds, rounds, seconds }) => {
    const [full, empty] = [
      await nodeIn(place, builds[0]!.path, "full"),
      await nodeIn(place, builds[0]!.path, "empty"),
    ];
    await fill(full, backlogCount);
    // So that the snapshot of the backlog is not measured.
    const saver = await RespClient.connect(full, { timeoutMs: 600_000 });
    while ((await saver.ask("SAVE")) !== "OK") await Bun.sleep(100);
    saver.close();
    await fill(empty, clientCount);
    const others: [string, number, number][] = [["an empty queue", 0.7, empty]];
    if (Bun.which("kvrocks") !== null)
      others.push([
        "Kvrocks",
        1,
        (await startKvrocks(place, budgetBytes, (port) => fill(port, backlogCount))).port,
      ]);
    let sent = 0;
    const rateOf = async (port: number): Promise<number> =>
      (await closedLoop(port, clientCount, 2000 * seconds, () => calls[sent++ % 2]!)).length;
    const rows: Row[] = [];
    for (const [name, limit, port] of others) {
      const ratios: number[] = [];
      // The first round is for the compiler.
      for (let round = 0; round <= rounds; round++) ratios.push((await rateOf(full)) / (await rateOf(port)));
      rows.push([
        `a ${type} with a backlog: throughput beside ${name}`,
        limit,
        ratios.slice(1).toSorted((a, b) => a - b),
      ]);
    }
    return rows;
  };
}

/** The data are 20 times the budget, so nearly every change finds its page cold. Writes of compaction count too. */
async function changeRows(place: Place, { builds }: Options): Promise<Row[]> {
  const random = new SeededRandom(1);
  const fields = elements(400).flatMap((text, at) => [`field:${at}`, at % 2 === 0 ? text : String(at)]);
  const cases = [
    ["RPUSH on cold lists of 2 MB", 40, ["RPUSH", "", ...elements(20_000)], () => ["RPUSH", "", "abc"]],
    [
      "HINCRBY on cold hashes of 50 kB",
      1600,
      ["HSET", "", ...fields, ...elements(50)],
      () => ["HINCRBY", "", `field:${2 * random.below(200) + 1}`, "1"],
    ],
  ] as const;
  const rows: Row[] = [];
  for (const [name, keyCount, create, change] of cases) {
    const client = await RespClient.connect(await nodeIn(place, builds[0]!.path, create[0]), {
      timeoutMs: 600_000,
    });
    await client.ask("CONFIG", "SET", "tier-memory", "4mb");
    for (let at = 0; at < keyCount; at++) await client.ask(...create.with(1, `k${at}`));
    const flushedBytes = async (): Promise<number> => {
      await client.ask("CONFIG", "SET", "tier-memory", "1");
      await Bun.sleep(2000);
      await client.ask("CONFIG", "SET", "tier-memory", "4mb");
      return tierFigure(client, "written_bytes");
    };
    const before = await flushedBytes();
    for (let at = 0; at < keyCount; at++) await client.ask(...change().with(1, `k${at}`));
    rows.push([
      `${name}: pages written for each`,
      -3,
      [((await flushedBytes()) - before) / keyCount / pageBytes],
    ]);
  }
  return rows;
}

/** Returns its port. */
async function nodeIn(place: Place, executable: string, prefix: string): Promise<number> {
  const flags = ["--tier-memory", String(budgetBytes), "--log-segment-size", "64mb"];
  return (await (await Cluster.form(place, 1, { executable, flags, prefix })).leader()).port;
}
