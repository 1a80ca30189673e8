// Applications that people run on Redis, unchanged, on a cluster whose leader is killed. Each is held against its
// own promises; what its users noticed is printed.

import { Cluster as IoRedisCluster } from "ioredis";
import type { Application } from "../../applications/application.ts";
import { nodeRedisCluster } from "../../applications/clients/node-redis-client.ts";
import { JobQueue } from "../../applications/job-queue.ts";
import { Locks } from "../../applications/locks.ts";
import { RateLimits } from "../../applications/rate-limits.ts";
import { WebSessions } from "../../applications/web-sessions.ts";
import { Cluster } from "../../support/cluster.ts";
import { sized } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { makeLeader } from "../../support/upgrade-steps.ts";

const host = "127.0.0.1";
const kills = sized({ quick: 1, long: 2 });

async function startAll(place: Place, ports: readonly number[], proxyPort: number): Promise<Application[]> {
  const open = (): IoRedisCluster => {
    const client = new IoRedisCluster(
      ports.map((port) => ({ host, port })),
      { redisOptions: { maxRetriesPerRequest: null } },
    );
    client.on("error", () => undefined);
    place.atEnd(() => client.disconnect());
    return client;
  };
  const nodeRedis = await nodeRedisCluster(ports, { refreshMs: 250 });
  place.atEnd(() => nodeRedis.destroy());
  // These workers miss replies, and their jobs must come back within the test.
  const lockDurationMs = 8000;
  return [
    new JobQueue({ name: "cluster client", connection: open(), lockDurationMs }),
    new JobQueue({ name: "plain client of one node", connection: { host, port: proxyPort }, lockDurationMs }),
    new Locks(open()),
    new RateLimits(open()),
    await WebSessions.start(nodeRedis),
  ];
}

scenario("applications keep their promises while leaders are killed", async (place) => {
  const cluster = await Cluster.form(place, 3);
  // The node that plain clients know. It lives, for they know no other.
  const [gate] = cluster.others(await cluster.leader());
  if (gate === undefined) throw new Error("three nodes");
  for (const node of cluster.nodes) await node.ask("CONFIG", "SET", "follower-mode", "auto");
  const applications = await startAll(place, cluster.ports, gate.port);
  const works = async (): Promise<void> => {
    const before = applications.map(({ pulse }) => pulse.count);
    for (const [at, { name, pulse, shift }] of applications.entries()) {
      const isAtWork = (): boolean => pulse.count > (before[at] ?? 0) + sized({ quick: 2, long: 5 });
      await until(`${name} is at work`, isAtWork).catch((error) => {
        throw new Error(`On the way there were ${shift.problems}`, { cause: error });
      });
    }
  };

  await works();
  const killsMs: number[] = [];
  for (let round = 0; round < kills; round++) {
    let leader = await cluster.leader();
    if (leader === gate) {
      leader = cluster.others(gate)[0]!;
      await makeLeader(cluster, leader);
    }
    killsMs.push(performance.now());
    await leader.kill();
    const successor = await cluster.leader();
    await works();
    const reached = Number(await successor.field("commit_index"));
    await leader.start();
    await leader.untilApplied(reached);
    await works();
  }
  const endMs = performance.now();
  const done = await Promise.all(applications.map(finish));
  for (const [at, { name, pulse }] of applications.entries()) {
    const pauses = killsMs.map((fromMs, kill) =>
      Math.round(pulse.longestPause(fromMs, killsMs[kill + 1] ?? endMs)),
    );
    console.log(`  ${name}: ${done[at]}; pauses of ${pauses.join(" and ")} ms when leaders died`);
  }
});

async function finish(application: Application): Promise<string> {
  try {
    return await application.finish();
  } catch (error) {
    throw new Error(`${application.name}: on the way there were ${application.shift.problems}`, {
      cause: error,
    });
  }
}
