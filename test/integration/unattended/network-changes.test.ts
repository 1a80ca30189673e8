// Networks that change under running machines: tunnels that drop large packets, and new addresses by DHCP. The links are encrypted by a token,
// as the guide sets them up, or plain. test/sim/cases/network-changes.test.ts has the other cases.

import { expect } from "bun:test";
import { Lan, lanScenario } from "../../support/lan.ts";
import { long, longest } from "../../support/long-tests.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";

const large = "x".repeat(5000);

/** Three nodes on m1 to m3, and a gateway on m4. */
async function startSite(place, hasToken) {
  const lan = await Lan.make(place, 4);
  const machines = lan.machines.slice(0, 3);
  const env = hasToken ? { VLOT_CLUSTER_TOKEN: newToken() } : {};
  const join = ["--join", machines.map(({ address }) => address).join()];
  const flags = [
    "--bind",
    "*",
    "--protected-mode",
    "no",
    "--bootstrap-expect",
    "3",
    "--standalone",
    "yes",
    ...join,
  ];
  const nodes = await Promise.all(
    machines.map((machine) => machine.serve(["--dir", machine.name, ...flags], { env })),
  );
  for (const node of nodes) node.client = await node.connect();
  const findLeader = async () => {
    const infos = await Promise.all(nodes.map(({ client }) => client.ask("INFO", "raft")));
    return (
      infos.every((info) => info.includes("num_voting_nodes:3")) &&
      nodes[infos.findIndex((info) => info.includes("role:leader"))]
    );
  };
  const leader = await until("three voters with a leader", findLeader);
  const vlot = async ({ machine }, ...args) =>
    (await machine.vlot([...args, machine.address], env)).output.trim();
  const login = hasToken ? ["--gateway-token", await vlot(leader, "token", "--gateway")] : [];
  const gateway = await lan.machines[3].serve([
    "--role",
    "gateway",
    "--bind",
    "127.0.0.1",
    ...login,
    ...join,
  ]);
  gateway.client = await gateway.connect();
  await until("the gateway", async () => (await gateway.client.ask("SET", "small", "0")) === "OK");
  const doctor = async (node) => (await vlot(node, "doctor")).replaceAll(/\s+/g, " ");
  const untilDoctorSays = (node, text) =>
    until(`doctor on ${node.machine.name} to say ${text}`, async () => {
      const said = await doctor(node);
      return said.includes(text) && said;
    });
  return {
    lan,
    nodes,
    leader,
    followers: nodes.filter((node) => node !== leader),
    gateway,
    findLeader,
    untilDoctorSays,
  };
}

const isLinked = (info, { machine }) => info.includes(`state=connected,voting=yes,addr=${machine.host},`);
const isRelayed = async ({ client }) =>
  (await client.ask("INFO", "gateway")).includes("gateway_relayed_leaders:1");

for (const hasToken of [true, false]) {
  const scenario = (title, body) =>
    (hasToken ? long : longest)(lanScenario)(`${title}, ${hasToken ? "with" : "without"} a token`, body);

  scenario("a leader whose large packets are dropped is replaced", async (place) => {
    const { lan, leader, followers, gateway, findLeader, untilDoctorSays } = await startSite(place, hasToken);
    const repairs = followers.map(({ machine }) => lan.dropLargePackets(leader.machine, machine));
    expect(await gateway.client.ask("INCR", "small")).toBe(1);
    expect(await gateway.client.ask("APPEND", "large", large)).toBe(large.length);
    expect(await gateway.client.ask("INCR", "small")).toBe(2);
    expect(followers).toContain(await until("a leader", findLeader));
    for (const node of [leader, ...followers])
      expect(await untilDoctorSays(node, "but large ones do not")).not.toMatch(/vlot remove|systemctl start/);
    for (const repair of repairs) repair();
    await until(
      "the path to pass its test",
      async () => !(await leader.client.ask("INFO", "raft")).includes("large_packets"),
    );
    expect(await leader.client.ask("GET", "large")).toBe(large);
  });

  scenario("a gateway whose large packets to the leader are dropped takes a relay", async (place) => {
    const { lan, leader, gateway, findLeader, untilDoctorSays } = await startSite(place, hasToken);
    const repair = lan.dropLargePackets(gateway.machine, leader.machine, { isOneWay: !hasToken });
    const other = await gateway.connect();
    const replies = [gateway.client.ask("APPEND", "large", large), other.ask("INCR", "small")];
    expect(await Promise.all(replies)).toEqual([large.length, 1]);
    expect(await other.ask("GET", "large")).toBe(large);
    await untilDoctorSays(leader, "no direct link to the leader");
    expect(await isRelayed(gateway)).toBe(true);
    repair();
    await until("the direct link", async () => !(await isRelayed(gateway)));
    expect(await other.ask("GET", "large")).toBe(large);
    expect(await findLeader()).toBe(leader);
  });

  scenario("two running machines get new addresses", async (place) => {
    const { lan, nodes, leader, followers, gateway, untilDoctorSays } = await startSite(place, hasToken);
    lan.renumber(leader.machine, "10.1.0.101");
    lan.renumber(followers[0].machine, "10.1.0.102");
    for (const { client } of [...nodes, gateway])
      await until("a write", async () => (await client.ask("SET", "k", "v")) === "OK");
    await until("all members at their new addresses", async () => {
      const infos = await Promise.all(nodes.map(({ client }) => client.ask("INFO", "raft")));
      return infos.every((info, at) => nodes.every((node) => node === nodes[at] || isLinked(info, node)));
    });
    for (const node of nodes) expect(node.child.exitCode).toBeNull();
    expect(await untilDoctorSays(leader, "")).not.toMatch(/does not answer|no link|where it is listed/);
  });
}
