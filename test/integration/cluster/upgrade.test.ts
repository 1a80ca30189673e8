// A running cluster of the first released build is upgraded node by node to the present one, as operators do it: SIGTERM, the new
// executable, the same directory and port. Builds in between are tried in upgrade-shards.test.ts, and each feature level in the simulator.

import { expect } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { featureLevel, oldestLevel, sharedSettingsLevel } from "../../../src/base/version.ts";
import type { CommandGroup } from "../../../src/engine/command.ts";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { comparableCommands } from "../../differential/targets/oracle.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { Cluster } from "../../support/cluster.ts";
import { contentsOf, writeSamples } from "../../support/contents.ts";
import { CounterLoad } from "../../support/counter-load.ts";
import { executableOf, vlotExecutable } from "../../support/executable.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import type { Place } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { clusterLevels, makeLeader, untilRisen, upgrade } from "../../support/upgrade-steps.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { releasedCommits } from "../../support/history.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";

const seed = Number(process.env["SEED"] ?? 1);
/** With it the format of what a node stores was promised. */
const releasedCommit = releasedCommits.level4;
const scenario = scenarioFrom(releasedCommit);
const releasedLevel = oldestLevel;

/** Checksums of a node's files by name. */
function filesOf(node: VlotProcess): Record<string, number> {
  const folder = join(node.directory, "node");
  const names = readdirSync(folder, { recursive: true, encoding: "utf8", withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  return Object.fromEntries(names.sort().map((name) => [name, Bun.hash.crc32(readFileSync(name))]));
}

async function start(place: Place): Promise<{ cluster: Cluster; load: CounterLoad }> {
  const cluster = await Cluster.form(place, 3, { executable: executableOf(releasedCommit) });
  const load = new CounterLoad({ ports: cluster.ports, clients: 2 });
  place.atEnd(() => load.abandon());
  await load.more(20);
  return { cluster, load };
}

scenario("a cluster is upgraded node by node under load, and nobody notices", async (place) => {
  const { cluster, load } = await start(place);
  const oldLeader = await cluster.leader();
  const [first, second] = cluster.others(oldLeader) as [VlotProcess, VlotProcess];

  // An old leader with a new follower.
  await upgrade(first);
  await load.more(20);
  const status = await runVlot(place, ["status", first.address]);
  const behind = [oldLeader, second].map(({ address }) => address);
  expect(status.output).toContain(
    `Mixed versions: the cluster runs at feature level ${releasedLevel} until these nodes are upgraded: `,
  );
  expect(status.output.trimEnd().split(": ").at(-1)?.split(", ").toSorted()).toEqual(behind.toSorted());

  // A new leader with old followers.
  await makeLeader(cluster, first);
  await load.more(20);
  expect(await first.field("role")).toBe("leader");

  await upgrade(second);
  await load.more(20);
  expect(await clusterLevels([first, second])).toEqual([String(releasedLevel), String(releasedLevel)]);
  await upgrade(oldLeader);
  await untilRisen(cluster.nodes);
  await load.more(20);
  await load.stop();
  expect(load.unknown).toEqual([]);
  const leader = await cluster.settled();
  await load.verify((...args) => leader.ask(...args));
  expect(new Set(await cluster.digests()).size).toBe(1);
});

long(scenario)("old and new nodes join each other, until the cluster has risen", async (place) => {
  const cluster = await Cluster.form(place, 1, { executable: executableOf(releasedCommit) });
  const [founder] = cluster.nodes as [VlotProcess];
  expect(await founder.ask("SET", "k", "v")).toBe("OK");
  // A new node asks an old leader for a place, and an old node a new leader.
  const second = await cluster.grow(vlotExecutable());
  expect(await second.ask("RAFT.CLUSTER", "JOIN", founder.address)).toBe("OK");
  await makeLeader(cluster, second);
  const third = await cluster.grow();
  expect(await third.ask("RAFT.CLUSTER", "JOIN", second.address)).toBe("OK");
  expect(await clusterLevels([second])).toEqual([String(releasedLevel)]);
  for (const node of [founder, third]) await upgrade(node);
  await untilRisen(cluster.nodes);

  // Too late: the old executable refuses the files, and changes none.
  expect(await third.stop()).toBe(0);
  const files = filesOf(third);
  third.executable = executableOf(releasedCommit);
  third.launch();
  expect(await third.exited).toBe(3);
  expect(third.log).toContain("it was written by a newer vlot. Start that one, nothing has been changed.");
  expect(filesOf(third)).toEqual(files);
  third.executable = vlotExecutable();
  await third.start();

  const late = await cluster.grow();
  expect(await late.ask("RAFT.CLUSTER", "JOIN", founder.address)).toStartWith("-ERR failed to connect");
  expect(late.log).toContain(
    `this cluster needs a vlot of feature level ${featureLevel}, the node has ${releasedLevel}: upgrade it`,
  );
  await late.stop();
  const leader = await cluster.settled();
  expect(await leader.field("num_nodes")).toBe("3");
  expect(await leader.ask("GET", "k")).toBe("v");
});

const types = [
  "string",
  "list",
  "set",
  "hash",
  "sorted-set",
  "stream",
  "bitmap",
  "hyperloglog",
  "geo",
] as const;

/** Runs random commands on a cluster whose first node is new: by an old leader, then by that one. Compares the replicas. */
async function fillEvenly(cluster: Cluster): Promise<void> {
  const groups: readonly CommandGroup[] = ["generic", ...types];
  const commands = comparableCommands.filter(({ name, group, scope, ...facts }) => {
    const isKnown = !("level" in facts) || (facts.level ?? 1) <= releasedLevel;
    return scope === "data" && groups.includes(group) && isKnown && !name.startsWith("sort");
  });
  for (const leader of cluster.nodes.slice(0, 2).reverse()) {
    await makeLeader(cluster, leader);
    const target = await SocketTarget.connect("vlot", { host: "127.0.0.1", port: leader.port });
    const generator = new CommandGenerator(commands, seed);
    // Each command several times.
    for (let batch = 0; batch < commands.length / 8; batch++)
      await target.exchange(Array.from({ length: 50 }, () => generator.next().args));
    await target.close();
    expect([seed, new Set(await cluster.digests()).size]).toEqual([seed, 1]);
  }
}

long(scenario)(
  `both builds agree on all types, and the new one waits for the other (SEED=${seed})`,
  async (place) => {
    const cluster = await Cluster.form(place, 3, { executable: executableOf(releasedCommit) });
    const [first, ...others] = cluster.nodes as [VlotProcess, ...VlotProcess[]];
    await upgrade(first);
    await fillEvenly(cluster);
    const follow = ["RAFT.FOLLOW", "BEGIN", "another server"];
    expect(await first.ask(...follow)).toContain(`needs feature level ${sharedSettingsLevel}`);
    for (const node of others) await upgrade(node);
    await untilRisen(cluster.nodes);
    expect(await (await cluster.leader()).ask(...follow)).toStartWith("-NOTEMPTY ");
    expect(new Set(await cluster.digests()).size).toBe(1);
  },
);

const library =
  "#!lua name=lib\nredis.register_function('next', function(keys) return redis.call('INCR', keys[1]) end)";
const script = "return redis.call('INCRBY', KEYS[1], ARGV[1])";

/** Has `node` lead, and run a script by its digest and a function: both go on counting. */
async function countWithScripts(cluster: Cluster, node: VlotProcess, digest: string): Promise<unknown[]> {
  await makeLeader(cluster, node);
  return [
    await node.ask("EVALSHA", digest, "1", "by script", "2"),
    await node.ask("FCALL", "next", "1", "calls"),
  ];
}

async function limitsOf(nodes: readonly VlotProcess[]): Promise<unknown[]> {
  return Promise.all(
    nodes.map(async (node) => ((await node.ask("CONFIG", "GET", "maxmemory")) as string[])[1]),
  );
}

long(scenario)(
  "what feature level 4 has stored and set goes on, and settings become the cluster's",
  async (place) => {
    const flags = ["--maxmemory", "3gb"];
    const cluster = await Cluster.form(place, 3, { executable: executableOf(releasedCommit), flags });
    const leader = await cluster.leader();
    await writeSamples(leader.port);
    const digest = String(await leader.ask("SCRIPT", "LOAD", script));
    expect(await leader.ask("FUNCTION", "LOAD", library)).toBe("lib");
    expect(await leader.ask("ACL", "SETUSER", "app", "on", ">secret", "~app:*", "+get")).toBe("OK");
    const contents = await contentsOf(leader.port);
    const rules = await leader.ask("ACL", "LIST");

    // One by one, the leader last.
    const nodes = [...cluster.others(leader), leader];
    for (const [at, node] of nodes.entries()) {
      await upgrade(node);
      if (at === 2) break;
      expect(await countWithScripts(cluster, node, digest)).toEqual([4 * at + 2, 2 * at + 1]);
      expect(await countWithScripts(cluster, leader, digest)).toEqual([4 * at + 4, 2 * at + 2]);
      expect(new Set(await cluster.digests()).size).toBe(1);
      // It speaks to one node still.
      expect(await node.ask("CONFIG", "SET", "maxmemory", "2gb")).toBe("OK");
      expect(await limitsOf([node, leader])).toEqual(["2147483648", "3221225472"]);
    }

    await untilRisen(cluster.nodes);
    const [first] = nodes as [VlotProcess];
    expect(await limitsOf(nodes)).toEqual(["2147483648", "2147483648", "3221225472"]);
    expect(await first.ask("CONFIG", "SET", "maxmemory", "4gb")).toBe("OK");
    await until(
      "the limit on all nodes",
      async () => new Set([...(await limitsOf(nodes)), "4294967296"]).size === 1,
    );
    expect(await countWithScripts(cluster, first, digest)).toEqual([10, 5]);
    expect(await first.ask("DEL", "by script", "calls")).toBe(2);
    expect(await contentsOf(first.port)).toEqual(contents);
    expect(await first.ask("ACL", "LIST")).toEqual(rules);
    expect(new Set(await cluster.digests()).size).toBe(1);
  },
);
