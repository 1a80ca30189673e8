// The commands of docs/reference/witnesses.md and the cloud-init file of docs/reference/virtual-machines.md, as they stand on those pages. Only host names,
// ports, directories and timeouts differ. The nodes are started with the options that install.sh would write; ../cluster/release.test.ts runs it.

import { expect } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readPages, root } from "../../docs/pages.ts";
import { freePorts } from "../../support/free-ports.ts";
import { LoadBalancer } from "../../support/load-balancer.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";
import { untilField, untilServes, untilVoters } from "../../support/witness-site.ts";

const pages = readPages();
const token = newToken();
const packagedOptions = readFileSync(join(root, "docs/deploy/vlot.conf"), "utf8").replace(/^logfile .*/m, "");

function blockOf(page, firstLine) {
  return pages.find(({ path }) => path === page).blocks.find(({ lines }) => lines[0] === firstLine).lines;
}

/** The variables of the first line, and the arguments that each further line gives to vlot, with the `replacements` of some words. */
function commandsIn([exports, ...commands], replacements) {
  const [keyword, ...variables] = exports.replace("vlot_cluster_...", token).split(" ");
  const start = /^(vlot|curl -fsSL \$RELEASE\/install.sh \| sh -s -- --from \$RELEASE) /;
  expect([keyword, commands.filter((line) => !start.test(line))]).toEqual(["export", []]);
  const replaced = (line) => line.replace(/[^ ,]+/g, (word) => replacements[word] ?? word);
  return {
    env: Object.fromEntries(variables.map((variable) => variable.split("="))),
    commands: commands.map((line) => replaced(line.replace(start, "")).split(" ")),
  };
}

function commandsOf(page, where, replacements) {
  return commandsIn(blockOf(page, `# On your own machines: ${where}`).slice(1), replacements);
}

async function startInstalled(place, name, port, { env, commands: [flags] }) {
  const configFile = join(place.folder, `${name}.conf`);
  writeFileSync(configFile, packagedOptions);
  const node = new VlotProcess(place, { name, port, configFile, flags, env, password: env.VLOT_REQUIREPASS });
  await node.start();
  return node;
}

/** Runs the commands that check the cluster. The last one lists exactly these nodes. */
async function expectListed(place, { env, commands }, nodes) {
  const [wait, status] = commands;
  expect(await runVlot(place, wait, env)).toMatchObject({ status: 0 });
  await untilVoters(nodes);
  const result = await runVlot(place, status, env);
  expect(result).toMatchObject({ status: 0 });
  const rows = [...result.output.matchAll(/(127\.0\.0\.1:\d+) +(leader|follower|witness|spare|learner)/g)];
  expect(rows.map(([, address]) => address).sort()).toEqual(nodes.map(({ address }) => address).sort());
  return rows.map((row) => row[2]).sort();
}

async function twoMachines(place) {
  const page = "docs/reference/witnesses.md";
  const ports = Object.fromEntries(["m1", "m2", "m3", "w1"].map((name) => [name, freePorts(1)[0]]));
  const hosts = Object.fromEntries(Object.entries(ports).map(([name, port]) => [name, `127.0.0.1:${port}`]));
  const start = (name, where) => startInstalled(place, name, ports[name], commandsOf(page, where, hosts));
  const nodes = await Promise.all([
    start("m1", "on m1 and m2"),
    start("m2", "on m1 and m2"),
    start("w1", "on w1"),
  ]);
  return { nodes, start, check: commandsOf(page, "anywhere", hosts) };
}

long(scenario)("the witness is replaced by a data node as its page says", async (place) => {
  const { nodes, start, check } = await twoMachines(place);
  const [m1, m2, witness] = nodes;
  expect(await expectListed(place, check, nodes)).toEqual(["follower", "leader", "witness"]);
  expect(await m1.ask("SET", "key", "value")).toBe("OK");
  expect(await m2.ask("GET", "key")).toBe("value");
  expect(await witness.ask("GET", "key")).toStartWith("-ERR this node is a witness and has no data");
  const m3 = await start("m3", "on m3");
  const leader = await untilVoters([...nodes, m3]);
  expect(await leader.ask("RAFT.NODE", "REMOVE", await witness.field("node_id"))).toBe("OK");
  expect(await witness.exited).toBe(0);
  expect(await expectListed(place, check, [m1, m2, m3])).toEqual(["follower", "follower", "leader"]);
  expect(await m3.ask("GET", "key")).toBe("value");
});

function identicalMachines(place) {
  const page = "docs/reference/virtual-machines.md";
  const userData = Bun.YAML.parse(blockOf(page, "#cloud-config").join("\n"));
  const balancer = new LoadBalancer(place);
  async function start(name) {
    const [port, metricsPort] = freePorts(2);
    const replacements = { "vlot.internal:6379": balancer.address, 9121: metricsPort };
    const node = await startInstalled(place, name, port, commandsIn(userData.runcmd, replacements));
    const statusOf = async (probe) => (await fetch(`http://127.0.0.1:${metricsPort}/${probe}`)).status;
    await until("the health check", async () => (await statusOf("livez")) === 200);
    balancer.targetPorts.add(port);
    return Object.assign(node, { statusOf });
  }
  return { balancer, start, checkAt: ({ address }) => commandsOf(page, "anywhere", { "10.0.0.1": address }) };
}

long(scenario)("a machine from the cloud-init file is replaced as its page says", async (place) => {
  const { balancer, start, checkAt } = identicalMachines(place);
  const nodes = await Promise.all(["a", "b"].map(start));
  expect(await nodes[0].statusOf("readyz")).toBe(503);
  nodes.push(await start("c"));
  const old = await untilVoters(nodes);
  await untilServes(old);
  expect(await old.ask("SET", "key", "value")).toBe("OK");
  const spare = await start("d");
  await untilField(spare, "is_spare", "yes");
  expect(await old.ask("CONFIG", "SET", "dead-member-timeout", "5000")).toBe("OK");
  await old.kill();
  balancer.targetPorts.delete(old.port);
  const remaining = [...nodes.filter((node) => node !== old), spare];
  await untilVoters(remaining);
  expect(await expectListed(place, checkAt(spare), remaining)).toEqual(["follower", "follower", "leader"]);
  expect(await spare.ask("GET", "key")).toBe("value");
  old.launch();
  await until("the replaced node to exit", () => !old.isRunning);
  expect(old.ending).toBe(0);

  expect(await spare.ask("CONFIG", "SET", "dead-member-timeout", "0")).toBe("OK");
  expect(await spare.ask("CONFIG", "SET", "voter-count", "0")).toBe("OK");
  await untilVoters([...remaining, await start("e")]);
});
