// Two shards that the last build of feature level 7 has made are upgraded node by node, while slots move between them in both directions.

import { expect } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { Cluster } from "../../support/cluster.ts";
import { executableOf, vlotExecutable } from "../../support/executable.ts";
import { long } from "../../support/long-tests.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { releasedCommits } from "../../support/history.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";

const releasedCommit = releasedCommits.level7;
const scenario = scenarioFrom(releasedCommit);

async function upgrade(node: VlotProcess): Promise<void> {
  expect(await node.stop()).toBe(0);
  node.executable = vlotExecutable();
  await node.start();
  await until("its vote", async () => (await node.field("is_voting")) === "yes");
}

long(scenario)(
  "shards of builds old and new hand slots to each other, and hold the same on all nodes",
  async (place) => {
    const executable = executableOf(releasedCommit);
    const [many, few] = await Promise.all([
      Cluster.form(place, 3, { executable }),
      Cluster.form(place, 1, { executable, prefix: "b" }),
    ]);
    const [other] = few.nodes as [VlotProcess];
    const founder = await many.leader();
    const keys = Array.from({ length: 300 }, (_, at) => `{moved}${at}`);
    const client = await founder.connect();
    await client.askAll(keys.map((key) => ["SADD", key, "1", "2", key]));
    expect(await other.ask("CLUSTER", "MEET", "127.0.0.1", String(founder.port))).toBe("OK");
    const slot = String(keySlot("{moved}"));

    /** There and back, with changes on either side. */
    const roundTrip = async (): Promise<void> => {
      const leader = await many.leader();
      const target = String(await other.ask("CLUSTER", "MYID"));
      expect(await leader.ask("CLUSTER", "SETSLOT", slot, "NODE", target)).toBe("OK");
      expect(await other.ask("SADD", keys[0]!, `by ${await other.field("node_id")}`)).toBeNumber();
      expect(
        await other.ask("CLUSTER", "SETSLOT", slot, "NODE", String(await leader.ask("CLUSTER", "MYID"))),
      ).toBe("OK");
      expect(await leader.ask("SCARD", keys.at(-1)!)).toBe(3);
      expect(await leader.ask("SCARD", keys[0]!)).toBe(4);
      expect(await leader.ask("DBSIZE")).toBe(keys.length);
      expect(new Set(await many.digests()).size).toBe(1);
    };

    await upgrade(many.others(founder)[0]!);
    await roundTrip();
    await upgrade(other);
    await roundTrip();
    for (const node of many.nodes) if (node.executable !== vlotExecutable()) await upgrade(node);
    await until(
      "the new level",
      async () => (await founder.field("cluster_feature_level")) === String(featureLevel),
    );
    await roundTrip();
  },
);
