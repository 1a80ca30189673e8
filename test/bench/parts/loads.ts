// The sections that put loads on several servers in turn.

import { hasEtcd } from "./etcd.ts";
import { gridPicture, gridTables } from "./grid.ts";
import { memoryPerKey } from "./memory-per-key.ts";
import { warmUp } from "./measurement.ts";
import type { Options, Report } from "./options.ts";
import { judge, promisedWorks } from "./promises.ts";
import { type Comparison, compare } from "./rounds.ts";
import { ask, type Server, startEtcd, startRedis, startVlot } from "./servers.ts";
import { ratioText } from "./table.ts";
import { commandWorks, gridWorks, type Work, workOf } from "./works.ts";

/** Null when the server is not to be had. */
type Start = () => Promise<Server | null>;

const peer = "redis";
const noDisk = "redis, no disk";
const nodeCount = 3;
const leasedReadAtMost = 1.6;

/** The ratios that must hold. */
export async function promised(options: Options): Promise<Report> {
  const { builds } = options;
  const memory = new Map<string, number>();
  const noteMemory = async (name: string, start: () => Promise<Server>): Promise<void> => {
    console.error(`memory of ${name}`);
    await options.alone(async () => {
      const server = await start();
      memory.set(name, await memoryPerKey(server));
      await server.stop();
    });
  };
  await noteMemory(peer, () => startRedis(peer, "always"));
  for (const build of builds) await noteMemory(build.name, () => startVlot(build.name, build, 1));

  const starts: Start[] = builds.map((build) => () => startVlot(build.name, build, nodeCount));
  const comparison = await compared([...starts, () => startRedis(peer, "always")], promisedWorks, options);
  const { text, areKept } = judge(comparison, memory, comparedOf(options));
  return {
    title: `What is promised: three nodes, each write synced by a majority, reads linearizable; ${peer} with appendfsync always`,
    text,
    areKept,
    figures: { ...comparison.toJSON(), bytesPerKey: Object.fromEntries(memory) },
  };
}

/** A lone client's GET, which the leader answers without asking the others. */
export async function lease(options: Options): Promise<Report> {
  const work = workOf("get", 1, 1);
  const starts: Start[] = options.builds.map((build) => async () => {
    const server = await startVlot(build.name, build, nodeCount);
    for (const { port } of await server.processes())
      await ask(port, "CONFIG", "SET", "quorum-reads", "lease");
    return server;
  });
  const comparison = await compared([...starts, () => startRedis(peer, "always")], [work], options);
  const ratios = options.builds.map(({ name }) => ({
    name,
    ratio: comparison.ratio(work, [name, peer], ({ p50Ms }) => p50Ms),
  }));
  return {
    title: `${work.name}, p50, three nodes with quorum-reads lease: at most ${leasedReadAtMost} times as long as with ${peer}`,
    text: ratios.map(({ name, ratio }) => `${name}: ${ratioText(ratio)}`).join("\n"),
    figures: comparison.toJSON(),
    areKept: ratios.every(({ ratio }) => ratio.median <= leasedReadAtMost),
  };
}

/** SET and GET from one request under way to thousands. */
export async function grid(options: Options): Promise<Report> {
  const starts = allServers(options);
  if (hasEtcd) starts.push(() => startEtcd("etcd (JSON)"));
  const comparison = await compared(starts, gridWorks, options);
  const pictured = {
    [options.builds[0]?.name ?? ""]: "vlot, three nodes",
    [peer]: "redis, appendfsync always",
    [noDisk]: "redis, no disk",
  };
  return {
    title: "SET and GET of 128-byte values, 100,000 keys",
    text: gridTables(comparison, comparedOf(options)),
    figures: comparison.toJSON(),
    picture: gridPicture(comparison, pictured),
  };
}

/** Other commands, mixed ones, and larger values. */
export async function commands(options: Options): Promise<Report> {
  const comparison = await compared(allServers(options), commandWorks, options);
  return {
    title: "Other commands and larger values",
    text: gridTables(comparison, comparedOf(options)),
    figures: comparison.toJSON(),
  };
}

function comparedOf({ builds }: Options): { readonly builds: readonly string[]; readonly peer: string } {
  return { builds: builds.map(({ name }) => name), peer };
}

/** Three nodes of each build, both kinds of redis-server, and of a single build also one node and five. */
function allServers({ builds }: Options): Start[] {
  const starts: Start[] = builds.map((build) => () => startVlot(build.name, build, nodeCount));
  starts.push(
    () => startRedis(peer, "always"),
    () => startRedis(noDisk, "none"),
  );
  const [only] = builds;
  if (builds.length === 1 && only !== undefined)
    starts.push(
      () => startVlot("1 node", only, 1),
      () => startVlot("5 nodes", only, 5),
    );
  return starts;
}

async function compared(
  starts: readonly Start[],
  works: readonly Work[],
  options: Options,
): Promise<Comparison> {
  const servers: Server[] = [];
  for (const start of starts)
    await options.alone(async () => {
      const server = await start();
      if (server === null) return;
      servers.push(server);
      console.error(`warming up ${server.name}`);
      await warmUp(
        server,
        works.map(({ load }) => load),
      );
    });
  const comparison = await compare(servers, works, options);
  for (const server of servers) await server.stop();
  return comparison;
}
