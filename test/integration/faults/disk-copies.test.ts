// What happens to the disks of virtual machines: they are cloned, wiped, and put back from older copies.

import { expect } from "bun:test";
import { cpSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Cluster, leaderAmong } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { executableOf } from "../../support/executable.ts";
import { releasedCommits } from "../../support/history.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const quick = ["--election-timeout", "400"];
/** A node is paused while its disk is copied, which must not cause an election. */
const withoutElections = ["--election-timeout", "600000"];

/** A copy of the node's directory as of one moment, for a node at another port. */
function cloneOf(place: Place, node: VlotProcess, flags: readonly string[] = []): VlotProcess {
  const clone = new VlotProcess(place, {
    name: `copy-of-${node.name}`,
    port: freePorts(1)[0]!,
    flags: [...quick, ...flags],
  });
  if (node.isRunning) node.pause();
  cpSync(node.directory, clone.directory, { recursive: true });
  if (node.isRunning) node.resume();
  return clone;
}

async function untilHealthy(place: Place, node: VlotProcess): Promise<void> {
  await until(
    "vlot status finds nothing",
    async () => (await runVlot(place, ["status", node.address])).status === 0,
  );
}

async function expectCopiesExit(place: Place, cluster: Cluster): Promise<VlotProcess[]> {
  const leader = await cluster.leader();
  expect(await leader.ask("SET", "k", "production")).toBe("OK");
  await cluster.settled();
  const copies = cluster.nodes.map((node) => cloneOf(place, node, ["--cluster-name", "staging"]));
  const addresses = copies.map(({ address }) => address).join(",");
  const before = await (await cluster.settled()).field("current_index");
  for (const copy of copies) copy.launch(["--join", addresses]);
  expect(await Promise.all(copies.map(({ exited }) => exited))).toEqual([3, 3, 3]);
  for (const copy of copies)
    expect(copy.log).toContain(
      `vlot recover --dir ${copy.directory} --force-new-cluster --addr ${copy.address}`,
    );
  expect(await (await cluster.settled()).field("current_index")).toBe(before);
  return copies;
}

scenario("copies of running nodes exit, and their advice makes a separate cluster", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: withoutElections });
  const [copy] = (await expectCopiesExit(place, cluster)) as [VlotProcess];
  const advice = /run: vlot (recover .*?)\. To add/.exec(copy.log)![1]!.split(" ");
  expect((await runVlot(place, [...advice, "--yes"])).status).toBe(0);
  await copy.start();
  await until("the copy leads", async () => (await copy.ask("GET", "k")) === "production");
  expect(await copy.ask("SET", "k", "staging")).toBe("OK");
  expect(await (await cluster.leader()).ask("GET", "k")).toBe("production");
});

long(scenarioFrom(releasedCommits.level16))("copies of running 0.16 nodes exit", async (place) => {
  const executable = executableOf(releasedCommits.level16);
  await expectCopiesExit(place, await Cluster.form(place, 3, { flags: withoutElections, executable }));
});

long(scenario)("the copy of a single node exits, and can be made a cluster of its own", async (place) => {
  const [node] = (await Cluster.form(place, 1)).nodes as [VlotProcess];
  await node.ask("SET", "k", "v");
  const copy = cloneOf(place, node);
  copy.launch();
  expect(await copy.exited).toBe(3);
  const recover = [
    "recover",
    "--dir",
    copy.directory,
    "--force-new-cluster",
    "--addr",
    copy.address,
    "--yes",
  ];
  expect((await runVlot(place, recover)).status).toBe(0);
  await copy.start();
  await until("the copy serves", async () => (await copy.ask("GET", "k")) === "v");
  expect(await copy.field("dbid")).not.toBe(await node.field("dbid"));
});

scenario("a wiped node with init takes its place in its cluster", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: quick });
  const [first] = cluster.nodes as [VlotProcess];
  expect(await first.ask("SET", "k", "v")).toBe("OK");
  await first.kill();
  rmSync(first.directory, { recursive: true });
  await cluster.leader();
  await first.start(["--init"]);
  const leader = await cluster.settled();
  expect([await leader.ask("GET", "k"), await leader.field("num_nodes")]).toEqual(["v", "3"]);
  expect(first.log.match(/Bootstrapped cluster/g)).toHaveLength(1);
  await untilHealthy(place, first);
});

long(scenario)("a second cluster with keys is reported by both sides, until REJOIN", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: quick });
  const [first, second, third] = cluster.nodes as [VlotProcess, VlotProcess, VlotProcess];
  expect(await first.ask("SET", "k", "old")).toBe("OK");
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  rmSync(first.directory, { recursive: true });
  await first.start(["--init"]);
  await until("it serves", async () => (await first.ask("SET", "k", "new")) === "OK");
  await Promise.all([second.start(), third.start()]);
  await until("it knows", async () => (await first.field("problems")) === "two-clusters");
  for (const node of [first, second]) {
    await until(
      "vlot status fails",
      async () => (await runVlot(place, ["status", node.address])).status !== 0,
    );
    expect((await runVlot(place, ["doctor", node.address])).output).toMatch(/two clusters|another cluster/);
  }
  expect(await first.ask("RAFT.CLUSTER", "REJOIN")).toBe("OK");
  expect(await (await cluster.settled()).ask("GET", "k")).toBe("old");
  await untilHealthy(place, first);
});

long(scenario)("a leader whose writes were lost by a restored disk stops, and lists them", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: quick });
  const leader = await cluster.leader();
  const [restored, behind] = cluster.others(leader) as [VlotProcess, VlotProcess];
  const older = cloneOf(place, restored);
  await behind.kill();
  for (const value of ["lost-1", "lost-2"]) expect(await leader.ask("SET", "k", value)).toBe("OK");
  await Promise.all([leader.kill(), restored.kill()]);
  rmSync(restored.directory, { recursive: true });
  cpSync(older.directory, restored.directory, { recursive: true });
  await Promise.all([restored.start(), behind.start()]);
  const next = await leaderAmong([restored, behind]);
  await until("it serves", async () => (await next.ask("SET", "k", "new")) === "OK");

  await leader.start();
  await until("it has stopped", async () => (await leader.field("state")) === "diverged");
  expect(await leader.ask("GET", "k")).toStartWith("-");
  expect((await runVlot(place, ["status", next.address])).status).not.toBe(0);
  const { output } = await runVlot(place, ["doctor", next.address]);
  expect(output).toContain("2 logged commands");
  const list = /vlot (log \S+ --from-index \d+)/.exec(output.replaceAll(/\s+/g, " "))![1]!.split(" ");
  expect((await runVlot(place, list)).output).toMatch(/^.* SET k lost-1\n.* SET k lost-2\n$/);

  expect(await leader.ask("RAFT.CLUSTER", "REJOIN")).toBe("OK");
  expect(new Set(await cluster.digests()).size).toBe(1);
  const kept = readdirSync(leader.directory).find((name) => name.startsWith("diverged-"))!;
  expect((await runVlot(place, ["check", join(leader.directory, kept)])).status).toBe(0);
  await untilHealthy(place, leader);
});
