// One flipped byte in a node's log or snapshot: the node has itself replaced, by itself, and afterwards the cluster survives
// the loss of another one.

import { expect } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const keyCount = 200;
const writesAtOnce = 40;

const values = Array.from({ length: keyCount }, (_, number) => `value ${number}`);

async function write(node: VlotProcess, prefix: string): Promise<void> {
  const client = await node.connect();
  const writes = values.map((value, number) => ["SET", `${prefix}${number}`, value]);
  // What comes at once is one entry of the log, and there are to be some behind the damaged one.
  for (let from = 0; from < keyCount; from += writesAtOnce)
    expect(new Set(await client.askAll(writes.slice(from, from + writesAtOnce)))).toEqual(new Set(["OK"]));
}

async function expectAll(node: VlotProcess, prefix: string): Promise<void> {
  const client = await node.connect();
  expect(await client.askAll(values.map((_, number) => ["GET", `${prefix}${number}`]))).toEqual(values);
}

/** Flips a bit in the middle of what the node has in its log, or in its snapshot. */
function flipByte(node: VlotProcess, where: "log" | "snapshots" = "log"): void {
  const directory = join(node.directory, "node", where);
  const name = readdirSync(directory).find((entry) => /\.(segment|snapshot)$/.test(entry)) ?? "";
  const path = join(directory, name);
  const bytes = readFileSync(path);
  const at = bytes.indexOf("value 100");
  expect(at).toBeGreaterThan(0);
  bytes[at] = (bytes[at] as number) ^ 0x20;
  writeFileSync(path, bytes);
}

scenario("a node whose log is damaged comes back by itself, as a new one with all data", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const leader = await cluster.leader();
  await write(leader, "before:");
  const [damaged, other] = cluster.others(leader) as [VlotProcess, VlotProcess];
  const oldId = await damaged.field("node_id");
  expect(await damaged.stop()).toBe(0);
  flipByte(damaged);
  await write(leader, "meanwhile:");

  // Switched off, it says what is damaged, and ends.
  damaged.launch(["--repair", "no"]);
  expect(await damaged.exited).toBe(4);
  expect(damaged.log).toMatch(
    /the log is corrupt: entry \d+ at offset \d+ of \S+\.segment .*RAFT\.NODE REMOVE/,
  );

  await damaged.start();
  await cluster.settled();
  const newId = await damaged.field("node_id");
  expect(newId).not.toBe(oldId);
  expect(damaged.log).toContain(`is asking the cluster to replace it with node ${newId}`);
  expect(damaged.log).toContain(`its corrupt files are in ${damaged.directory}/damaged-${oldId}`);
  expect(await leader.field("num_voting_nodes")).toBe("3");

  await other.kill();
  await write(leader, "with one lost:");
  await leader.kill();
  await other.start();
  const next = await until("a leader of the two", () => cluster.leader());
  for (const prefix of ["before:", "meanwhile:", "with one lost:"]) await expectAll(next, prefix);
});

long(scenario)(
  "a node whose snapshot is damaged comes back by itself, as a new one with all data",
  async (place) => {
    const cluster = await Cluster.form(place, 3);
    const leader = await cluster.leader();
    await write(leader, "before:");
    await cluster.settled();
    for (const node of cluster.nodes) expect(await node.ask("RAFT.DEBUG", "COMPACT")).toBe("OK");
    await write(leader, "behind:");
    const [damaged, other] = cluster.others(leader) as [VlotProcess, VlotProcess];
    const oldId = await damaged.field("node_id");
    await damaged.kill();
    flipByte(damaged, "snapshots");

    // It is found while the snapshot is loaded, which ends the process as all damage does that is found at work. Supervisors restart after this status.
    damaged.launch();
    expect(await damaged.exited).toBe(6);
    await damaged.start();
    await cluster.settled();
    expect(await damaged.field("node_id")).not.toBe(oldId);
    expect(damaged.log).toContain(`its corrupt files are in ${damaged.directory}/damaged-${oldId}`);

    await other.kill();
    await write(leader, "with one lost:");
    await leader.kill();
    await other.start();
    const next = await until("a leader of the two", () => cluster.leader());
    for (const prefix of ["before:", "behind:", "with one lost:"]) await expectAll(next, prefix);
  },
);

scenario("a node without term and vote waits for the others, says so, and ends on SIGTERM", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const leader = await cluster.leader();
  const [damaged, other] = cluster.others(leader) as [VlotProcess, VlotProcess];
  await write(leader, "k:");
  await damaged.kill();
  const hardState = join(damaged.directory, "node", "hard-state");
  writeFileSync(hardState, readFileSync(hardState).fill(0x5a));
  await other.kill();
  await leader.kill();

  await damaged.start();
  expect(await damaged.field("state")).toBe("replacing");
  expect(await damaged.ask("GET", "k:1")).toMatch(/^-CLUSTERDOWN /);
  await until("it says why it waits", () => /This node is not replaced yet .*ECONNREFUSED/.test(damaged.log));
  expect(await damaged.stop()).toBe(0);

  await Promise.all([leader.start(), other.start(), damaged.start()]);
  await expectAll(await cluster.settled(), "k:");
  expect(await damaged.field("state")).toBe("up");
});
