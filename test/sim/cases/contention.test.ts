// Many cross-shard transactions that need one key.

import { expect, test } from "bun:test";
import { crossShardErrors } from "../../../src/resp/cross-shard-errors.ts";
import { ContendingClients } from "../shards/contending-clients.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";

const settings = { "election-timeout": "300", "leader-wait-timeout": "900" };

function worldWithSyncs(syncMs, sizes = [1, 1]) {
  const world = new StandaloneWorld(sizes, { settings });
  for (const machine of world.whole.machines)
    machine.diskSpeed = {
      ...machine.diskSpeed,
      syncMsMin: syncMs,
      backgroundMsMax: syncMs + 1,
      loopMsMax: syncMs + 1,
    };
  return world;
}

function contend({ whole }, { hot, own, count, forMs }) {
  const machines = whole.machines.map(({ name }) => name);
  const crowd = new ContendingClients(whole, {
    hot: `{${hot}}hot`,
    ownKeys: Array.from({ length: count }, (_, at) => `{${own}}own:${at}`),
    machineOf: (at) => machines[at % machines.length],
  });
  whole.run(forMs);
  const { commitCount } = crowd;
  crowd.stop();
  return { crowd, rate: commitCount / forMs };
}

for (const [hot, own] of ["ab", "ba"])
  test(`60 clients with the hot key on shard ${hot} commit at least half as often as one, and each gets its turn`, () => {
    const world = worldWithSyncs(6);
    const alone = contend(world, { hot, own, count: 1, forMs: 500 });
    const { crowd, rate } = contend(world, { hot, own, count: 60, forMs: 4000 });
    expect(rate).toBeGreaterThan(alone.rate / 2);
    expect(crowd.leastCommits).toBeGreaterThan(0);
    expect(world.connect("an1").ask(`GET {${hot}}hot`)).toEqual([
      String(alone.crowd.commitCount + crowd.commitCount),
    ]);
    const early = crowd.refusals.filter(
      ({ text, tookMs }) => text === `-${crossShardErrors.tooManyWaiting}` && tookMs < 50,
    );
    expect(early.length).toBeGreaterThan(0.95 * crowd.refusals.length);
  });

for (const [hot, own] of ["ab", "ba"])
  test(`with the hot key on shard ${hot}, a transaction that waits longer than election-timeout keeps its other locks`, () => {
    const world = worldWithSyncs(25, [3, 3]);
    const alone = contend(world, { hot, own, count: 1, forMs: 1000 });
    const { crowd, rate } = contend(world, { hot, own, count: 6, forMs: 4000 });
    expect(rate).toBeGreaterThan(alone.rate / 2);
    expect(crowd.leastCommits).toBeGreaterThan(1);
  });

test("transactions that wait for a shard which is down do not hold up those that share a key with them", () => {
  const world = new StandaloneWorld([1, 1, 1], { settings });
  world.whole.machine("cn1").kill();
  const crowdOn = (tag, count) =>
    new ContendingClients(world.whole, {
      hot: "{a}hot",
      ownKeys: Array.from({ length: count }, (_, at) => `{${tag}}own:${at}`),
      machineOf: () => "an1",
    });
  const stuck = crowdOn("c", 20);
  world.whole.run(1000);
  const healthy = crowdOn("b", 1);
  world.whole.run(1000);
  expect(healthy.refusals).toEqual([]);
  expect(healthy.commitCount).toBeGreaterThan(20);
  world.whole.machine("cn1").start();
  world.whole.runUntil("a commit of each client", () => stuck.leastCommits > 0);
});
