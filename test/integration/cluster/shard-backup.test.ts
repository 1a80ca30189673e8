// `vlot backup` of a cluster of two shards, one node each, and `vlot restore` into one cluster and into two shards with other slots.

import { expect } from "bun:test";
import { renameSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { contentsOf, sampleKeyCount, writeSamples } from "../../support/contents.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

async function contentsOfAll(nodes: readonly VlotProcess[]): Promise<readonly string[]> {
  return (await Promise.all(nodes.map(({ port }) => contentsOf(port)))).flat().sort();
}

long(scenario)("a backup of two shards holds all keys, for as many shards as one likes", async (place) => {
  const clusters = await Promise.all([Cluster.form(place, 1), Cluster.form(place, 1, { prefix: "b" })]);
  const nodes = clusters.map((cluster) => cluster.nodes[0]!);
  const [one, two] = nodes as [VlotProcess, VlotProcess];
  await writeSamples(one.port);
  await one.ask("ACL", "SETUSER", "reader", "on", "nopass", "+@read", "~*");
  const contents = await contentsOf(one.port);
  await one.ask("CLUSTER", "MEET", "127.0.0.1", String(two.port));
  const target = String(await two.ask("CLUSTER", "MYID"));
  await one.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3000", "9000", "NODE", target);
  await until("the slots to arrive", async () => Number(await two.ask("DBSIZE")) > sampleKeyCount / 4);
  await until("the keys to be gone here", async () => Bun.deepEquals(await contentsOfAll(nodes), contents));

  const backup = await runVlot(place, ["backup", two.address, "whole"]);
  expect([backup.status, backup.errors]).toEqual([0, ""]);
  expect(backup.output).toStartWith("whole: all data of 2 shards, ");
  const again = await runVlot(place, ["backup", two.address, "whole"]);
  expect([again.status, again.errors]).toEqual([1, "vlot backup: whole already exists\n"]);

  const alone = await foundedNode(place, "r1", ["restore", "whole"]);
  expect(await contentsOf(alone.port)).toEqual(contents);
  expect(await alone.ask("ACL", "USERS")).toEqual(["default", "reader"]);

  const shares = await Promise.all(
    ["1/2", "2/2"].map((share, at) => foundedNode(place, `s${at}`, ["restore", "whole", "--shard", share])),
  );
  const [first, second] = shares as [VlotProcess, VlotProcess];
  expect(await first.ask("CLUSTER", "MEET", "127.0.0.1", String(second.port))).toBe("OK");
  expect(await contentsOfAll(shares)).toEqual(contents);
  await until("both to know each other", async () =>
    String(await second.ask("CLUSTER", "INFO")).includes("cluster_slots_assigned:16384"),
  );
  expect(Number(await first.ask("DBSIZE"))).toBeGreaterThan(sampleKeyCount / 4);
  expect(Number(await second.ask("DBSIZE"))).toBeGreaterThan(sampleKeyCount / 4);

  renameSync(join(place.folder, "whole/2.vlot"), join(place.folder, "whole/2"));
  const lacking = await runVlot(place, ["restore", "whole", "--dir", "r9", "--port", "7000"]);
  expect(lacking.status).not.toBe(0);
  expect(lacking.errors).toContain("slots 0-2999,9001-16383 are in none of these files");
});
