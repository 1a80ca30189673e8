// `vlot restart` on the built executable. The nodes run through a symbolic link, which the tests point to other programs.

import { expect } from "bun:test";
import { readFileSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { featureLevel } from "../../../src/base/version.ts";
import { Cluster } from "../../support/cluster.ts";
import { ExactCounters } from "../../support/exact-counters.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { freePortRow, freePorts } from "../../support/free-ports.ts";
import { startGateway } from "../../support/gateway-process.ts";
import { long, longest } from "../../support/long-tests.ts";
import { NotifySocket } from "../../support/notify-socket.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";
import { untilRisen } from "../../support/upgrade-steps.ts";
import { VlotProcess } from "../../support/vlot-process.ts";
import { WitnessSite } from "../../support/witness-site.ts";

const standalone = ["--standalone", "yes"];
/** The watchdog limits the wait, by the time that the test has had on a busy machine. */
const patient = ["--timeout", "1h"];

/** Points the link `vlot` to `target`, and gives the link's path. */
function install(place, target = vlotExecutable()) {
  const path = join(place.folder, "vlot");
  symlinkSync(target, `${path}.new`);
  renameSync(`${path}.new`, path);
  return path;
}

function installScript(place, text) {
  const path = join(place.folder, "script");
  writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  install(place, path);
}

function writeOptions(place, text) {
  const path = join(place.folder, "vlot.conf");
  writeFileSync(path, `${text}\n`);
  return path;
}

/** A field of INFO from each node. */
function fieldOf(nodes, name) {
  const pattern = new RegExp(`^${name}:(\\w+)`, "m");
  return Promise.all(nodes.map(async (node) => pattern.exec(await node.ask("INFO", "server", "raft"))[1]));
}

/** Gives the output. */
async function restart(place, node, ...flags) {
  const { status, output, errors } = await runVlot(place, ["restart", node.address, ...patient, ...flags]);
  expect([status, errors]).toEqual([0, ""]);
  return output;
}

/** Sends SIGHUP from the node's exec on, until `work` is done. The pauses double, because each signal costs the node a reload. */
function underHangUps(node, work) {
  let ticks = 0;
  const timer = setInterval(() => {
    if (ticks === 0 && !node.log.includes("Restarting with")) return;
    if (Number.isInteger(Math.log2(++ticks)) && node.isRunning) process.kill(node.pid, "SIGHUP");
  }, 10);
  const death = node.exited.then(() => `the node has ended with ${node.ending}`);
  return Promise.race([work, death]).finally(() => clearInterval(timer));
}

scenario("a node keeps running unless the user, the executable and the options are right", async (place) => {
  const [port, busyPort] = freePorts(2);
  const busy = Bun.listen({ hostname: "127.0.0.1", port: busyPort, socket: { data() {} } });
  place.atEnd(() => busy.stop(true));
  const notified = new NotifySocket(place, `@${place.folder}`);
  const [token, password] = [newToken(), "secret"];
  const node = new VlotProcess(place, {
    ...{ name: "n1", port, password, executable: install(place), configFile: writeOptions(place, "") },
    flags: ["--init", "--cluster-token", token, "--requirepass", password, "--supervised", "systemd"],
    env: { NOTIFY_SOCKET: `@${place.folder}` },
  });
  await node.start();
  await until("a leader", async () => (await node.ask("SET", "key", "value")) === "OK");
  expect(await node.ask("ACL", "SETUSER", "app", "on", ">app", "+@all", "-@admin")).toBe("OK");
  const runId = await fieldOf([node], "run_id");
  const forced = ["--token", token, "--force"];
  const expectRefusal = async (reason, flags = forced) => {
    const { status, errors } = await runVlot(place, ["restart", node.address, ...patient, ...flags]);
    expect([status, errors]).toEqual([1, expect.stringMatching(reason)]);
    expect(errors).toEndWith("No node was restarted.\n");
  };

  await expectRefusal(/NOPERM[^]*administrator/, ["--user", "app", "--password", "app", "--force"]);
  await expectRefusal(/the majority needs/, ["--token", token]);
  for (const [script, reason] of [
    ["kill -KILL $$", /does not run: it was killed/],
    ["echo 1.5.0", /is not a complete vlot executable/],
    ["echo 'vlot 0.17.0 (8bfe94b879f8)'", /started by hand/],
    ["[ $1 = --version ] && echo 'vlot 0.18.0 (unknown)' || echo 17", /supports feature level 17, but/],
  ]) {
    installScript(place, script);
    await expectRefusal(reason);
  }
  install(place);
  for (const [text, reason] of [
    ["maxclient 77", /line 1: unknown option 'maxclient'/],
    ["role gateway", /refuses the configuration/],
    [`metrics-port ${busyPort}`, /EADDRINUSE/],
    [`http-port ${port}`, /different values/],
    [`unixsocket ${place.folder}`, /Unix listening socket/],
  ]) {
    writeOptions(place, text);
    await expectRefusal(reason);
  }
  writeOptions(place, "maxclients 77\nlogfile /dev/stdout");
  expect(await node.ask("RAFT.RESTART", "BEGIN", "unchecked")).toContain("another vlot restart");
  expect(await fieldOf([node], "run_id")).toEqual(runId);

  expect(await underHangUps(node, restart(place, node, ...forced))).toContain("Restarted 1 node");
  const asked = await runVlot(place, ["cli", node.address, "--token", token, "CONFIG", "GET", "maxclients"]);
  expect([asked.output, await node.ask("GET", "key")]).toEqual(["maxclients\n77\n", "value"]);
  expect([node.isRunning, notified.has("STOPPING=1")]).toEqual([true, false]);
  expect(await node.stop()).toBe(0);
});

long(scenario)(
  "three nodes serve through a run that SIGINT ends, and through the next one",
  async (place) => {
    const cluster = await Cluster.form(place, 3, { flags: standalone });
    const { nodes } = cluster;
    const counters = new ExactCounters(place, await startGateway(place, nodes));
    await counters.more();
    const first = await fieldOf(nodes, "run_id");

    const command = [vlotExecutable(), "restart", nodes[0].address, ...patient];
    const interrupted = place.adopt(Bun.spawn(command, { stdout: "pipe" }));
    await until(
      "the second restart",
      () => nodes.filter(({ log }) => log.includes("Restarting with")).length === 2,
    );
    interrupted.kill("SIGINT");
    await interrupted.exited;
    expect([interrupted.signalCode, await interrupted.stdout.text()]).toEqual([
      "SIGINT",
      expect.not.stringContaining("[3/3]"),
    ]);

    // The second node may still be starting.
    const output = await restart(place, nodes[0]);
    expect(output).toMatch(/\[3\/3\] Restarting \S+ \(leader\)[^]*Restarted 3 nodes/);
    const last = await fieldOf(nodes, "run_id");
    expect(last.filter((id) => first.includes(id))).toEqual([]);
    expect(nodes.map(({ log }) => log.match(/Restarting with/g).length).toSorted()).toEqual([1, 2, 2]);
    await counters.verify();
  },
);

longest(scenario)(
  "two nodes and a witness serve through a repeated run, and hold the level",
  async (place) => {
    // The state in which a build of the previous level leaves a node that it has restarted.
    const state = JSON.stringify({ run: "earlier", heldLevel: featureLevel - 1, isInBackground: false });
    const configFile = writeOptions(place, "");
    const site = await WitnessSite.form(place, {
      flags: standalone,
      configFile,
      env: { _VLOT_RESTART: state },
    });
    const { follower } = await site.whole();
    const counters = new ExactCounters(place, await startGateway(place, site.dataNodes));
    const ids = await fieldOf(site.nodes, "raft_node_id");

    // What a run leaves behind that is interrupted during its first restart.
    await follower.ask("RAFT.RESTART", "CHECK", "interrupted");
    expect(await follower.ask("RAFT.RESTART", "BEGIN", "interrupted")).toBe("OK");
    await until(
      "the restart",
      async () => (await follower.ask("RAFT.RESTART", "STATE")).at(7) === "interrupted",
    );
    await site.whole();
    expect(await fieldOf([follower], "raft_feature_level_held")).toEqual(["yes"]);
    expect(await fieldOf(site.nodes, "raft_cluster_feature_level")).toEqual(
      ids.map(() => String(featureLevel - 1)),
    );
    expect(await follower.ask("CONFIG", "REWRITE")).toBe("OK");
    expect(readFileSync(configFile, "utf8")).not.toContain("max-feature-level");
    writeOptions(place, "");

    const before = await fieldOf(site.nodes, "run_id");
    expect(await restart(place, site.witness)).toContain("Restarted 3 nodes");
    const after = await fieldOf(site.nodes, "run_id");
    expect(after.filter((id) => before.includes(id))).toEqual([]);
    expect(await fieldOf(site.nodes, "raft_node_id")).toEqual(ids);
    await untilRisen(site.nodes);
    await counters.verify();

    await follower.kill();
    const { status, errors } = await runVlot(place, ["restart", site.witness.address, "--timeout", "1"]);
    expect([status, errors]).toEqual([1, expect.stringContaining("No node was restarted")]);
  },
);

longest(scenario)(
  "the shards of three machines serve through a restart, machine by machine",
  async (place) => {
    const first = freePortRow(6);
    const ports = [first, first + 2, first + 4];
    const configFile = writeOptions(place, "processes 2");
    const peers = ports.map((port) => `127.0.0.1:${port}`).join();
    const flags = [...standalone, "--bootstrap-expect", "3", "--join", peers];
    const hosts = ports.map(
      (port, at) => new VlotProcess(place, { name: `m${at}`, port, configFile, flags }),
    );
    await Promise.all(hosts.map((host) => host.start()));
    expect((await runVlot(place, ["wait", hosts[0].address, "--slots", ...patient])).status).toBe(0);
    const counters = new ExactCounters(place, await startGateway(place, hosts));
    await counters.more();
    writeOptions(place, "processes 2\nmaxclients 77");
    const output = await underHangUps(hosts[0], restart(place, hosts[0]));
    expect(output.match(/^\[\d\/6\]/gm)).toEqual(["[2/6]", "[4/6]", "[6/6]"]);
    await counters.verify();
    for (let port = first; port < first + 6; port++)
      expect(await (await place.connect(port)).ask("CONFIG", "GET", "maxclients")).toEqual([
        "maxclients",
        "77",
      ]);
    expect(await Promise.all(hosts.map((host) => host.stop()))).toEqual([0, 0, 0]);
  },
);
