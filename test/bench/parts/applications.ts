// The loads that applications bring, beside the newest Redis and Valkey with `appendfsync always`: one node, and three on the same cores.

import { realServers } from "../../differential/targets/real-servers.ts";
import { applicationWorks, limiterScript, otherWorks, restrictedWork } from "./application-works.ts";
import { gridTables } from "./grid.ts";
import { measure, trial, warmUp } from "./measurement.ts";
import { ratioPicture } from "./ratio-picture.ts";
import { compare } from "./rounds.ts";
import { ask, startRedis, startVlot } from "./servers.ts";
import { digits, table } from "./table.ts";

const peer = "Redis 8.8";
const peers = { [peer]: realServers["redis-8.8"], "Valkey 9.1": realServers["valkey-9.1"] };
const works = [...applicationWorks, ...otherWorks];
/** Each load runs for this long before it is measured, so that its code is compiled. */
const warmUpSeconds = 1.5;

const perSecond = (figure) => figure.perSecond;
const threeNodesOf = (name) => `${name}, 3 nodes`;

export async function applications(options) {
  if (peers[peer].path === null)
    throw new Error(
      `the section applications needs ${peers[peer].variable}; see docs/internals/contributing.md`,
    );
  const servers = [];
  for (const build of options.builds)
    servers.push(await startVlot(build.name, build, 1), await startVlot(threeNodesOf(build.name), build, 3));
  const builds = servers.map(({ name }) => name);
  for (const [name, { path }] of Object.entries(peers))
    if (path !== null) servers.push(await startRedis(name, "always", path));
  for (const server of servers) await options.alone(() => prepare(server, builds.includes(server.name)));
  const comparison = await compare(servers, works, options);
  for (const server of servers) await server.stop();
  const targets = options.builds.flatMap(({ name }) => targetsOf(comparison, name));
  const rows = targets.map(({ what, value, least = -Infinity, most = Infinity }) => [
    what,
    `${value >= least && value <= most ? "" : "MISSED "}${digits(value)}`,
    least === -Infinity ? `at most ${most}` : `at least ${least}`,
  ]);
  const pictured = [builds[0], builds[1]].map((name, at) => ({
    name: ["vlot, one node", "vlot, three nodes on the same two cores"][at],
    ratios: works.map((work) => comparison.ratio(work, [name, peer], perSecond).median),
  }));
  return {
    title: `What applications do, beside ${peer} with appendfsync always; 128-byte values and 100,000 keys unless stated`,
    text: `${gridTables(comparison, { builds, peer })}\n\n${table(["target", "measured", "limit"], rows)}`,
    figures: comparison.toJSON(),
    picture: ratioPicture(
      `Throughput as a multiple of ${peer} with appendfsync always`,
      works.map(({ name }) => name),
      pictured,
    ),
    areKept: rows.every(([, value]) => !value.startsWith("MISSED")),
  };
}

async function prepare(server, isCompiled) {
  console.error(`warming up ${server.name}`);
  const [{ port }] = await server.processes();
  await ask(port, "SCRIPT", "LOAD", limiterScript);
  await ask(port, "ACL", "SETUSER", "app", "on", ">app", "~*", "+@all", "-@dangerous");
  await warmUp(
    server,
    works.map(({ load }) => load).filter(({ test }) => test === "set"),
  );
  for (const { load } of isCompiled ? works : [])
    await measure(server, load, warmUpSeconds * (await trial(server, load)));
}

function targetsOf(comparison, name) {
  const ratiosOf = (server, chosen) =>
    chosen.map((work) => comparison.ratio(work, [server, peer], perSecond).median);
  const alone = ratiosOf(name, applicationWorks);
  const jobs = ratiosOf(
    name,
    otherWorks.filter(({ load }) => load.test.startsWith("bullmq")),
  );
  const followerShare = comparison.median(
    applicationWorks[0],
    threeNodesOf(name),
    ({ cpuUs: [leader, one, other] }) => (one + other) / 2 / leader,
  );
  return [
    {
      what: `${name}: geometric mean of the first ${alone.length} loads`,
      value: geometricMean(alone),
      least: 1,
    },
    {
      what: `${name}: pipelined SET by a restricted user beside an unrestricted one`,
      value:
        comparison.median(restrictedWork, name, perSecond) /
        comparison.median(applicationWorks[0], name, perSecond),
      least: 0.95,
    },
    { what: `${name}: the lowest of them`, value: Math.min(...alone), least: 0.8 },
    { what: `${name}: BullMQ, the lower`, value: Math.min(...jobs), least: 0.8 },
    {
      what: `${name}: a follower's share of the leader's CPU time, pipelined SET`,
      value: followerShare,
      most: 0.5,
    },
    {
      what: `${threeNodesOf(name)}: geometric mean`,
      value: geometricMean(ratiosOf(threeNodesOf(name), applicationWorks)),
      least: 0.55,
    },
  ];
}

function geometricMean(values) {
  return Math.exp(values.reduce((sum, value) => sum + Math.log(value), 0) / values.length);
}
