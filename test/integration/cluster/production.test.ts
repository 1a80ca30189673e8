// Everything an operator does, against a cluster with shards, TLS, two passwords, a named user, host names and maxmemory together.
// `PAIRS=1` runs it for further choices of these options, in which each two of them are on and off in all four ways.

import { expect } from "bun:test";
import { join } from "node:path";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { productionSite, siteOptions } from "../../support/production-site.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

/** A digit for each of `siteOptions`. */
const rows = [
  "111111",
  ...(process.env["PAIRS"] === undefined ? [] : ["111000", "100110", "010101", "001011", "000000"]),
];
const keys = Array.from({ length: 100 }, (_, at) => `key:${at}`);

async function expectSuccess(running, text = "") {
  const { status, output, errors } = await running;
  expect({ status, output, errors }).toEqual({
    status: 0,
    output: expect.stringContaining(text),
    errors: "",
  });
  return output;
}

async function shardsOf(site, port) {
  const { status, output } = await site.run("status", port, "--json");
  return status === 0 ? (JSON.parse(output).shards ?? [{ slots: "0-16383" }]) : [];
}

async function start(site) {
  const { machines, ports, shardCount } = site;
  for (const machine of machines) machine.launch();
  await expectSuccess(site.run("wait", ports[1], "--leader", "--timeout", "60"));
  const isReady = async () => {
    const shards = await shardsOf(site, ports[0]);
    const halves = shards.map(({ slots }) => slots).sort();
    return halves.join() === (shardCount === 2 ? "0-8191,8192-16383" : "0-16383");
  };
  await until("all shards to have their slots", isReady);
  const sets = keys.map((key) => ["SET", key, key]);
  expect(await site.askAll(ports[2], sets)).toEqual(keys.map(() => "OK"));
}

async function lookAt(site, choice) {
  const [port] = site.ports;
  const all = `${3 * site.shardCount} of ${3 * site.shardCount} nodes answer`;
  const [doctor, skip, noLogin, noTls] = await Promise.all([
    site.run("doctor", port),
    site.run("skip", port, "--yes"),
    site.runWithout("login", "doctor", port),
    site.runWithout("tls", "doctor", port),
    expectSuccess(site.runByUrl("top", port, "--count", "1"), all),
    expectSuccess(site.runByUrl("status", port), "leader"),
  ]);
  expect(doctor.output).toStartWith(all);
  expect(doctor.output).not.toContain("DOWN");
  expect(skip.errors).toContain("no node has halted");
  expect(noLogin.output).toMatch(/is unknown.*NOAUTH[^]*--password/);
  for (const [name, ...flags] of [["status"], ["wait", "--timeout", "0"]])
    expect((await site.runWithout("login", name, port, ...flags)).errors).toContain("VLOT_REQUIREPASS");
  expect(noTls.output).toContain(choice.tls ? "add --tls" : "--password");
  expect(noLogin.output + noTls.output).not.toMatch(/DOWN|systemctl/);
  const post = await site.openConsole();
  const { nodes } = await post("/console/look");
  expect(nodes.map(({ problem }) => problem)).toEqual([null, null, null]);
  expect(await post("/console/backup")).toMatchObject({ problem: null });
}

/** One shard takes slots of the other. */
async function migrateSlots(site) {
  const shards = await shardsOf(site, site.ports[0]);
  const target = shards.find(({ slots }) => slots === "8192-16383");
  const [task] = await site.askAll(Number(target.leader.split(":")[1]), [
    ["CLUSTER", "MIGRATION", "IMPORT", "0", "999"],
  ]);
  expect(task).not.toStartWith("-");
  const hasArrived = async () =>
    (await shardsOf(site, site.ports[0])).some(({ slots }) => slots === "0-999,8192-16383");
  await until("the slots to arrive", hasArrived);
}

/** Hands the first shard to the last machine, and kills that machine. */
async function failOver(site) {
  const { machines, ports } = site;
  const leads = async () => {
    const [, info] = await site.askAll(ports[2], [
      ["CLUSTER", "FAILOVER"],
      ["INFO", "raft"],
    ]);
    return info.includes("raft_role:leader");
  };
  await until("the handover", leads);
  await machines[2].kill();
  const gets = keys.map((key) => ["GET", key]);
  await until("all keys", async () => (await site.askAll(ports[0], gets)).join() === keys.join());
  expect((await site.run("doctor", ports[0])).output).toContain(`:${ports[2]} does not answer`);
}

/** Founds a cluster with a subcommand, and starts it. */
async function founded(place, name, args) {
  const [port] = freePorts(1);
  await expectSuccess(
    runVlot(place, [...args, "--dir", name, "--port", String(port), "--bind", "127.0.0.1"]),
  );
  const node = new VlotProcess(place, { name, port });
  node.launch();
  return node;
}

async function backUpAndRestore(place, site, choice) {
  const missing = await site.run("backup", site.ports[1], "missing/b");
  expect(missing).toMatchObject({
    status: 1,
    errors: expect.stringMatching(/^vlot backup: the directory .* does not exist\n$/),
  });
  await expectSuccess(site.runByUrl("backup", site.ports[1], "backup"), "all data");
  const restored = await founded(place, "restored", ["restore", "backup"]);
  const login = choice.namedUser ? ["--user", "admin", "--password", "sécret wörd"] : [];
  await expectSuccess(runVlot(place, ["wait", restored.address, "--leader", ...login]));
  await expectSuccess(runVlot(place, ["backup", restored.address, "all.rdb", "--rdb", ...login]));
  const imported = await founded(place, "imported", ["import", "all.rdb"]);
  await until("the imported keys", async () => (await imported.ask("MGET", ...keys)).join() === keys.join());
}

async function repair(place, site) {
  const { directory } = site.machines[2];
  const first = site.shardCount === 2 ? join(directory, "shard-1") : directory;
  await until("a check", async () => (await runVlot(place, ["check", first])).status === 0);
  await expectSuccess(runVlot(place, ["recover", "--dir", first, "--force-new-cluster", "--yes"]));
}

for (const row of rows) {
  const choice = Object.fromEntries(siteOptions.map((name, at) => [name, row[at] === "1"]));
  const named = siteOptions.filter((name) => choice[name]).join(", ") || "one password";
  long(scenario)(`an operator runs a cluster with ${named}`, async (place) => {
    const site = await productionSite(place, choice);
    await start(site);
    await lookAt(site, choice);
    if (choice.shards) await migrateSlots(site);
    await failOver(site);
    await Promise.all([backUpAndRestore(place, site, choice), repair(place, site)]);
  });
}
