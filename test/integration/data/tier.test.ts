// Nodes and subcommands whose data are several times `tier-memory`, on real files.

import { expect } from "bun:test";
import { appendFileSync, readdirSync, truncateSync } from "node:fs";
import { backlogJourney } from "../../support/backlog-journey.ts";
import { Backlog } from "../../support/backlogs.ts";
import { Cluster } from "../../support/cluster.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { longest, long } from "../../support/long-tests.ts";
import { checkMixed, inBatches, tierFigure, writeMixed } from "../../support/mixed-values.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const keyCount = 300;
const batches = inBatches(keyCount);
const tier = ["--tier-memory", "256kb"];

async function checkAll(node, rounds) {
  const client = await node.connect();
  for (const keys of batches) await checkMixed(client, keys, rounds);
  return client;
}

async function stateOf(node) {
  return [await node.ask("DEBUG", "DIGEST"), /^used_memory:\d+/m.exec(await node.ask("INFO", "memory"))[0]];
}

long(scenario)(
  "nodes with and without a tier have equal data after kills, and after a fourth has joined",
  async (place) => {
    const cluster = await Cluster.form(place, 3, {
      flags: ["--follower-mode", "standalone", "--log-max-file-size", "1mb"],
      envOf: (name) => ({ VLOT_TIER_MEMORY: name === "n2" ? "0" : "256kb" }),
    });
    const rounds = new Uint8Array(keyCount);
    for (const [round, node] of cluster.nodes.entries()) {
      const client = await (await cluster.leader()).connect();
      for (const keys of round === 0 ? batches : batches.slice(round, round + 1)) {
        for (const at of keys) rounds[at] = round;
        await writeMixed(client, keys, rounds);
      }
      await node.kill();
      await node.start();
      await cluster.settled();
    }
    const fourth = await cluster.grow();
    expect(await fourth.ask("RAFT.CLUSTER", "JOIN", (await cluster.leader()).address)).toBe("OK");
    await cluster.settled();
    expect(await fourth.field("snapshots_received")).not.toBe("0");
    const [first, ...others] = await Promise.all(cluster.nodes.map(stateOf));
    expect(others).toEqual([first, first, first]);
    const client = await checkAll(fourth, rounds);
    expect(await tierFigure(client, "cold_bytes")).toBeGreaterThan(2.5e6);
    const { output } = await runVlot(place, ["doctor", fourth.address]);
    expect(output.match(/^Tier of .* on disk, .* hit rate .* reads blocking\.$/gm)).toHaveLength(3);
  },
);

long(scenario)(
  "damaged tier files that no checkpoint names lose nothing, and backups are restored and imported within a budget",
  async (place) => {
    const flags = [...tier, "--log-max-file-size", "0"];
    const node = await (await Cluster.form(place, 1, { flags })).leader();
    const path = `${node.directory}/node/tier`;
    const rounds = new Uint8Array(keyCount);
    const client = await node.connect();
    for (const keys of batches) await writeMixed(client, keys, rounds);
    const state = await stateOf(node);
    for (const name of readdirSync(path)) truncateSync(`${path}/${name}`, 100);
    await expect(checkAll(node, rounds)).rejects.toThrow(/is corrupt/);
    await until("the repair", () => node.log.includes("Rebuilt the state"));
    await checkAll(node, rounds);

    await node.ask("CONFIG", "SET", "log-max-file-size", "64mb");
    for (const [command, file, ...options] of [
      ["restore", "all.vlot"],
      ["import", "all.rdb", "--rdb"],
    ]) {
      expect((await runVlot(place, ["backup", node.address, file, ...options])).status).toBe(0);
      expect((await runVlot(place, ["check", file], { VLOT_TIER_MEMORY: "256kb" })).status).toBe(0);
      const copy = await foundedNode(place, command, [command, file, ...tier]);
      expect((await stateOf(copy))[0]).toBe(state[0]);
      expect(readdirSync(copy.directory).filter((name) => name.includes("tier"))).toEqual([]);
    }

    const last = await node.connect();
    await last.ask("CONFIG", "SET", "tier-memory", "0");
    await until("no files", async () => (await tierFigure(last, "file_bytes")) === 0);
    expect(await stateOf(node)).toEqual(state);
  },
);

/** In an RDB file, a string with a name of 6 bytes and a value of 5,000. */
const keyAt = (at) => `\x00\x06${100_000 + at}\x53\x88${"v".repeat(5000)}`;

longest(scenario)("an import of 600 MB with a small budget takes less than 400 MB", async (place) => {
  const file = `${place.folder}/large.rdb`;
  appendFileSync(file, "REDIS0011\xfe\x00", "latin1");
  for (const keys of inBatches(120_000)) appendFileSync(file, keys.map(keyAt).join(""), "latin1");
  appendFileSync(file, `\xff${"\x00".repeat(8)}`, "latin1");
  const flags = ["--dir", `${place.folder}/imported`, "--bind", "127.0.0.1", "--tier-memory", "16mb"];
  // Linux counts the peak of the parent towards that of a child, so the parent is a new, small process.
  const measure = `
    const child = Bun.spawnSync(${JSON.stringify([vlotExecutable(), "import", file, ...flags])});
    console.log(JSON.stringify([child.exitCode, String(child.stdout), child.resourceUsage.maxRSS]));`;
  const parent = place.adopt(Bun.spawn([process.execPath, "-e", measure]));
  const [status, output, peakBytes] = JSON.parse(await new Response(parent.stdout).text());
  expect(output).toContain("120000 keys");
  expect(status).toBe(0);
  expect(peakBytes).toBeWithin(50e6, 400e6);
});

longest(scenario)(
  "backlogs are drained in order through a snapshot, a restart, a failover and a migration",
  async (place) => {
    const backlogs = ["list", "stream", "hash"].map((type) => new Backlog(type, 1024));
    const node = await backlogJourney(place, {
      backlogs,
      count: 50_000,
      options: { flags: [...tier, "--follower-mode", "standalone"] },
      phase: (_name, _nodes, work) => work(),
    });
    const client = await node.connect();
    // The stream stays with its group, and may have become cold while the hash was drained.
    expect(await client.ask("DEL", ...backlogs.map(({ key }) => key))).toBe(1);
    for (const figure of ["cold_bytes", "cold_pages", "cold_values"])
      await until(`no ${figure}`, async () => (await tierFigure(client, figure)) === 0);
  },
);
