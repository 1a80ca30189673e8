// A command that takes longer than every timeout runs once, and other commands wait for it, although the links are encrypted. The heartbeat
// thread then speaks on busy links. test/sim/cases/long-commands.test.ts has the other cases.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { startGateway } from "../../support/gateway-process.ts";
import { Lan, lanScenario } from "../../support/lan.ts";
import { long, longest } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { gatewayFlags, newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";

const token = newToken();
const withToken = { VLOT_CLUSTER_TOKEN: token };
const timeouts = ["--proxy-response-timeout", "500", "--leader-wait-timeout", "500"];
/** An encrypted link is dropped after a second of silence. */
const flags = [
  ...["--cluster-token", token, "--script-max-steps", "1000000000000", ...timeouts],
  ...["--request-timeout", "50", "--response-timeout", "100"],
];
const script = "for i = 1, ARGV[1] do for j = 1, 1e6 do end end return redis.call('GET', KEYS[1])";

/** The command for a script that takes about `durationMs` on that node. */
async function longScript(node, key, durationMs) {
  const startMs = performance.now();
  await node.ask("EVAL_RO", script, "1", key, "5");
  return ["EVAL_RO", script, "1", key, String(Math.ceil((5 * durationMs) / (performance.now() - startMs)))];
}

async function hitsOf(node) {
  return Number(/keyspace_hits:(\d+)/.exec(await node.ask("INFO", "stats"))[1]);
}

async function expectOneRun({ leader, connect, key = "key", durationMs = 2500 }) {
  const [caller, writer] = await Promise.all([connect(), connect()]);
  await writer.ask("SET", key, "value");
  const command = await longScript(leader, key, durationMs);
  const hits = await hitsOf(leader);
  const reply = caller.ask(...command);
  const state = { isOver: false };
  void reply.finally(() => (state.isOver = true));
  while (!state.isOver) expect(await writer.ask("SET", key, "value")).toBe("OK");
  expect(await reply).toBe("value");
  expect(await hitsOf(leader)).toBe(hits + 1);
}

async function gatewayOf(place, nodes, leader) {
  return startGateway(place, nodes, [...(await gatewayFlags(place, leader, token)), ...timeouts]);
}

long(scenario)("a long script runs once through a gateway, which gives up a frozen node", async (place) => {
  const { nodes } = await Cluster.form(place, 1, { flags });
  const [leader] = nodes;
  const gateway = await gatewayOf(place, nodes, leader);
  await expectOneRun({ leader, connect: gateway.connect });
  const client = await gateway.connect();
  process.kill(leader.pid, "SIGSTOP");
  expect(await client.ask("GET", "key")).toStartWith("-LOADING");
});

longest(scenario)("a busy link is replaced before its TLS record is full", async (place) => {
  const { nodes } = await Cluster.form(place, 1, { flags: [...flags, "--request-timeout", "1"] });
  const { connect } = await gatewayOf(place, nodes, nodes[0]);
  for (let count = 0; count < 8; count++) await expectOneRun({ leader: nodes[0], connect, durationMs: 5000 });
});

longest(scenario)("a long script runs once for a node of another shard", async (place) => {
  const shards = await StandaloneShards.form(place, [1, 1], { flags });
  const [leader, other] = shards.nodes;
  await expectOneRun({ leader, connect: () => place.connect(other.port), key: shards.keyOn(0, "key") });
});

longest(lanScenario)("a long script runs once through a node that relays", async (place) => {
  const lan = await Lan.make(place, 4);
  const machines = lan.machines.slice(0, 3);
  const join = ["--join", machines.map(({ address }) => address).join()];
  const nodes = await Promise.all(
    machines.map((machine) =>
      machine.serve(["--dir", machine.name, "--bootstrap-expect", "3", ...join, ...flags]),
    ),
  );
  const clients = await Promise.all(nodes.map((node) => node.connect()));
  const at = await until("three voters with a leader", async () => {
    const infos = await Promise.all(clients.map((client) => client.ask("INFO", "raft")));
    const found = infos.findIndex((info) => info.includes("role:leader"));
    return found >= 0 && infos.every((info) => info.includes("num_voting_nodes:3")) && [found];
  }).then(([found]) => found);
  const { output } = await machines[at].vlot(["token", "--gateway", machines[at].address], withToken);
  lan.cut(machines[at], lan.machines[3]);
  const role = ["--role", "gateway", "--bind", "127.0.0.1", "--gateway-token", output.trim()];
  const gateway = await lan.machines[3].serve([...role, ...join, ...timeouts]);
  await until("the relayed link", async () => (await (await gateway.connect()).ask("GET", "key")) === null);
  await expectOneRun({ leader: clients[at], connect: gateway.connect });
});

longest(scenario)("doctor on a follower names the script that the leader is busy with", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags });
  const leader = await cluster.leader();
  const [follower] = cluster.others(leader);
  (await place.connect(leader.port)).ask("EVAL_RO", script, "1", "key", "100000").catch(() => undefined);
  await until("the leader to be busy", () => follower.field("leader_busy"));
  const { output } = await runVlot(place, ["doctor", follower.address], withToken);
  expect(output).toStartWith("2 of 3 nodes answer, the leader is busy.");
  expect(output.replaceAll(/\s+/g, " ")).toContain(
    `${leader.address} is busy with EVAL_RO of user default, since`,
  );
});
