// The loss of every disk, after leaders were killed, slots migrated and the store was down. The store is MinIO where that is installed.

import { expect } from "bun:test";
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { Cluster } from "../../support/cluster.ts";
import { longest } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { minioPath, S3Server } from "../../support/s3-server.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { SequenceWriters } from "./sequence-writers.ts";

const tags = ["a", "b", "c", "d"];
const intervalMs = 1000;
const outageMs = 60_000;
const restoreCount = 20;
const seed = Number(process.env["SEED"] ?? 1);

/** A store that can be stopped. A directory is stopped by putting a file in its place. */
async function startStore(place) {
  if (minioPath !== null) {
    const server = await S3Server.start(place);
    return {
      url: server.url("backups/vlot"),
      env: server.env,
      stop: () => server.stop(),
      start: () => server.start(),
    };
  }
  const path = join(place.folder, "store");
  const stop = () => {
    renameSync(path, `${path}-away`);
    writeFileSync(path, "");
  };
  const start = () => {
    rmSync(path);
    renameSync(`${path}-away`, path);
  };
  return { url: `file://${path}`, env: {}, stop, start };
}

async function archiveField(node, name) {
  return new RegExp(`^archive_${name}:(.*?)\r$`, "m").exec(await node.ask("INFO", "archive"))?.[1];
}

/** Until every shard's archive has all that was acknowledged before. */
function archived(clusters) {
  return Promise.all(
    clusters.map(async (cluster) => {
      const index = Number(await (await cluster.leader()).field("commit_index"));
      const hasIndex = async () =>
        Number(await archiveField(await cluster.leader(), "restorable_index")) >= index;
      await until("the archive to catch up", hasIndex);
    }),
  );
}

async function migrate(clusters, tag, random) {
  const slot = String(keySlot(tag));
  const target = clusters[random.below(clusters.length)];
  const id = await (await target.leader()).ask("CLUSTER", "MYID");
  // Only the owner agrees, and only if it is not the target.
  for (const cluster of clusters)
    await (await cluster.leader()).ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", id);
}

async function disaster(place, sizes) {
  const random = new SeededRandom(seed);
  const store = await startStore(place);
  writeFileSync(join(place.folder, "key"), `${"5a".repeat(32)}\n`);
  const env = { ...store.env, VLOT_ARCHIVE_KEY_FILE: join(place.folder, "key") };
  const flags = [
    "--archive-url",
    store.url,
    "--follower-mode",
    "proxy",
    "--log-max-file-size",
    "32kb",
    "--log-segment-size",
    "64kb",
  ];
  const clusters = await Promise.all(
    sizes.map((size, at) => Cluster.form(place, size, { prefix: "abc"[at], flags, envOf: () => env })),
  );
  const nodes = clusters.flatMap((cluster) => cluster.nodes);
  for (const cluster of clusters.slice(1))
    expect(
      await (await clusters[0].leader()).ask("CLUSTER", "MEET", "127.0.0.1", String(cluster.ports[0])),
    ).toBe("OK");
  const writers = new SequenceWriters(
    tags,
    nodes.map(({ port }) => port),
    10,
  );
  place.atEnd(() => writers.stop());
  const written = (more) => {
    const count = writers.count + more;
    return until("more writes", () => writers.count >= count);
  };
  const disturb = async () => {
    for (const tag of clusters.length > 1 ? tags : []) await migrate(clusters, tag, random);
    const leader = await clusters[random.below(clusters.length)].leader();
    await leader.kill();
    await leader.start();
    await written(20);
  };
  await written(5);
  await archived(clusters);
  const fromMs = Date.now();
  await disturb();
  await store.stop();
  const stoppedMs = Date.now();
  do await disturb();
  while (Date.now() < stoppedMs + outageMs);
  await store.start();
  await archived(clusters);
  for (const tag of clusters.length > 1 ? tags : []) await migrate(clusters, tag, random);
  await written(20);
  const lostMs = Date.now();
  await Promise.all(nodes.map((node) => node.kill()));
  await writers.stop();
  for (const node of nodes) rmSync(node.directory, { recursive: true });

  const restore = async (name, ...more) => {
    const run = await runVlot(place, ["restore", store.url, "--dir", name, ...more], env);
    expect([run.status, run.errors.replaceAll(/^warning: slots \S+ were moving .*\n/gm, "")]).toEqual([
      0,
      "",
    ]);
    return join(place.folder, name);
  };
  writers.expectRestored(await restore("newest"), lostMs - 2 * intervalMs, Infinity);
  for (let count = 0; count < restoreCount; count++) {
    const atMs = fromMs + random.below(lostMs - 2 * intervalMs - fromMs);
    writers.expectRestored(await restore(`at-${count}`, "--at", new Date(atMs).toISOString()), atMs);
  }
  const verified = await runVlot(place, ["archive", "verify", store.url, "--deep"], env);
  expect([verified.status, verified.errors]).toEqual([0, ""]);
  for (const secret of [store.env.AWS_SECRET_ACCESS_KEY, store.env.AWS_ACCESS_KEY_ID, "5a5a5a5a"].filter(
    Boolean,
  ))
    expect(nodes.map(({ log }) => log).join("")).not.toContain(secret);
}

longest(scenario)(`three nodes are restored to any time from their archive (SEED=${seed})`, (place) =>
  disaster(place, [3]),
);

longest(scenario)(`three shards are restored to any time from their archive (SEED=${seed})`, (place) =>
  disaster(place, [3, 3, 3]),
);
