// What millions of small keys cost: memory, processor time a command, and how long one client's large work keeps the others waiting.

import { longestWaitDuring } from "./bystander.ts";
import { type Figure, warmUp } from "./measurement.ts";
import { restingMemory } from "./memory-per-key.ts";
import type { Options, Report } from "./options.ts";
import { compare } from "./rounds.ts";
import { ask, type Server, startRedis, startVlot } from "./servers.ts";
import { flushing, largeWorks, longestStandstill, thinningOut, valueBytes } from "./standstill.ts";
import { count, digits, table } from "./table.ts";
import { workOf } from "./works.ts";

const peer = "redis";
const keyCounts = [1_000_000, 5_000_000, 10_000_000, 20_000_000];
const works = (["set", "get"] as const).map((test) => workOf(test, 50, 16));
/** Others get their turn on the machine in between. */
const filledAtOnce = 1_000_000;
/** So long a server has to give back memory by itself. */
const givingBackMs = 30_000;

/** One size: figures by row, then by server. */
type Column = ReadonlyMap<string, ReadonlyMap<string, number>>;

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
  const column = new Map<string, Map<string, number>>();
  const note = (row: string, server: string, figure: number): void => {
    column.set(row, (column.get(row) ?? new Map<string, number>()).set(server, figure));
  };
  for (const server of servers) {
    const growing = (): Promise<void> => grow(server, { present, keys }, options);
    note(
      "standstill, ms: the keys come",
      server.name,
      await longestWaitDuring(await portOf(server), growing),
    );
    const bytes = (await memoryOf(server)) - (emptyBytes.get(server.name) ?? 0);
    note("memory a key, bytes", server.name, bytes / keys);
  }
  const loads = works.map(({ name, load }) => ({ name, load: { ...load, keys, valueBytes } }));
  const comparison = await compare(servers, loads, options);
  for (const work of loads) {
    for (const { name } of servers)
      note(`${work.name}: processor time, µs`, name, comparison.median(work, name, ownCpuUs));
  }
  for (const work of isLast ? [...largeWorks, thinningOut, flushing] : []) {
    for (const server of servers) {
      console.error(`${server.name}, ${count(keys)} keys: ${work.name}`);
      const port = await portOf(server);
      await options.alone(async () =>
        note(`standstill, ms: ${work.name}`, server.name, await longestStandstill({ port, keys }, work)),
      );
      if (work !== thinningOut) continue;
      note(
        "standstill, ms: their memory is given back",
        server.name,
        await longestWaitDuring(port, () => Bun.sleep(givingBackMs)),
      );
      const bytes = (await restingMemory(await pidOf(server))) - (emptyBytes.get(server.name) ?? 0);
      note("memory a key of the tenth that is left, bytes", server.name, bytes / (keys / 10));
    }
  }
  return column;
}

function ownCpuUs({ cpuUs }: Figure): number {
  return cpuUs[0] ?? Number.NaN;
}

function reportOf(columns: ReadonlyMap<string, Column>, servers: readonly string[]): Report {
  const rowNames = new Set(Array.from(columns.values(), (column) => Array.from(column.keys())).flat());
  const rows: string[][] = [];
  for (const name of rowNames) {
    for (const server of servers) {
      const figures = Array.from(columns.values(), (column) => column.get(name)?.get(server));
      const cells = figures.map((figure) => (figure === undefined ? "" : digits(figure)));
      rows.push([`${name}, ${server}`].concat(cells));
    }
  }
  const byColumn = [...columns].map(([size, column]) => [
    size,
    Object.fromEntries([...column].map(([row, byServer]) => [row, Object.fromEntries(byServer)])),
  ]);
  return {
    title: `Millions of keys: one node beside ${peer}, names of 16 bytes and values of ${valueBytes}`,
    text: table(["", ...columns.keys()], rows),
    figures: Object.fromEntries(byColumn),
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
