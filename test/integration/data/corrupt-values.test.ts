// Flipped bits in real files: the subcommands on a node that nobody can repair, and the exit status of one that a restart repairs.

import { expect } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const valueOf = (key) => `value of ${key}:`.padEnd(500, "x");
const leftOut = 'left out: database 0, key "k1": its value is corrupt\n';

/** The leader, in whose checkpoint the value of `k1` is corrupt. */
async function corruptLeader(place, nodeCount, flags = []) {
  const node = await (
    await Cluster.form(place, nodeCount, { flags: ["--tier-memory", "16kb", ...flags] })
  ).leader();
  const keys = Array.from({ length: 200 }, (_, at) => `k${at}`);
  await (await node.connect()).askAll(keys.map((key) => ["SET", key, valueOf(key)]));
  await until("a checkpoint", async () => (await node.ask("SAVE")) === "OK");
  for (const name of readdirSync(`${node.directory}/node/tier`)) {
    const path = `${node.directory}/node/tier/${name}`;
    const text = readFileSync(path, "latin1").replace("value of k1:", "Value of k1:");
    writeFileSync(path, text, { encoding: "latin1", flag: "r+" });
  }
  return node;
}

scenario("a single node with a corrupt value is backed up, restored, and repaired by DEL", async (place) => {
  const node = await corruptLeader(place, 1);
  const run = (...args) => runVlot(place, args);
  expect(await run("backup", node.address, "all.vlot")).toMatchObject({ status: 0, errors: leftOut });
  const restored = await run("restore", "all.vlot", "--dir", "restored");
  expect(restored).toMatchObject({
    status: 0,
    errors: leftOut,
    output: expect.stringContaining("199 keys"),
  });
  expect(String(await node.ask("APPEND", "k1", "y"))).toContain('"k1" is corrupt');
  expect((await run("doctor", node.address)).output).toContain('"k1" in database 0');
  await node.kill();
  await node.start();
  await until("its data", async () => (await node.ask("GET", "k2")) === valueOf("k2"));
  await node.ask("DEL", "k1");
  await until("no finding", async () => (await run("doctor", node.address)).status === 0);
});

long(scenario)("one of three voters exits with a status after which systemd restarts it", async (place) => {
  const node = await corruptLeader(place, 3, ["--tier-scrub-interval", "1"]);
  const unit = readFileSync(`${import.meta.dir}/../../../docs/deploy/vlot.service`, "utf8");
  const status = await node.exited;
  expect(status).toBe(6);
  expect(/^RestartPreventExitStatus=(.*)$/m.exec(unit)[1].split(" ")).not.toContain(String(status));
  await node.start();
  await until("the replacement", () => node.log.includes("The cluster has replaced node"));
});
