// Nodes that may open no more files, which happens when the system is short of them or a limit is set low: they refuse what would
// need some, and go on by themselves once there are more.

import { expect } from "bun:test";
import { readdirSync } from "node:fs";
import { Cluster } from "../../support/cluster.ts";
import { sized } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const plenty = 1000;
const value = "x".repeat(200_000);

/** Lets the process of `node` open `count` more files. */
function leaveFiles(node: VlotProcess, count: number): void {
  const taken = new Set(readdirSync(`/proc/${node.pid}/fd`).map(Number));
  // The limit is one on the numbers of descriptors, which may have gaps.
  let limit = 0;
  for (let free = 0; free < count || taken.has(limit); limit++) if (!taken.has(limit)) free++;
  const command = ["prlimit", "--pid", String(node.pid), `--nofile=${limit}:`];
  if (!Bun.spawnSync(command).success) throw new Error(`failed: ${command.join(" ")}`);
}

scenario("a cluster whose nodes may open none, one or two more files loses nobody", async (place) => {
  const cluster = await Cluster.form(place, 3);
  for (const count of sized({ quick: [0], long: [0, 1, 2] })) {
    const leader = await cluster.leader();
    const client = await leader.connect();
    for (const node of cluster.nodes) leaveFiles(node, count);

    const answers: string[] = [];
    // Enough for some new segments on each node.
    for (let write = 0; write < 60 && !answers.at(-1)?.startsWith("-"); write++)
      answers.push(String(await client.ask("SET", `k${count}:${write}`, value)));
    expect(answers.at(-1)).toMatch(/^-(MISCONF|MOVED|TIMEOUT|CLUSTERDOWN) /);
    let created = await client.ask("RAFT.SNAPSHOT", "CREATE", "rdb");
    // A connection or a segment that was closed after the limit was set has left its descriptor free.
    for (let retry = 0; retry < 3 && count === 0 && Array.isArray(created); retry++) {
      leaveFiles(leader, 0);
      created = await client.ask("RAFT.SNAPSHOT", "CREATE", "rdb");
    }
    // One descriptor is enough for the file.
    if (count > 0 && Array.isArray(created)) expect(created[2]).toBeGreaterThan(value.length);
    else expect(String(created)).toMatch(/^-(ERR the snapshot failed|MOVED|CLUSTERDOWN)/);
    expect(cluster.nodes.map((node) => node.ending)).toEqual([null, null, null]);

    for (const node of cluster.nodes) leaveFiles(node, plenty);
    await until(
      "writes are taken",
      async () => (await (await cluster.leader()).ask("SET", "k", "v")) === "OK",
    );
    const { status, errors } = await runVlot(place, [
      "backup",
      (await cluster.leader()).address,
      "all.rdb",
      "--rdb",
    ]);
    expect([status, errors]).toEqual([0, ""]);
    const kept = answers.filter((answer) => answer === "OK").map((_, write) => `k${count}:${write}`);
    expect(await (await cluster.leader()).ask("EXISTS", ...kept, "k")).toBe(kept.length + 1);
    expect(new Set(await cluster.digests()).size).toBe(1);
  }
});
