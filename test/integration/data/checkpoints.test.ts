// Checkpoints on real files: values of every type in another process, the stored format, the subcommands, and a held upgrade.

import { expect } from "bun:test";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { checkpointJourney } from "../../support/checkpoint-journey.ts";
import { Cluster } from "../../support/cluster.ts";
import { executableOf, vlotExecutable } from "../../support/executable.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { releasedCommits } from "../../support/history.ts";
import { long, longest } from "../../support/long-tests.ts";
import { checkMixed, inBatches, tierFigure, writeMixed } from "../../support/mixed-values.ts";
import {
  pagedCalls,
  pagedWrites,
  seriesCalls,
  seriesWrites,
  sketchCalls,
  sketchWrites,
} from "../../support/paged-values.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";

const tier = ["--tier-memory", "16kb"];

async function filledNode(place, prefix, flags, { nodeCount = 1, writes = pagedWrites } = {}) {
  const node = await (await Cluster.form(place, nodeCount, { flags, prefix })).leader();
  const client = await node.connect();
  await client.askAll(writes);
  await until("a snapshot", async () => (await client.ask("SAVE")) === "OK");
  return node;
}

async function answersOf(node, calls = pagedCalls) {
  await until("its data", async () => (await node.field("state")) === "up");
  return (await node.connect()).askAll(calls);
}

function filesBelow(directory) {
  const names = readdirSync(directory, { recursive: true });
  return names.filter((name) => statSync(join(directory, name)).isFile());
}

scenario("values of every type work after a start from a new checkpoint, and from a stored one", (place) =>
  startsFromCheckpoints(place, "checkpoint-2", pagedWrites, pagedCalls),
);

long(scenario)("so do cuckoo filters, count-min sketches, Top-K sketches and t-digests", (place) =>
  startsFromCheckpoints(place, "checkpoint-2-sketches", sketchWrites, sketchCalls),
);

long(scenario)("so do time series with their rules", (place) =>
  startsFromCheckpoints(place, "checkpoint-2-time-series", seriesWrites, seriesCalls),
);

/** The file `storedName` has the directory of a node with `writes` in a checkpoint of format 2. It is written if it is missing, and never again. */
async function startsFromCheckpoints(place, storedName, writes, calls) {
  const storedPath = join(import.meta.dir, `../../recorded/${storedName}.json.zst`);
  const expected = await answersOf(await filledNode(place, "plain", [], { writes }), calls);
  expect(expected.filter((answer) => answer instanceof Error)).toEqual([]);
  const node = await filledNode(place, "tiered", tier, { writes });
  expect(node.log).toContain("the checkpoint at index");
  await node.kill();
  if (!existsSync(storedPath)) {
    const files = filesBelow(`${node.directory}/node`).map((name) => [
      name,
      readFileSync(`${node.directory}/node/${name}`, "latin1"),
    ]);
    writeFileSync(storedPath, Bun.zstdCompressSync(JSON.stringify(files), { level: 19 }));
  }
  await node.start();
  expect(await answersOf(node, calls)).toEqual(expected);

  const [stored] = (await Cluster.start(place, 1, { flags: tier, prefix: "stored" })).nodes;
  await stored.kill();
  for (const [name, text] of JSON.parse(Bun.zstdDecompressSync(readFileSync(storedPath)).toString())) {
    mkdirSync(dirname(`${stored.directory}/node/${name}`), { recursive: true });
    writeFileSync(`${stored.directory}/node/${name}`, text, "latin1");
  }
  await stored.start();
  expect(await answersOf(stored, calls)).toEqual(expected);
}

long(scenario)(
  "backup, check, restore and recover read a checkpoint, and check names a corrupt key",
  async (place) => {
    const node = await filledNode(place, "", tier, { nodeCount: 2 });
    const digest = await node.ask("DEBUG", "DIGEST");
    expect((await runVlot(place, ["backup", node.address, "all.vlot"])).status).toBe(0);
    const restored = await foundedNode(place, "restored", ["restore", "all.vlot"]);
    expect(await restored.ask("DEBUG", "DIGEST")).toBe(digest);
    await node.kill();
    expect((await runVlot(place, ["check", node.directory])).status).toBe(0);
    const copy = await foundedNode(place, "copy", ["restore", node.directory]);
    expect(await copy.ask("DEBUG", "DIGEST")).toBe(digest);

    const [checkpoint] = readdirSync(`${node.directory}/node/snapshots`);
    const refused = await runVlot(place, [
      "restore",
      `${node.directory}/node/snapshots/${checkpoint}`,
      "--dir",
      "other",
    ]);
    expect(refused.errors).toContain("is a checkpoint");

    expect(
      (await runVlot(place, ["recover", "--dir", node.directory, "--force-new-cluster", "--yes"])).status,
    ).toBe(0);
    await node.start();
    await until("its data", async () => (await node.field("state")) === "up");
    expect(await node.ask("DEBUG", "DIGEST")).toBe(digest);
    await until(
      "a checkpoint",
      async () => (await node.ask("SAVE")) === "OK" && tierFigure(await node.connect(), "cold_values"),
    );
    await node.ask("SET", "last", "1");
    await until("a checkpoint", async () => (await node.ask("SAVE")) === "OK");
    await node.kill();

    const value = "name:3".padEnd(70, ".").repeat(9);
    for (const name of readdirSync(`${node.directory}/node/tier`)) {
      const path = `${node.directory}/node/tier/${name}`;
      writeFileSync(path, readFileSync(path, "latin1").replace(value, value.toUpperCase()), "latin1");
    }
    const { errors, output, status } = await runVlot(place, ["check", node.directory]);
    expect([status, output + errors]).toEqual([
      4,
      expect.stringContaining('the keys are "string:3" in database 0.'),
    ]);
  },
);

longest(scenario)(
  "three nodes go through a rolling restart, a catch-up, a new member and a backup",
  async (place) => {
    const flags = ["--tier-memory", "1mb", "--log-max-file-size", "2mb", "--follower-mode", "standalone"];
    const { cluster } = await checkpointJourney(place, {
      keyCount: 3000,
      options: { flags },
      phase: (_name, _nodes, work) => work(),
    });
    expect(new Set(await cluster.digests()).size).toBe(1);
  },
);

longest(scenarioFrom(releasedCommits.level15))(
  "an upgrade with tiers that is held at level 15 is rolled back",
  async (place) => {
    const old = executableOf(releasedCommits.level15);
    const flags = ["--tier-memory", "256kb", "--max-feature-level", "15", "--follower-mode", "standalone"];
    const cluster = await Cluster.form(place, 3, { executable: old, flags });
    const rounds = new Uint8Array(200);
    for (const [round, executable] of [vlotExecutable(), old, vlotExecutable()].entries()) {
      const client = await (await cluster.leader()).connect();
      for (const keys of inBatches(rounds.length)) await writeMixed(client, keys, rounds.fill(round));
      await cluster.settled();
      for (const node of cluster.nodes) {
        await until("a snapshot", async () => (await node.ask("SAVE")) === "OK");
        await node.stop();
        node.executable = executable;
        await node.start();
        await cluster.settled();
        for (const keys of inBatches(rounds.length)) await checkMixed(await node.connect(), keys, rounds);
      }
    }
    const [node] = cluster.nodes;
    expect(node.log).not.toContain("creating a checkpoint");
    for (const each of cluster.nodes) await each.ask("CONFIG", "SET", "max-feature-level", "0");
    await until(
      "a checkpoint",
      async () => (await node.ask("SAVE"), node.log.includes("the checkpoint at index")),
    );
  },
);

longest(scenario)("several connections read distant parts of one export", async (place) => {
  const node = await (await Cluster.form(place, 1, { flags: ["--tier-memory", "1mb"] })).leader();
  const client = await node.connect();
  for (const keys of inBatches(4000)) await writeMixed(client, keys, new Uint8Array(4000));
  const [id, , sizeBytes, checksum] = await client.ask("RAFT.SNAPSHOT", "CREATE");
  const count = 2 ** 20;
  const offsets = Array.from({ length: Math.ceil(sizeBytes / count) }, (_, at) => at * count);
  const read = async (some) =>
    (await node.connect()).askAll(
      some.map((offset) => ["RAFT.SNAPSHOT", "READ", id, String(offset), String(count)]),
    );
  const [last, first] = await Promise.all([read(offsets.slice(-3)), read(offsets.slice(0, -3))]);
  expect(Bun.hash.crc32(Buffer.from([...first, ...last].join(""), "latin1"))).toBe(checksum);
});
