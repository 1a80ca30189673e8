// Cuckoo filters, count-min sketches, Top-K sketches and t-digests on real processes. The import needs REDISBLOOM_MODULE, as
// test/differential/sketches.test.ts does.

import { expect } from "bun:test";
import { Cluster, leaderAmong } from "../../support/cluster.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { startRedis } from "../../support/live-import.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

const library = process.env["REDISBLOOM_MODULE"];
const numbers = (from, length) => Array.from({ length }, (_, at) => `${((from + at) * 7919) % 5003}`);
const creations = (decay) =>
  [
    "CF.RESERVE f 500 EXPANSION 64",
    "CMS.INITBYDIM c 5000 4",
    `TOPK.RESERVE t 600 500 4 ${decay}`,
    "TDIGEST.CREATE d COMPRESSION 300",
  ].map((line) => line.split(" "));
const additions = (from) => [
  ["CF.INSERT", "f", "ITEMS", ...numbers(from, 2000)],
  ["CF.DEL", "f", numbers(from, 1)[0]],
  ["CMS.INCRBY", "c", ...numbers(from, 2000)],
  ["TOPK.ADD", "t", ...numbers(from, 2000)],
  ["TDIGEST.ADD", "d", ...numbers(from, 2000)],
];
const reads = [
  ["CF.SCANDUMP", "f", "1"],
  ["CF.INFO", "f"],
  ["CMS.QUERY", "c", ...numbers(0, 99)],
  ["TOPK.LIST", "t", "WITHCOUNT"],
  ["TDIGEST.QUANTILE", "d", "0.01", "0.5", "0.9"],
];
const askAll = async (node, calls) => (await node.connect()).askAll(calls);

long(scenario)("sketches survive a snapshot, a failover and a backup, with a tier", async (place) => {
  const cluster = await Cluster.form(place, 3, {
    flags: ["--follower-mode", "proxy", "--tier-memory", "1mb"],
  });
  const leader = await cluster.leader();
  const [follower] = cluster.others(leader);
  await askAll(follower, [...creations(0.9), ...additions(0)]);
  await askAll(
    follower,
    numbers(0, 60).flatMap((name) => [
      ["CMS.INITBYDIM", name, "9000", "2"],
      ["CMS.MERGE", name, "1", name],
      ["CMS.INCRBY", name, ...numbers(0, 60)],
    ]),
  );
  expect(await leader.ask("RAFT.DEBUG", "COMPACT")).toBe("OK");
  await askAll(follower, additions(2000));
  const before = await askAll(leader, reads);
  await leader.kill();
  const successor = await leaderAmong(cluster.others(leader));
  expect(await askAll(successor, reads)).toEqual(before);
  await askAll(successor, additions(4000));
  await leader.start();
  await cluster.caughtUp();
  expect(new Set(await cluster.digests()).size).toBe(1);
  expect((await runVlot(place, ["backup", leader.address, "backup.vlot"])).status).toBe(0);
  const restored = await foundedNode(place, "restored", ["restore", "backup.vlot"]);
  expect(await askAll(restored, reads)).toEqual(await askAll(successor, reads));
});

scenario("sketches on several shards are merged", async (place) => {
  const shards = await StandaloneShards.form(place, [1, 1]);
  const [a, b, c, d, e, f] = [0, 1, 1, 0, 1, 1].map((shard, at) => shards.keyOn(shard, `key${at}`));
  const replies = await askAll(
    shards.nodes[0],
    [
      ...[a, b, c].map((key) => `CMS.INITBYDIM ${key} 9000 2`),
      ...[d, e].map((key) => `TDIGEST.CREATE ${key}`),
      ...[`CMS.INCRBY ${a} x 2`, `CMS.INCRBY ${b} x 5`, `TDIGEST.ADD ${d} 1 2`, `TDIGEST.ADD ${e} 3 4 5`],
      ...[`CMS.MERGE ${c} 2 ${a} ${b} WEIGHTS 10 1`, `CMS.MERGE ${a} 2 ${b} ${c}`],
      ...[`TDIGEST.MERGE ${f} 2 ${d} ${e}`, `TDIGEST.MERGE ${d} 2 ${e} ${f}`],
      ...[`CMS.QUERY ${c} x`, `CMS.QUERY ${a} x`, `TDIGEST.RANK ${f} 9`, `TDIGEST.RANK ${d} 9`],
    ].map((line) => line.split(" ")),
  );
  expect(replies.slice(-8)).toEqual(["OK", "OK", "OK", "OK", [25], [30], [5], [10]]);
});

if (library !== undefined)
  scenario("RedisBloom's sketches are imported from a file, and live", async (place) => {
    const port = await startRedis(place, ["--dir", place.folder, "--loadmodule", library], "redis-8.8");
    const redis = await place.connect(port);
    await redis.askAll([...creations(1), ...additions(0), ["SAVE"]]);
    const imported = await foundedNode(place, "imported", ["import", "dump.rdb"]);
    expect(await askAll(imported, reads)).toEqual(await redis.askAll(reads));

    const [node] = (await Cluster.form(place, 1)).nodes;
    const following = ["import", "--follow", `redis://127.0.0.1:${port}`, "--into", node.address];
    const running = runVlot(place, following);
    await until("the keys are there", async () => (await node.ask("DBSIZE")) === 4);
    await redis.askAll([...additions(2000), ["CMS.MERGE", "c", "2", "c", "c"], ["CF.COMPACT", "f"]]);
    expect((await runVlot(place, [...following, "--promote", "--pause-source"])).status).toBe(0);
    await running;
    expect(await askAll(node, reads)).toEqual(await redis.askAll(reads));
  });
