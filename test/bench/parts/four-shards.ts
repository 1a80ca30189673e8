// What a command costs when the slots are divided: processor time of all nodes on four shards, beside that of four clusters of one shard.
// First each node has the machine to itself for its part of the load, as on one of its own. Then all shards share it, which costs more
// whatever the servers do: each is woken for fewer commands at a time.

import { keySlot } from "../../../src/base/key-slot.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { type Load, type LoadReport, runLoad } from "./load.ts";
import { type Figure, warmUp } from "./measurement.ts";
import type { Options, Report } from "./options.ts";
import { compare } from "./rounds.ts";
import { type Build, newPlace, remove, type Server, type ServerClient } from "./servers.ts";
import { ownSlots, spreadSlots, startShards } from "./shards.ts";
import { digits, ratioText, table } from "./table.ts";
import { workOf } from "./works.ts";

const shardCount = 4;
/** Of the processor time of a command to that on one shard, while the shards have the machine in turn. */
const atMost = 1.1;
/** Each shard has as many clients as the one alone. */
const works = (["set", "get"] as const).flatMap((test) =>
  [1, 16].map((pipeline) => workOf(test, 50, pipeline)),
);

export async function fourShards(options: Options): Promise<Report> {
  const rows: string[][] = [];
  const figures: Record<string, unknown> = {};
  let areKept = true;
  for (const build of options.builds) {
    const [alone] = await start(build, "clusters");
    const [inTurn, atOnce] = await start(build, "shards");
    for (const server of [alone, inTurn]) {
      console.error(`warming up ${server.name}`);
      // Each node gets as much of it as one alone.
      const { length } = await server.processes();
      const loads = works.map(({ load }) => load);
      for (let time = 0; time < length; time++) await options.alone(() => warmUp(server, loads));
    }
    // Many short rounds: a shared machine changes its speed by more than a tenth within seconds.
    const rounds = options.rounds * shardCount;
    const turns = await compare([alone, inTurn], works, { ...options, rounds });
    // Afterwards, as this load gives the shards keys that the clusters do not have.
    const shared = await compare([alone, atOnce], works, options);
    await Promise.all([alone, inTurn].map((server) => server.stop()));
    figures[build.name] = { inTurn: turns.toJSON(), atOnce: shared.toJSON() };
    for (const work of works) {
      const ofTurns = turns.ratio(work, [inTurn.name, alone.name], cpuUsOf);
      const isKept = ofTurns.median <= atMost;
      areKept &&= isKept;
      rows.push([
        `${isKept ? "" : "MISSED "}${work.name} a shard`,
        ratioText(ofTurns),
        ratioText(shared.ratio(work, [atOnce.name, alone.name], cpuUsOf)),
        ...[alone, inTurn].map(({ name }) => digits(turns.median(work, name, cpuUsOf))),
        digits(shared.median(work, atOnce.name, cpuUsOf)),
      ]);
    }
  }
  return {
    title: `Processor time of a command, us: ${shardCount} shards of one node beside as many clusters`,
    text: table(["", "in turn", "all at once", "clusters", "in turn", "all at once"], rows),
    figures,
    areKept,
  };
}

/** Of all nodes together. */
function cpuUsOf({ cpuUs }: Figure): number {
  return cpuUs.reduce((sum, us) => sum + us, 0);
}

/**
 * The same nodes twice: under a load that goes from node to node, and under one that all have at once. There are as many clusters as shards,
 * as processes differ by a tenth in how well their code was compiled.
 */
async function start(
  build: Build,
  what: "clusters" | "shards",
): Promise<readonly [inTurn: Server, atOnce: Server]> {
  const places = Array.from({ length: what === "shards" ? 1 : shardCount }, newPlace);
  const nodes: VlotProcess[] = [];
  for (const place of places) nodes.push(...(await startShards(place, build, shardCount / places.length)));
  if (what === "shards") await spreadSlots(nodes);
  const tags = await Promise.all(nodes.map(tagOf));
  const serverOf = (name: string, run: ServerClient["run"]): Server => ({
    name: `${build.name}, ${name}`,
    // Nobody but the load knows its keys, and it writes before it reads.
    client: { fill: async () => undefined, canRun: () => true, run },
    processes: async () => nodes.map(({ port, pid }) => ({ port, pid })),
    relaunch: () => Promise.reject(new Error("these are started once")),
    stop: async () => void (await Promise.all(places.map(remove))),
  });
  return [
    serverOf(`${shardCount} ${what} in turn`, async (_, load, requests) => {
      const reports: LoadReport[] = [];
      for (const [at, { port }] of nodes.entries())
        reports.push(await runLoad(port, { ...load, tag: tags[at] ?? "" }, requests / shardCount));
      return merged(reports);
    }),
    serverOf(`${shardCount} ${what} at once`, (port, load, requests) =>
      runLoad(port, spread(load, shardCount), requests),
    ),
  ];
}

function spread(load: Load, count: number): Load {
  return { ...load, clients: load.clients * count, isRouted: true };
}

/** Of runs of the same length one after the other. */
function merged(reports: readonly LoadReport[]): LoadReport {
  const mean = (of: (report: LoadReport) => number): number =>
    reports.reduce((sum, report) => sum + of(report), 0) / reports.length;
  return {
    perSecond: 1 / mean(({ perSecond }) => 1 / perSecond),
    p50Ms: mean(({ p50Ms }) => p50Ms),
    p99Ms: mean(({ p99Ms }) => p99Ms),
    p999Ms: mean(({ p999Ms }) => p999Ms),
  };
}

/** A tag of keys whose slot is the node's. */
async function tagOf(node: VlotProcess): Promise<string> {
  const slots = await ownSlots(node);
  for (let number = 0; ; number++) if (slots.has(keySlot(String(number)))) return String(number);
}
