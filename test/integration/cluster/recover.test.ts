// `vlot recover`: two of three nodes are gone for good.

import { expect } from "bun:test";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { contentsOf, writeSamples } from "../../support/contents.ts";
import { freePorts } from "../../support/free-ports.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

scenario("what one node has goes on as a new cluster, after a yes", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const leader = await cluster.leader();
  const [survivor, lost] = cluster.others(leader) as [VlotProcess, VlotProcess];
  const line = ["recover", "--dir", survivor.directory, "--force-new-cluster"];
  await writeSamples(leader.port);
  // Part of it is in a snapshot.
  expect(await survivor.ask("SAVE")).toBe("OK");
  await leader.ask("SET", "last", "write");
  await cluster.settled();
  const contents = await contentsOf(leader.port);
  const id = await survivor.field("node_id");

  const running = await runVlot(place, [...line, "--yes"]);
  expect([running.status, running.errors]).toEqual([
    3,
    expect.stringContaining("in use by a running server"),
  ]);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of [leader, lost]) rmSync(node.directory, { recursive: true });

  expect((await runVlot(place, ["recover", "--dir", survivor.directory])).status).toBe(2);
  const asked = await runVlot(place, line);
  expect([asked.status, asked.errors]).toEqual([1, expect.stringContaining("--yes")]);
  for (const word of [`Node ${id}`, leader.address, lost.address, "is lost", "two clusters"])
    expect(asked.output).toContain(word);
  expect(readdirSync(survivor.directory).sort()).toEqual(["LOCK", "apply-marker", "node", "reserve"]);

  const done = await runVlot(place, [...line, "--yes"]);
  expect([done.status, done.errors]).toEqual([0, ""]);
  expect(readdirSync(survivor.directory).sort()).toEqual([
    "LOCK",
    "apply-marker",
    "node",
    `recovered-${id}`,
    "reserve",
  ]);
  expect((await runVlot(place, ["check", join(survivor.directory, `recovered-${id}`)])).status).toBe(0);
  await survivor.start();
  expect(await contentsOf(survivor.port)).toEqual(contents);

  const [port = 0] = freePorts(1);
  const fresh = new VlotProcess(place, { name: "fresh", port, flags: ["--join", survivor.address] });
  await fresh.start();
  await until("it votes", async () => (await fresh.field("is_voting")) === "yes");
  expect(await survivor.ask("GET", "last")).toBe("write");
  await survivor.kill();
  const back = await runVlot(place, [...line, "--yes"]);
  expect([back.status, back.output]).toEqual([0, expect.stringContaining(fresh.address)]);
});

scenario("a node that is alone already, or holds nothing, needs no recovery", async (place) => {
  const cluster = await Cluster.form(place, 1);
  const [node] = cluster.nodes as [VlotProcess];
  expect(await node.stop()).toBe(0);
  const alone = await runVlot(place, ["recover", "--dir", node.directory, "--force-new-cluster", "--yes"]);
  expect([alone.status, alone.errors]).toEqual([1, expect.stringContaining("can be started as it is")]);
  const nowhere = await runVlot(place, ["recover", "--dir", "nowhere", "--force-new-cluster", "--yes"]);
  expect([nowhere.status, nowhere.errors]).toEqual([1, expect.stringContaining("nowhere")]);
});
