// Snapshots with right checksums and a value that cannot be decoded, on the built executable.

import { expect } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { SystemDisk } from "../../../src/storage/disk/system-disk.ts";
import { changeSnapshot } from "../../support/changed-snapshot.ts";
import { Cluster } from "../../support/cluster.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const longText = "v".repeat(100);

function breakValue({ directory }) {
  const folder = join(directory, "node", "snapshots");
  changeSnapshot(new SystemDisk(), join(folder, readdirSync(folder)[0]), "field-2", "field-1");
}

const isArchived = async (node) => /archive_lag_entries:0/.test(await node.ask("INFO"));
const halts = (node) => until(`${node.name} to halt`, async () => (await node.field("halted")) === "yes");

long(scenario)("a value that no node can decode is dropped on all of them by vlot skip", async (place) => {
  const archive = `file://${place.folder}/archive`;
  const flags = ["--follower-mode", "proxy", "--archive-url", archive, "--archive-interval", "50"];
  const cluster = await Cluster.form(place, 3, { password: "secret", flags });
  const [first, second, third] = cluster.nodes;
  const login = ["--password", "secret"];
  await first.ask("SET", "before", "1");
  await until("the first snapshot in the archive", () => isArchived(first));
  await first.ask("HSET", "bad\nkey", "field-1", longText, "field-2", longText);
  // Each node has its snapshot at another index, and the key is used in between.
  for (const node of cluster.nodes) {
    await cluster.settled();
    await node.ask("RAFT.DEBUG", "COMPACT");
    await first.ask(
      "EVAL",
      "return redis.call('RPUSH', 'sizes', redis.call('HLEN', KEYS[1]))",
      "1",
      "bad\nkey",
    );
  }
  await cluster.settled();
  for (const node of cluster.nodes) await node.kill();
  for (const node of cluster.nodes) breakValue(node);
  await Promise.all([first, third].map((node) => node.start().then(() => halts(node))));
  await cluster.leader();

  const index = Number(await third.field("halted_index")) - 1;
  const doctor = await runVlot(place, ["doctor", first.address, ...login]);
  expect(doctor.output).toContain(
    `${third.address} cannot decode key "bad\\x0akey" of database 0 in the snapshot at index ${index}`,
  );
  const skip = () => runVlot(place, ["skip", first.address, "--yes", ...login]);
  expect((await skip()).errors).toContain(`${second.address} does not answer`);
  await second.start();
  await halts(second);
  expect(await skip()).toMatchObject({ status: 0, output: expect.stringContaining("Dropped.") });

  const state = async () => {
    expect(new Set(await cluster.digests()).size).toBe(1);
    return [await second.ask("LRANGE", "sizes", "0", "-1"), await second.ask("DBSIZE")];
  };
  expect(await state()).toEqual([["2", "2", "0"], 2]);
  const saved = JSON.parse(readFileSync(join(third.directory, `dropped-values-${index}.jsonl`), "utf8"));
  expect([saved.key, saved.items[2]].map(atob)).toEqual(["bad\nkey", longText]);
  await until("a restore of the state after the drop", async () => {
    const { output } = await runVlot(place, ["restore", archive, "--dry-run"]);
    return output.includes("2 keys");
  });

  for (const node of cluster.nodes) await node.kill();
  expect((await runVlot(place, ["check", third.directory])).output).not.toContain("dropped-values");
  await Promise.all(cluster.nodes.map((node) => node.start()));
  expect(await state()).toEqual([["2", "2", "0"], 2]);
});

scenario("a node that cannot decode a value takes the state of one that has it", async (place) => {
  const cluster = await Cluster.form(place, 2);
  const [first, second] = cluster.nodes;
  await first.ask("HSET", "key", "field-1", longText, "field-2", longText);
  await cluster.settled();
  await second.ask("RAFT.DEBUG", "COMPACT");
  await second.kill();
  breakValue(second);
  const check = await runVlot(place, ["check", second.directory]);
  expect([check.status, check.output]).toEqual([4, expect.stringContaining("keep these files")]);
  expect(check.output).not.toContain("RAFT.NODE REMOVE");
  await second.start();
  await (await cluster.leader()).ask("SET", "after", "1");
  expect(new Set(await cluster.digests()).size).toBe(1);
  expect(second.log).toContain('a field is there twice (key "key" of database 0)');
  expect(await (await cluster.leader()).ask("HLEN", "key")).toBe(2);
});
