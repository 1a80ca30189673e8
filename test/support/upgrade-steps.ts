// The steps of a rolling upgrade, as operators take them.

import { expect } from "bun:test";
import { featureLevel } from "../../src/base/version.ts";
import type { Cluster } from "./cluster.ts";
import { vlotExecutable } from "./executable.ts";
import { until } from "./until.ts";
import type { VlotProcess } from "./vlot-process.ts";

export async function clusterLevels(nodes: readonly VlotProcess[]): Promise<string[]> {
  return Promise.all(nodes.map((node) => node.field("cluster_feature_level")));
}

export async function untilRisen(nodes: readonly VlotProcess[]): Promise<void> {
  await until("the new level", async () =>
    (await clusterLevels(nodes)).every((level) => level === String(featureLevel)),
  );
}

export async function upgrade(node: VlotProcess): Promise<void> {
  expect(await node.stop()).toBe(0);
  node.executable = vlotExecutable();
  await node.start();
  await until("its vote", async () => (await node.field("is_voting")) === "yes");
}

/** A busy machine may take longer than a transfer has. */
export async function makeLeader(cluster: Cluster, node: VlotProcess): Promise<void> {
  const id = await node.field("node_id");
  // A node that still replays its log is refused as the target.
  await node.untilApplied(Number(await (await cluster.leader()).field("commit_index")));
  await until(`${node.name} to lead`, async () => {
    if ((await node.field("role")) === "leader") return true;
    await (await cluster.leader()).ask("RAFT.TRANSFER_LEADER", id);
    return null;
  });
}
