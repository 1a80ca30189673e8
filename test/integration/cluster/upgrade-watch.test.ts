// A cluster of the last build of feature level 14 is upgraded node by node, while clients use WATCH and JSON on every node.

import { expect } from "bun:test";
import { featureLevel } from "../../../src/base/version.ts";
import { Cluster } from "../../support/cluster.ts";
import { executableOf, vlotExecutable } from "../../support/executable.ts";
import { releasedCommits } from "../../support/history.ts";
import { long } from "../../support/long-tests.ts";
import { until } from "../../support/until.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";

const commit = releasedCommits.level14;
const document = JSON.stringify(Array.from({ length: 500 }, (_, id) => ({ id, name: `item ${id}` })));

/** Whether a transaction commits after `changes` by another connection. */
async function commitsAfter(node, ...changes) {
  const client = await node.connect();
  await client.ask("WATCH", "job", "state");
  for (const change of changes) await node.ask(...change.split(" "));
  const replies = await client.askAll([["MULTI"], ["INCR", "done"], ["EXEC"]]);
  client.close();
  return replies[2] !== null;
}

async function useAll(cluster, isUpgraded) {
  await cluster.settled();
  for (const node of cluster.nodes) {
    expect(await commitsAfter(node, "SET other v", "DEL other")).toBe(true);
    expect(await commitsAfter(node, "INCR state")).toBe(false);
    // Until the level rises, every replica must decide as the old build does.
    expect(await commitsAfter(node, "SET job v", "DEL job")).toBe(!isUpgraded);
    expect(await node.ask("JSON.MSET", "items", "$", document, "items", "$[?(@.id<9)].name", "1")).toBe("OK");
  }
  expect(new Set(await cluster.digests()).size).toBe(1);
  const infos = await Promise.all(cluster.nodes.map((node) => node.ask("INFO", "memory")));
  expect(new Set(infos.map((info) => /^used_memory:\d+/m.exec(info)[0])).size).toBe(1);
}

long(scenarioFrom(commit))("replicas stay equal, and WATCH changes on all of them at once", async (place) => {
  const options = {
    executable: executableOf(commit),
    flags: ["--follower-mode", "standalone"],
    password: "secret",
  };
  const cluster = await Cluster.form(place, 3, options);
  await cluster.nodes[0].ask("JSON.SET", "items", "$", document);
  for (const node of cluster.nodes.toReversed()) {
    await useAll(cluster, false);
    expect(await node.ask("SAVE")).toBe("OK");
    expect(await node.stop()).toBe(0);
    node.executable = vlotExecutable();
    await node.start();
    // So that each build leads the other one.
    if (node !== cluster.nodes[1]) continue;
    await useAll(cluster, false);
    const id = await node.field("node_id");
    await until("an upgraded leader", async () => {
      const leader = await cluster.settled();
      if (leader !== node) await leader.ask("RAFT.TRANSFER_LEADER", id);
      return leader === node;
    });
  }
  for (const node of cluster.nodes)
    await until(
      "the new level",
      async () => (await node.field("cluster_feature_level")) === String(featureLevel),
    );
  await useAll(cluster, true);
});
