// How long clients wait when processes die: until another node leads, and until a server that was killed has its data again.

import { FailoverTrial } from "../../nemesis/failover.ts";
import { until } from "../../support/until.ts";
import { keyName } from "./fill.ts";
import type { Options, Report } from "./options.ts";
import { ask, newPlace, remove, type Server, startRedis, startVlot } from "./servers.ts";
import { median } from "./statistics.ts";
import { digits, table } from "./table.ts";

const killsInRound = 5;
const restartContents = { keys: 1_000_000, valueBytes: 100 };
const restartMsMax = 120_000;

/** From `kill -9` of the leader to the first acknowledged write that was sent after it. */
export async function failover({ builds, rounds, alone }: Options): Promise<Report> {
  const times = new Map<string, number[]>();
  for (const { name, path } of builds) {
    const place = newPlace();
    const tookMs: number[] = [];
    times.set(name, tookMs);
    const trial = await FailoverTrial.begin(place, { executable: path });
    for (let round = 1; round <= rounds; round++) {
      console.error(`round ${round} of ${rounds}: the leader of ${name} is killed ${killsInRound} times`);
      await alone(async () => {
        for (let kill = 0; kill < killsInRound; kill++) tookMs.push(await trial.measure("killed"));
      });
    }
    await trial.end();
    await remove(place);
  }
  return {
    title: `Failover: ms from kill -9 of the leader, under load, to the first write acknowledged after it; ${rounds * killsInRound} times`,
    text: timesTable("three nodes", times, (ms) => `${digits(ms)} ms`),
    figures: Object.fromEntries(times),
  };
}

/** From the start of a process that was killed to the first value it serves. */
export async function restart({ builds, rounds, alone }: Options): Promise<Report> {
  const servers: Server[] = [];
  const prepare = async (start: Promise<Server>, compact: string): Promise<void> => {
    const server = await start;
    console.error(`${server.name} gets a million keys`);
    const [{ port } = { port: 0 }] = await server.processes();
    await server.client.fill(port, restartContents);
    // So that all read about as much as they would after a while in use.
    await ask(port, compact);
    const isDone = async (): Promise<boolean> =>
      !/_in_progress:1/.test(String(await ask(port, "INFO", "persistence")));
    await until("the data are written", isDone, { stallMs: restartMsMax });
    servers.push(server);
  };
  for (const build of builds) await alone(() => prepare(startVlot(build.name, build, 1), "SAVE"));
  await alone(() => prepare(startRedis("redis, AOF", "always"), "BGREWRITEAOF"));
  await alone(() => prepare(startRedis("redis, RDB", "none"), "SAVE"));
  const times = new Map(servers.map(({ name }) => [name, [] as number[]]));
  for (let round = 1; round <= rounds; round++) {
    console.error(`round ${round} of ${rounds}: restarts`);
    await alone(async () => {
      for (const server of servers) times.get(server.name)?.push(await secondsToServe(server));
    });
  }
  for (const server of servers) await server.stop();
  return {
    title:
      "Restart: seconds from the start of the process to the first value served, a million keys of 100 bytes",
    text: timesTable("one node", times, (seconds) => `${seconds.toFixed(2)} s`),
    figures: Object.fromEntries(times),
  };
}

async function secondsToServe(server: Server): Promise<number> {
  const [{ port } = { port: 0 }] = await server.processes();
  await server.relaunch();
  const startedMs = performance.now();
  const last = keyName(restartContents.keys - 1);
  const isServed = async (): Promise<boolean> =>
    String(await ask(port, "GET", last)).length === restartContents.valueBytes;
  await until(`${server.name} serves its data`, isServed, { stallMs: restartMsMax });
  return (performance.now() - startedMs) / 1000;
}

function timesTable(
  what: string,
  times: ReadonlyMap<string, readonly number[]>,
  textOf: (time: number) => string,
): string {
  const rows = [...times].map(([name, values]) => [
    name,
    ...[median(values), Math.min(...values), Math.max(...values)].map(textOf),
  ]);
  return table([what, "median", "least", "greatest"], rows);
}
