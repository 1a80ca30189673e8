// Nodes that start, and do not have their data yet: what they say of them is true, or that they are loading.

import { expect } from "bun:test";
import { Cluster, leaderAmong } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long, longest } from "../../support/long-tests.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const keyCount = 18_000;
const keysAtOnce = 3000;
/** On a busy machine a node may have its data before the test comes to ask. */
const startsMax = 10;

async function fill(node: VlotProcess): Promise<void> {
  const client = await node.connect();
  for (let from = 0; from < keyCount; from += keysAtOnce) {
    const pairs = Array.from({ length: keysAtOnce }, (_, at) => [`key:${from + at}`, "x".repeat(1000)]);
    expect(await client.ask("MSET", ...pairs.flat())).toBe("OK");
  }
}

/** What shows data of the node that is asked, though it need not lead. */
const questions: readonly (readonly string[])[] = [
  ["DEBUG", "DIGEST"],
  ["DEBUG", "DIGEST-VALUE", "key:1"],
  ["INFO", "keyspace"],
  ["CLUSTER", "COUNTKEYSINSLOT", "1"],
  ["CLUSTER", "GETKEYSINSLOT", "1", "1000"],
  ["RAFT.DEBUG", "EXEC", "DBSIZE"],
];

async function answersOf(client: RespClient): Promise<string[]> {
  const answers: string[] = [];
  for (const question of questions) answers.push(JSON.stringify(await client.ask(...question)));
  return answers;
}

/** Asks a node that starts all the time, until it has its data; how often it was loading. */
async function expectTruth(node: VlotProcess, truth: readonly string[]): Promise<number> {
  const client = await until(`${node.name} listens`, () => node.connect());
  for (let loading = 0; ; loading++) {
    expect(await client.ask("PING")).toBe("PONG");
    const info = String(await client.ask("INFO"));
    const answers = await answersOf(client);
    const wrong = answers.filter((answer, at) => answer !== truth[at] && !answer.startsWith('"-LOADING '));
    expect(wrong).toEqual([]);
    if (info.includes("\r\nloading:0\r\n")) {
      expect(answers).toEqual([...truth]);
      return loading;
    }
    expect(info).toMatch(
      /\r\nloading_start_time:\d+\r\nloading_total_bytes:\d+\r\nloading_loaded_bytes:\d+\r\n/,
    );
    expect(info).toMatch(/\r\nloading_loaded_perc:\d+\.\d\d\r\nloading_eta_seconds:\d+\r\n/);
    expect(info).not.toContain("# Keyspace");
  }
}

long(scenario)("a node that starts tells nothing of its data before it has them", async (place) => {
  const [port = 0] = freePorts(1);
  // Who does not serve says so at once.
  const flags = ["--init", "--leader-wait-timeout", "0"];
  const node = new VlotProcess(place, { name: "n1", port, flags });
  await node.start();
  await fill(node);
  const truth = await answersOf(await node.connect());
  for (const end of ["killed amid its log", "with a snapshot"]) {
    if (end === "with a snapshot") expect(await node.ask("SAVE")).toBe("OK");
    let seenLoading = 0;
    for (let start = 0; start < startsMax && seenLoading === 0; start++) {
      await node.kill();
      node.launch();
      const waiting = untilWaited(place, node);
      seenLoading = await expectTruth(node, truth);
      expect(await waiting).toBe(keyCount);
    }
    expect([end, seenLoading]).not.toEqual([end, 0]);
  }
});

/** What a read answers at once when `vlot wait` has ended. */
async function untilWaited(place: Place, node: VlotProcess): Promise<unknown> {
  const client = await until(`${node.name} listens`, () => node.connect());
  expect(await runVlot(place, ["wait", node.address, "--leader"])).toMatchObject({ status: 0, errors: "" });
  return client.ask("DBSIZE");
}

longest(scenario)("so does a follower, and one that is new", async (place) => {
  const cluster = await Cluster.form(place, 3);
  await fill(await cluster.leader());
  await cluster.settled();
  const truth = await answersOf(await (await cluster.leader()).connect());
  const [follower, other] = cluster.others(await cluster.leader()) as [VlotProcess, VlotProcess];
  await follower.kill();
  follower.launch();
  expect(await expectTruth(follower, truth)).toBeGreaterThan(0);

  const [port = 0] = freePorts(1);
  const fresh = new VlotProcess(place, { name: "n4", port, flags: ["--join", other.address] });
  fresh.launch();
  await until("it has joined", async () => (await fresh.field("state")) === "up");
  expect(await expectTruth(fresh, truth)).toBeGreaterThan(0);

  // Nobody tells this one how much of its log counts, but it was idle and knows.
  for (const node of [...cluster.nodes, fresh]) await node.stop();
  follower.launch();
  await expectTruth(follower, truth);
  for (const node of cluster.nodes) if (node !== follower) node.launch();
  const answers = await until("a leader", async () => (await leaderAmong(cluster.nodes)).ask("DBSIZE"));
  expect(answers).toBe(keyCount);
});
