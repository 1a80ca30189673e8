// What the continuous archive costs the leader, and how long a restore from it takes. The archive is encrypted. Its store is MinIO if
// MINIO_SERVER is set, and else a directory.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { minioPath, S3Server } from "../../support/s3-server.ts";
import { until } from "../../support/until.ts";
import { fill, keyName } from "./fill.ts";
import { measure, trial, warmUp } from "./measurement.ts";
import { Comparison } from "./rounds.ts";
import { newPlace, remove, startVlot } from "./servers.ts";
import { median } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";
import { ownMemoryBytes } from "./usage.ts";
import { workOf } from "./works.ts";

const cpuAtMost = 1.05;
const restoreAtMost = 2;
const extraBytesMax = 200e6;
const keysMax = 10_000_000;
const waitMsMax = 600_000;

/** The environment of nodes and subcommands that use a new archive in `place`. */
async function archiveIn(place) {
  const keyFile = join(place.folder, "key");
  writeFileSync(keyFile, "5a".repeat(32));
  const server = minioPath === null ? null : await S3Server.start(place);
  const url = server?.url("bench") ?? `file://${place.folder}/archive`;
  return { ...server?.env, VLOT_ARCHIVE_URL: url, VLOT_ARCHIVE_KEY_FILE: keyFile };
}

/** The leader's CPU time per write, with an archive and without. */
export async function archiving(options) {
  const [build] = options.builds;
  const place = newPlace();
  const works = [workOf("set", 50, 16), workOf("set", 50, 1), workOf("set", 1, 1)];
  const servers = [
    await startVlot("with", build, 3, await archiveIn(place)),
    await startVlot("without", build, 3),
  ];
  for (const server of servers)
    await options.alone(() =>
      warmUp(
        server,
        works.map(({ load }) => load),
      ),
    );
  const comparison = await compareAtOnce(servers, works, options);
  for (const server of servers) await server.stop();
  await remove(place);
  const ratios = works.map((work) => comparison.ratio(work, ["with", "without"], leaderUs));
  const rows = works.map((work, at) => [
    work.name,
    ratioText(ratios[at]),
    `${digits(comparison.median(work, "with", leaderUs))} us`,
    `${digits(comparison.median(work, "without", leaderUs))} us`,
  ]);
  return {
    title: `The leader's CPU time per write, three nodes: at most ${cpuAtMost} times as much with an archive`,
    text: table(["load", "with : without", "with", "without"], rows),
    figures: comparison.toJSON(),
    areKept: ratios.every((ratio) => ratio.median <= cpuAtMost),
  };
}

/** Loads all servers at the same time: the machine's speed drifts by more than 5 % between two turns, and this way all share the drift. */
async function compareAtOnce(servers, works, { rounds, seconds, alone }) {
  const comparison = new Comparison(
    works,
    servers.map(({ name }) => name),
  );
  for (const work of works) {
    const [rate] = await Promise.all(servers.map((server) => trial(server, work.load)));
    for (let round = 1; round <= rounds; round++) {
      console.error(`round ${round} of ${rounds}: ${work.name}`);
      const order = round % 2 === 1 ? servers : servers.toReversed();
      const run = async (server) =>
        comparison.note(work, server.name, await measure(server, work.load, rate * seconds));
      await alone(() => Promise.all(order.map(run)));
    }
  }
  return comparison;
}

function leaderUs({ cpuUs }) {
  return cpuUs[0];
}

/** Asks for a snapshot unless one is being written, which may be of an earlier state. */
async function isSaved(node) {
  const info = await node.ask("INFO", "persistence");
  if (info.includes("rdb_bgsave_in_progress:1")) return false;
  if (info.includes("rdb_changes_since_last_save:0\r")) return true;
  await node.ask("BGSAVE");
  return false;
}

/** A restore of the newest state beside the start of a node from its snapshot. */
export async function restoring({ builds: [{ path: executable }], rounds, alone, keysMax: asked }) {
  const place = newPlace();
  const keys = Math.min(keysMax, asked);
  const env = await archiveIn(place);
  const [node] = (
    await Cluster.form(place, 1, { executable, flags: ["--log-segment-size", "64mb"], envOf: () => env })
  ).nodes;
  console.error(`writing ${keys} keys`);
  await fill(node.port, { keys, valueBytes: 100 });
  const hasAll = async () => /archive_lag_entries:0\r/.test(await node.ask("INFO", "archive"));
  await until("the archive", hasAll, { stallMs: waitMsMax });
  await until("a snapshot of all keys", () => isSaved(node), { stallMs: waitMsMax });
  const figures = [];
  for (let round = 1; round <= rounds; round++)
    await alone(async () => {
      await node.stop();
      const loadedAtMs = performance.now();
      node.launch(["--archive-url", ""]);
      await until("the data", async () => (await node.ask("EXISTS", keyName(keys - 1))) === 1, {
        stallMs: waitMsMax,
      });
      const load = { seconds: (performance.now() - loadedAtMs) / 1000, bytes: ownMemoryBytes(node.pid) };
      const startedMs = performance.now();
      const command = [
        executable,
        "restore",
        env.VLOT_ARCHIVE_URL,
        "--dir",
        join(place.folder, `restored-${round}`),
      ];
      const child = place.adopt(Bun.spawn(command, { env: { ...process.env, ...env }, stdout: 2 }));
      let bytes = 0;
      for (; child.exitCode === null; await Bun.sleep(20))
        bytes = Math.max(bytes, ownMemoryBytes(child.pid) || 0);
      if (child.exitCode !== 0) throw new Error("the restore has failed");
      figures.push({ load, restore: { seconds: (performance.now() - startedMs) / 1000, bytes } });
    });
  await remove(place);
  const of = (kind, name) => median(figures.map((figure) => figure[kind][name]));
  const rows = ["load", "restore"].map((kind) => [
    kind,
    `${digits(of(kind, "seconds"))} s`,
    `${digits(of(kind, "bytes") / 1e6)} MB`,
  ]);
  return {
    title: `${keys} keys of 100 bytes: a restore takes at most ${restoreAtMost} times as long as loading the snapshot, and ${extraBytesMax / 1e6} MB more memory`,
    text: table(["", "time", "anonymous memory"], rows),
    figures,
    areKept:
      of("restore", "seconds") <= restoreAtMost * of("load", "seconds") &&
      of("restore", "bytes") <= of("load", "bytes") + extraBytesMax,
  };
}
