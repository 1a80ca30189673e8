// `vlot backup` and `vlot restore` as an operator uses them, while clients go on writing.

import { expect } from "bun:test";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { contentsOf, sampleKeyCount, writeSamples } from "../../support/contents.ts";
import { CounterLoad } from "../../support/counter-load.ts";
import { CuttingProxy } from "../../support/cutting-proxy.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { freePorts } from "../../support/free-ports.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const counters = Array.from({ length: 4 }, (_, at) => `counter:${at}`);

async function countsAt(node: VlotProcess): Promise<number[]> {
  return ((await node.ask("MGET", ...counters)) as (string | null)[]).map(Number);
}

scenario(
  "a backup holds what was acknowledged before, and founds a cluster that others join",
  async (place) => {
    const cluster = await Cluster.form(place, 2);
    const leader = await cluster.leader();
    const [follower] = cluster.others(leader) as [VlotProcess];
    await writeSamples(leader.port);
    const load = new CounterLoad({ ports: cluster.ports, clients: counters.length });
    place.atEnd(() => load.abandon());
    await load.more(50);
    const before = await countsAt(leader);
    const run = await runVlot(place, ["backup", follower.address, "under-load.vlot"]);
    expect([run.status, run.errors]).toEqual([0, ""]);
    await load.more(20);
    const after = await countsAt(leader);
    await load.stop();

    const node = await foundedNode(place, "r1", ["restore", "under-load.vlot"]);
    (await countsAt(node)).forEach((count, at) =>
      expect(count).toBeWithin(before[at] ?? 0, (after[at] ?? 0) + 1),
    );
    expect(await node.ask("SET", "new", "1")).toBe("OK");
    const [port = 0] = freePorts(1);
    const second = new VlotProcess(place, { name: "r2", port, flags: ["--join", node.address] });
    await second.start();
    await until("both nodes hold the same", async () => {
      const digests = [await node.ask("RAFT.DEBUG", "DIGEST"), await second.ask("RAFT.DEBUG", "DIGEST")];
      return Bun.deepEquals(digests[0], digests[1]);
    });

    expect((await runVlot(place, ["backup", leader.address, "at-rest.vlot", "--quiet"])).output).toBe("");
    const source = await contentsOf(leader.port);
    expect(source.length).toBeGreaterThan(sampleKeyCount);
    expect(await contentsOf((await foundedNode(place, "r3", ["restore", "at-rest.vlot"])).port)).toEqual(
      source,
    );
  },
);

scenario("a backup goes on where a connection broke, and leaves a whole file or none", async (place) => {
  const cluster = await Cluster.form(place, 1, { password: "secret" });
  const [node] = cluster.nodes as [VlotProcess];
  await writeSamples(node.port, { password: "secret" });
  const proxy = new CuttingProxy(place, node.port, 600_000);
  const secret = { VLOT_REQUIREPASS: "secret" };
  const run = await runVlot(place, ["backup", String(proxy.port), "cut.vlot"], secret);
  expect([run.status, run.errors]).toEqual([0, ""]);
  expect(proxy.cuts).toBeGreaterThanOrEqual(2);
  const direct = await runVlot(place, ["backup", node.address, "direct.vlot", "--password", "secret"]);
  expect(direct.status).toBe(0);
  expect(
    readFileSync(join(place.folder, "cut.vlot")).equals(readFileSync(join(place.folder, "direct.vlot"))),
  ).toBe(true);

  const refused = await runVlot(place, ["backup", node.address, "none.vlot"]);
  expect([refused.status, refused.errors]).toEqual([1, expect.stringContaining("VLOT_REQUIREPASS")]);
  expect((await runVlot(place, ["backup", node.address, "no/such/folder"], secret)).status).toBe(1);
  expect((await runVlot(place, ["backup", node.address])).status).toBe(2);
  const files = readdirSync(place.folder).filter(
    (name) => name.includes("none") || name.endsWith(".partial"),
  );
  expect(files).toEqual([]);
});

scenario("restore refuses a directory that has a node, and a file that is no backup", async (place) => {
  const cluster = await Cluster.form(place, 1);
  const [node] = cluster.nodes as [VlotProcess];
  await node.ask("SET", "k", "v".repeat(1000));
  expect((await runVlot(place, ["backup", node.address, "b"])).status).toBe(0);
  const taken = await runVlot(place, ["restore", "b", "--dir", node.directory]);
  expect([taken.status, taken.errors]).toEqual([3, expect.stringContaining("already contains a node")]);

  const bytes = readFileSync(join(place.folder, "b"));
  const at = bytes.indexOf("vvvv");
  writeFileSync(join(place.folder, "flipped"), bytes.with(at, 0x77));
  writeFileSync(join(place.folder, "short"), bytes.subarray(0, -5));
  for (const [file, status] of [
    ["flipped", 4],
    ["short", 4],
    ["n1.log", 4],
    ["nothing", 1],
  ] as const) {
    const run = await runVlot(place, ["restore", file, "--dir", "empty"]);
    expect([file, run.status, run.errors.split("\n").length]).toEqual([file, status, 2]);
    expect(existsSync(join(place.folder, "empty", "node"))).toBe(false);
  }
  expect((await runVlot(place, ["restore", "b"])).errors).toContain("--dir");
  expect((await runVlot(place, ["restore", "b", "--dir", "empty", "--port", "0"])).status).toBe(2);
  for (const name of ["backup", "restore", "import", "recover"]) {
    const help = await runVlot(place, [name, "--help"]);
    expect([help.status, help.output.startsWith(`Usage: vlot ${name} `)]).toEqual([0, true]);
  }
});
