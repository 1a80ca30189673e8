// The steps of docs/reference/witnesses.md and virtual-machines.md, on clusters that start with the commands of the guide. Only host names,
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

/** The commands for the machines `where`, from the guide's page on witnesses. */
function guideCommands(where, replacements) {
  const lines = blockOf("docs/guide/two-machines.md", `# ${where}`).filter((line) => line.startsWith("$ "));
  return commandsIn(
    lines.map((line) => line.slice(2)),
    replacements,
  );
}

async function startInstalled(place, name, port, { env, commands: [flags] }) {
  const configFile = join(place.folder, `${name}.conf`);
  writeFileSync(configFile, packagedOptions);
  const node = new VlotProcess(place, { name, port, configFile, flags, env, password: env.VLOT_REQUIREPASS });
  await node.start();
  return node;
}

/** Expects that `vlot status` lists exactly these nodes, and returns their roles. */
async function expectListed(place, nodes) {
  const [{ address: first }] = nodes;
  const env = { VLOT_CLUSTER_TOKEN: token };
  expect(await runVlot(place, ["wait", first, "--leader", "--timeout", "300"], env)).toMatchObject({
    status: 0,
  });
  await untilVoters(nodes);
  const result = await runVlot(place, ["status", first], env);
  expect(result).toMatchObject({ status: 0 });
  const rows = [...result.output.matchAll(/(127\.0\.0\.1:\d+) +(leader|follower|witness|spare|learner)/g)];
  expect(rows.map(([, address]) => address).sort()).toEqual(nodes.map(({ address }) => address).sort());
  return rows.map((row) => row[2]).sort();
}

async function twoMachines(place) {
  const ports = Object.fromEntries(["m1", "m2", "m3", "w1"].map((name) => [name, freePorts(1)[0]]));
  const hosts = Object.fromEntries(Object.entries(ports).map(([name, port]) => [name, `127.0.0.1:${port}`]));
  const start = (name, commands) => startInstalled(place, name, ports[name], commands);
  const nodes = await Promise.all([
    start("m1", guideCommands("on m1 and m2", hosts)),
    start("m2", guideCommands("on m1 and m2", hosts)),
    start("w1", guideCommands("on w1", hosts)),
  ]);
  const third = blockOf("docs/reference/witnesses.md", "# On your own machines: on m3").slice(1);
  return { nodes, startThird: () => start("m3", commandsIn(third, hosts)) };
}

long(scenario)("the witness is replaced by a data node as its page says", async (place) => {
  const { nodes, startThird } = await twoMachines(place);
  const [m1, m2, witness] = nodes;
  expect(await expectListed(place, nodes)).toEqual(["follower", "leader", "witness"]);
  expect(await m1.ask("SET", "key", "value")).toBe("OK");
  expect(await m2.ask("GET", "key")).toBe("value");
  expect(await witness.ask("GET", "key")).toStartWith("-ERR this node is a witness and has no data");
  const m3 = await startThird();
  const leader = await untilVoters([...nodes, m3]);
  expect(await leader.ask("RAFT.NODE", "REMOVE", await witness.field("node_id"))).toBe("OK");
  expect(await witness.exited).toBe(0);
  expect(await expectListed(place, [m1, m2, m3])).toEqual(["follower", "follower", "leader"]);
  expect(await m3.ask("GET", "key")).toBe("value");
});

function identicalMachines(place) {
  const page = "docs/guide/three-machines.md";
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
  return { balancer, start };
}

long(scenario)("a machine from the cloud-init file is replaced as its page says", async (place) => {
  const { balancer, start } = identicalMachines(place);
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
  expect(await expectListed(place, remaining)).toEqual(["follower", "follower", "leader"]);
  expect(await spare.ask("GET", "key")).toBe("value");
  old.launch();
  await until("the replaced node to exit", () => !old.isRunning);
  expect(old.ending).toBe(0);

  expect(await spare.ask("CONFIG", "SET", "dead-member-timeout", "0")).toBe("OK");
  expect(await spare.ask("CONFIG", "SET", "voter-count", "0")).toBe("OK");
  await untilVoters([...remaining, await start("e")]);
});
