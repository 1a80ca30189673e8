// What millions of small keys cost: memory, processor time a command, and how long one client's large work keeps the others waiting.

import { longestWaitDuring } from "./bystander.ts";
import { type Figure, warmUp } from "./measurement.ts";
import { restingMemory } from "./memory-per-key.ts";
import type { Options, Report } from "./options.ts";
import { compare } from "./rounds.ts";
import { ask, type Server, startRedis, startVlot } from "./servers.ts";
import {
  flushing,
  type LargeWork,
  largeWorks,
  longestStandstill,
  thinningOut,
  valueBytes,
} from "./standstill.ts";
import { count, digits, table } from "./table.ts";
import { workOf } from "./works.ts";

const peer = "redis";
const keyCounts = [1_000_000, 5_000_000, 10_000_000, 20_000_000];
const works = (["set", "get"] as const).map((test) => workOf(test, 50, 16));
/** Others get their turn on the machine in between. */
const filledAtOnce = 1_000_000;
/** So long a server has to give back memory by itself. */
const givingBackMs = 30_000;

const standstillMsMax = 50;
/** Times what redis-server takes. */
const memoryAtMost = 1.15;
const processorAtMost = 1.4;
/** Times what as many keys took before the others were deleted. */
const restAtMost = 1.5;

/** One size: figures by row, then by server. */
type Column = ReadonlyMap<string, Row>;

interface Row {
  readonly figures: Map<string, number>;
  /** What vlot may have at most with the most keys, given the figure of redis-server. */
  readonly limit: (ofPeer: number) => number;
}

const unlimited = (): number => Number.POSITIVE_INFINITY;

/** One node beside redis-server, each with as many keys. */
export async function millions(options: Options): Promise<Report> {
  const { alone, builds, keysMax } = options;
  const sizes = keyCounts.filter((keys) => keys <= keysMax);
  if (sizes.length === 0) sizes.push(keysMax);
  const servers: Server[] = [];
  const emptyBytes = new Map<string, number>();
  const begin = async (starting: Promise<Server>): Promise<void> => {
    const server = await starting;
    servers.push(server);
    console.error(`warming up ${server.name}`);
    await warmUp(
      server,
      works.map(({ load }) => load),
    );
    await ask(await portOf(server), "FLUSHALL");
    emptyBytes.set(server.name, await memoryOf(server));
  };
  for (const build of builds) await alone(() => begin(startVlot(build.name, build, 1)));
  await alone(() => begin(startRedis(peer, "always")));
  const columns = new Map<string, Column>();
  let present = 0;
  for (const keys of sizes) {
    const column = await measured(
      servers,
      { present, keys, emptyBytes, isLast: keys === sizes.at(-1) },
      options,
    );
    columns.set(`${count(keys)} keys`, column);
    present = keys;
  }
  for (const server of servers) await server.stop();
  return reportOf(
    columns,
    servers.map(({ name }) => name),
  );
}

async function grow(
  server: Server,
  { present, keys }: { readonly present: number; readonly keys: number },
  { alone }: Options,
): Promise<void> {
  const port = await portOf(server);
  console.error(`${server.name} gets ${count(keys)} keys`);
  for (let from = present; from < keys; from += filledAtOnce) {
    const contents = { valueBytes, keys: Math.min(keys, from + filledAtOnce), present: from };
    await alone(() => server.client.fill(port, contents));
  }
}

interface Size {
  /** How many keys the servers have, and are to have. */
  readonly present: number;
  readonly keys: number;
  readonly emptyBytes: ReadonlyMap<string, number>;
  /** The servers are not needed any more. */
  readonly isLast: boolean;
}

async function measured(
  servers: readonly Server[],
  { present, keys, emptyBytes, isLast }: Size,
  options: Options,
): Promise<Column> {
  const column = new Map<string, Row>();
  const note: Note = (name, server, figure, limit) => {
    const row = column.get(name) ?? { figures: new Map<string, number>(), limit: isLast ? limit : unlimited };
    column.set(name, row);
    row.figures.set(server.name, figure);
  };
  const bytesPerKey = new Map<Server, number>();
  for (const server of servers) {
    const growing = (): Promise<void> => grow(server, { present, keys }, options);
    noteStandstill(note, server, "the keys come", await longestWaitDuring(await portOf(server), growing));
    const bytes = ((await memoryOf(server)) - (emptyBytes.get(server.name) ?? 0)) / keys;
    bytesPerKey.set(server, bytes);
    note("memory a key, bytes", server, bytes, (ofPeer) => ofPeer * memoryAtMost);
  }
  const loads = works.map(({ name, load }) => ({ name, load: { ...load, keys, valueBytes } }));
  const comparison = await compare(servers, loads, options);
  for (const work of loads) {
    for (const server of servers) {
      const cpuUs = comparison.median(work, server.name, ownCpuUs);
      note(`${work.name}: processor time, µs`, server, cpuUs, (ofPeer) => ofPeer * processorAtMost);
    }
  }
  for (const work of isLast ? [...largeWorks, thinningOut, flushing] : []) {
    for (const server of servers) {
      console.error(`${server.name}, ${count(keys)} keys: ${work.name}`);
      await options.alone(() => measureWork(note, server, keys, work));
      if (work !== thinningOut) continue;
      const waitMs = await longestWaitDuring(await portOf(server), () => Bun.sleep(givingBackMs));
      noteStandstill(note, server, "their memory is given back", waitMs);
      const bytes = (await restingMemory(await pidOf(server))) - (emptyBytes.get(server.name) ?? 0);
      const neededBytes = ((bytesPerKey.get(server) ?? 0) * keys) / 10;
      note(
        "memory of the tenth that is left, times its share before",
        server,
        bytes / neededBytes,
        () => restAtMost,
      );
    }
  }
  return column;
}

type Note = (row: string, server: Server, figure: number, limit: Row["limit"]) => void;

function noteStandstill(note: Note, server: Server, what: string, waitMs: number): void {
  note(`standstill, ms: ${what}`, server, waitMs, () => standstillMsMax);
}

async function measureWork(note: Note, server: Server, keys: number, work: LargeWork): Promise<void> {
  const { waitMs, ownMs } = await longestStandstill({ port: await portOf(server), keys }, work);
  if (ownMs === null) return noteStandstill(note, server, work.name, waitMs);
  // Nobody may see the data in the middle of it, so the limit is for what comes on top.
  note(`standstill, ms: ${work.name}`, server, waitMs, unlimited);
  noteStandstill(note, server, `${work.name}, beyond their own time`, Math.max(0, waitMs - ownMs));
}

function ownCpuUs({ cpuUs }: Figure): number {
  return cpuUs[0] ?? Number.NaN;
}

function reportOf(columns: ReadonlyMap<string, Column>, servers: readonly string[]): Report {
  const rowNames = new Set(Array.from(columns.values(), (column) => Array.from(column.keys())).flat());
  const rows: string[][] = [];
  let areKept = true;
  const cellOf = (row: Row | undefined, server: string): string => {
    const figure = row?.figures.get(server);
    if (row === undefined || figure === undefined) return "";
    const isKept = server === peer || figure <= row.limit(row.figures.get(peer) ?? Number.NaN);
    areKept &&= isKept;
    return `${isKept ? "" : "MISSED "}${digits(figure)}`;
  };
  for (const name of rowNames) {
    for (const server of servers)
      rows.push([
        `${name}, ${server}`,
        ...Array.from(columns.values(), (column) => cellOf(column.get(name), server)),
      ]);
  }
  const byColumn = [...columns].map(([size, column]) => [
    size,
    Object.fromEntries([...column].map(([row, { figures }]) => [row, Object.fromEntries(figures)])),
  ]);
  return {
    title: `Millions of keys: one node beside ${peer}, names of 16 bytes and values of ${valueBytes}`,
    text: table(["", ...columns.keys()], rows),
    figures: Object.fromEntries(byColumn),
    areKept,
  };
}

/** Without what has been given up and not collected. */
async function memoryOf(server: Server): Promise<number> {
  await ask(await portOf(server), "MEMORY", "PURGE");
  return restingMemory(await pidOf(server));
}

async function portOf(server: Server): Promise<number> {
  return (await server.processes())[0]?.port ?? 0;
}

async function pidOf(server: Server): Promise<number> {
  return (await server.processes())[0]?.pid ?? 0;
}
