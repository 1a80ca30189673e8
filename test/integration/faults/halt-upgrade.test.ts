// A cluster of 0.18 that one command has run out of memory, and the steps of halted-nodes.md with the current build.

import { expect } from "bun:test";
import { copyFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { executableOf, vlotExecutable } from "../../support/executable.ts";
import { hasCommit, releasedCommits } from "../../support/history.ts";
import { longest } from "../../support/long-tests.ts";
import { canLimitMemory } from "../../support/memory-cgroup.ts";
import { scenario } from "../../support/scenario.ts";
import { smallCluster } from "../../support/small-cluster.ts";
import { until } from "../../support/until.ts";

const memberCount = 1_000_000;
const dataBytes = 248 * 1024 * 1024;

async function load(client) {
  for (let from = 0; from < memberCount; from += 1000) {
    const pairs = Array.from({ length: 1000 }, (_, at) => [String(from + at), `player:${from + at}`]);
    expect(await client.ask("ZADD", "scores", ...pairs.flat())).toBe(1000);
  }
  const usedBytes = async () => Number(/used_memory:(\d+)/.exec(await client.ask("INFO", "memory"))[1]);
  for (let from = 0; (await usedBytes()) < dataBytes; from += 100) {
    const sets = Array.from({ length: 100 }, (_, at) => [
      "SET",
      `k${from + at}`,
      `${from + at}`.padEnd(10_000, "x"),
    ]);
    expect(new Set(await client.askAll(sets))).toEqual(new Set(["OK"]));
  }
}

/** Restarts the nodes that exit, as their supervisor would, until `isDone` holds for the RAFT.INFO of all. */
function superviseUntil(what, nodes, isDone) {
  let infos = [];
  const check = async () => {
    for (const node of nodes) if (!node.isRunning) node.launch();
    infos = await Promise.all(nodes.map((node) => node.info()));
    return infos.every((info) => info !== null && isDone(info));
  };
  return until(what, check, { progress: () => infos.map((info) => info?.get("last_applied_index")).join() });
}

function isHalted(info) {
  return info.get("halted") === "yes";
}

/** Its nodes still run 0.18, and the current build has replaced their executable. */
async function haltedCluster(place) {
  const executable = join(place.folder, "vlot");
  copyFileSync(executableOf(releasedCommits.level18), executable);
  const small = await smallCluster(place, { megabytes: 512, executable });
  const { nodes } = small;
  const client = await nodes[0].connect(60_000);
  await load(client);
  const digest = await client.ask("DEBUG", "DIGEST");
  void client.ask("ZUNIONSTORE", "top", "1", "scores").catch(() => undefined);
  await superviseUntil("all nodes halt", nodes, isHalted);
  expect(small.killed()).toEqual(["n1", "n2", "n3"]);
  copyFileSync(vlotExecutable(), `${executable}.new`);
  renameSync(`${executable}.new`, executable);
  return { ...small, digest, index: Number(await nodes[0].field("halted_index")) };
}

async function skipCommand({ index, nodes, vlot }) {
  const { address } = nodes[0];
  const doctor = await vlot("doctor", address);
  expect(doctor.output.replace(/\s+/g, " ")).toContain(
    `crashed twice while applying ZUNIONSTORE of key "top" by user "default" (log index ${index}, position 1), and no node that answers has applied it`,
  );
  expect(await vlot("skip", address, "--yes")).toMatchObject({ status: 0 });
  expect(await vlot("wait", address, "--leader")).toMatchObject({ status: 0 });
}

async function expectRecovered({ cluster, digest, gateway, vlot }, place) {
  const leader = await cluster.settled();
  const client = await leader.connect(60_000);
  expect(await client.ask("DEBUG", "DIGEST")).toBe(digest);
  expect(await (await place.connect(gateway.port)).ask("SET", "after", "1")).toBe("OK");
  expect(await client.ask("GET", "after")).toBe("1");
  expect(new Set(await cluster.digests()).size).toBe(1);
  expect(await leader.field("cluster_feature_level")).not.toBe("18");
  // The memory of a deleted result is free only after a collection of garbage.
  await until("doctor finds nothing", async () => (await vlot("doctor", leader.address)).status === 0);
  expect(await client.ask("CONFIG", "SET", "maxmemory", "256mb")).toBe("OK");
  expect(await client.ask("ZADD", "scores", "-1", "late")).toBe(1);
}

if (canLimitMemory() && hasCommit(releasedCommits.level18)) {
  longest(scenario)(
    "a cluster that 0.18 has halted comes back by a skip, and is then upgraded",
    async (place) => {
      const halted = await haltedCluster(place);
      await skipCommand(halted);
      expect(await halted.vlot("restart", halted.nodes[0].address)).toMatchObject({ status: 0 });
      await expectRecovered(halted, place);
    },
  );

  longest(scenario)("a cluster that 0.18 has halted comes back if it is upgraded first", async (place) => {
    const halted = await haltedCluster(place);
    const { cluster, index, nodes } = halted;
    for (const node of nodes) await node.stop();
    // The new build tries the command again, and may need less memory for it.
    const hasApplied = (info) => Number(info.get("last_applied_index")) >= index;
    await superviseUntil("all nodes halt or apply it", nodes, (info) => isHalted(info) || hasApplied(info));
    if ((await Promise.all(nodes.map((node) => node.info()))).every(isHalted)) await skipCommand(halted);
    else {
      await superviseUntil("all nodes have the result", nodes, hasApplied);
      const client = await (await cluster.settled()).connect(60_000);
      expect(
        await client.askAll([
          ["ZCARD", "top"],
          ["DEL", "top"],
        ]),
      ).toEqual([memberCount, 1]);
    }
    await expectRecovered(halted, place);
  });
}
