// Three nodes with tiers go through a rolling restart, a follower's catch-up, a new member and a backup, while a client writes and reads.
// Every reply is checked, and any error ends the journey.

import { readFileSync, rmSync } from "node:fs";
import { SeededRandom } from "../../src/base/random.ts";
import { Cluster } from "./cluster.ts";
import { checkMixed, inBatches, tierFigure, writeMixed } from "./mixed-values.ts";
import { runVlot } from "./run-vlot.ts";
import { until } from "./until.ts";

/** `phase(name, nodes, work)` runs each step. Returns the bytes on loopback during the catch-up, beside the cold data. */
export async function checkpointJourney(place, { keyCount, options, phase }) {
  const cluster = await Cluster.form(place, 3, options);
  const rounds = new Uint16Array(keyCount);
  const random = new SeededRandom(1);
  const step = (name, work) => phase(name, cluster.nodes, work);
  const change = async (client, count) => {
    const draw = () => Array.from({ length: count }, () => random.below(keyCount));
    const written = draw();
    for (const at of written) rounds[at]++;
    await writeMixed(client, written, rounds);
    await checkMixed(client, draw(), rounds);
  };
  const underWrites = async (entrance, work) => {
    const client = await entrance.connect();
    const done = work();
    for (; Bun.peek.status(done) === "pending"; await Bun.sleep(50)) await change(client, 10);
    await done;
    await cluster.settled();
  };
  const comeBack = async (node) => {
    await node.start();
    const index = Number(await (await cluster.leader()).field("commit_index"));
    await node.untilApplied(index);
  };
  const readAll = async (node) => {
    const client = await node.connect();
    for (const keys of inBatches(keyCount)) await checkMixed(client, keys, rounds);
  };

  await step("loading", async () => {
    const client = await (await cluster.leader()).connect();
    for (const keys of inBatches(keyCount)) await writeMixed(client, keys, rounds);
    await cluster.settled();
  });
  await step("a rolling restart", async () => {
    for (const node of cluster.nodes)
      await underWrites(cluster.others(node)[0], async () => (await node.stop(), comeBack(node)));
  });
  let sentShare = NaN;
  const [behind] = cluster.others(await cluster.leader());
  await step("a follower misses changes to 1 % of the keys", async () => {
    await behind.kill();
    const client = await (await cluster.leader()).connect();
    for (const keys of inBatches(Math.ceil(keyCount / 100))) await change(client, keys.length);
    // These writes push its next entry out of the leader's log.
    const sizes = await client.ask("CONFIG", "GET", "log-segment-size", "log-max-file-size");
    const filler = ["SET", "filler", "x".repeat(500_000), "PX", "1"];
    for (let left = Number(sizes[1]) + Number(sizes[3]); left > 0; left -= filler[2].length)
      await client.ask(...filler);
    await until("a checkpoint", async () => (await client.ask("SAVE")) === "OK");
    const before = loopbackBytes();
    await comeBack(behind);
    sentShare = (loopbackBytes() - before) / (await tierFigure(client, "cold_bytes"));
    if ((await behind.field("differences_received")) !== "1") throw new Error("it has got no difference");
  });
  await step("reading all from it", () => readAll(behind));
  const fourth = await cluster.grow();
  await step("a new member", async () => {
    const leader = await cluster.leader();
    await underWrites(leader, async () => {
      await (await fourth.connect()).ask("RAFT.CLUSTER", "JOIN", leader.address);
      await until("it votes", async () => (await fourth.field("is_voting")) === "yes");
    });
  });
  await step("reading all from it", () => readAll(fourth));
  const vlot = async (...args) => {
    const { errors, output, status } = await runVlot(place, args, { VLOT_TIER_MEMORY: "64mb" });
    if (status !== 0) throw new Error(`vlot ${args[0]}: ${output}${errors}`);
    return output;
  };
  await step("a backup", async () => {
    const leader = await cluster.leader();
    await underWrites(leader, () => vlot("backup", leader.address, "all.vlot"));
  });
  await step("checking the backup", () => vlot("check", "all.vlot"));
  rmSync(`${place.folder}/all.vlot`);
  return { cluster, sentShare };
}

function loopbackBytes() {
  return Number(/^\s*lo:\s*(\d+)/m.exec(readFileSync("/proc/net/dev", "utf8"))[1]);
}
