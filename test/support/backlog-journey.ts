// Backlogs on three nodes with tiers: they grow, and are drained in order through a snapshot, a restart, a failover and a slot migration.

import { rmSync } from "node:fs";
import { keySlot } from "../../src/base/key-slot.ts";
import { backlogTag } from "./backlogs.ts";
import { Cluster } from "./cluster.ts";
import { until } from "./until.ts";

const connect = async (cluster) => (await cluster.leader()).connect();

/** `phase(name, nodes, work)` runs each step. */
export async function backlogJourney(place, { backlogs, count, options, phase }) {
  const source = await Cluster.form(place, 3, { ...options, prefix: "source" });
  const target = await Cluster.form(place, 1, { ...options, prefix: "target" });
  const step = (name, work) => phase(name, [...source.nodes, ...target.nodes], work);
  /** Takes and adds a little, so that each step runs beside a busy backlog. */
  const work = async (client, share) => {
    for (const each of backlogs) await each.takeUntil(client, each.takenCount + Math.ceil(count * share));
    for (const each of backlogs) await each.addUntil(client, each.takenCount + count);
  };
  const workUntil = async (cluster, done) => {
    const client = await connect(cluster);
    for (; Bun.peek.status(done) === "pending"; await Bun.sleep(100)) await work(client, 0.0001);
    await done;
  };
  await (await target.leader()).ask("CLUSTER", "MEET", "127.0.0.1", String((await source.leader()).port));
  await step("growing", async () => {
    const client = await connect(source);
    for (const each of backlogs) await each.addUntil(client, count);
  });
  await step("a snapshot on every node", async () => {
    const saves = source.nodes.map(async (node) => {
      const client = await node.connect();
      await until("a snapshot", async () => (await client.ask("SAVE")) === "OK");
    });
    await workUntil(source, Promise.all(saves));
  });
  await step("a follower's restart", async () => {
    const [follower] = source.others(await source.leader());
    await follower.kill();
    await follower.start();
    await workUntil(
      source,
      until("the follower's data", async () => (await follower.field("state")) === "up"),
    );
    await source.settled();
  });
  await step("a failover", async () => {
    const leader = await source.leader();
    await leader.kill();
    rmSync(leader.directory, { recursive: true });
    await work(await connect(source), 0.02);
  });
  await step("a slot migration", async () => {
    const [from, to] = await Promise.all([source.leader(), target.leader()]);
    const slot = String(keySlot(backlogTag));
    const args = [
      "CLUSTER",
      "MIGRATESLOTS",
      "SLOTSRANGE",
      slot,
      slot,
      "NODE",
      await to.ask("CLUSTER", "MYID"),
    ];
    await until("the migration begins", async () => (await from.ask(...args)) === "OK");
    const moved = until("the migration ends", async () =>
      (await to.ask("CLUSTER", "SLOTS")).some(([, , [, port]]) => port === to.port),
    );
    await workUntil(source, moved);
  });
  await step("draining", async () => {
    const client = await connect(target);
    for (const each of backlogs) await each.takeUntil(client, each.addedCount);
  });
  return target.leader();
}
