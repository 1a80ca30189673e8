// A gateway and a forwarding follower on real links that are slow or stay cut, with and without TLS and passwords.

import { expect } from "bun:test";
import { TestAuthority } from "../../support/certificates.ts";
import { Lan, lanScenario } from "../../support/lan.ts";
import { long, longest } from "../../support/long-tests.ts";
import { until } from "../../support/until.ts";

/** Three nodes on m1 to m3, and a gateway on m4, or with `hasWitness` on the follower's machine. */
async function startSite(place, { isSecured, hasWitness = false }) {
  const lan = await Lan.make(place, 4);
  const authority = new TestAuthority(place);
  const login = isSecured ? { password: "secret" } : {};
  const join = [
    "--join",
    lan.machines
      .slice(0, 3)
      .map(({ address }) => address)
      .join(),
  ];
  const security = ({ host, name }) =>
    isSecured
      ? [...authority.flags(name, { hosts: [host] }), "--tls-cluster", "yes"]
      : ["--protected-mode", "no"];
  const passwords = isSecured ? ["--requirepass", "secret", "--cluster-password", "of-nodes"] : [];
  const nodes = await Promise.all(
    lan.machines
      .slice(0, 3)
      .map((machine, at) =>
        machine.serve([
          ...["--dir", machine.name, "--bootstrap-expect", "3", "--follower-mode", "proxy", ...join],
          ...[...security(machine), ...passwords, ...(hasWitness && at === 2 ? ["--role", "witness"] : [])],
        ]),
      ),
  );
  const clients = await Promise.all(nodes.map((node) => node.connect(login)));
  const leader = await until("three voters with a leader", async () => {
    const infos = await Promise.all(clients.map((client) => client.ask("INFO", "raft")));
    const at = infos.findIndex((info) => info.includes("role:leader") && info.includes("is_witness:no"));
    return infos.every((info) => info.includes("num_voting_nodes:3")) && nodes[at];
  });
  const follower = nodes.find((node) => node !== leader);
  if (isSecured)
    await (await leader.connect(login)).ask("ACL", "SETUSER", "gw", "on", ">pw", "+raft.gateway");
  const machine = hasWitness ? follower.machine : lan.machines[3];
  const gateway = await machine.serve(
    [
      ...["--role", "gateway", "--bind", "127.0.0.1", "--proxy-response-timeout", "3000", ...join],
      ...[...security(machine), ...(isSecured ? ["--gateway-user", "gw", "--gateway-password", "pw"] : [])],
    ],
    { name: "gateway" },
  );
  await until("the gateway", async () => (await (await gateway.connect(login)).ask("PING")) === "PONG");
  return { lan, nodes, leader, follower, gateway, connect: (server) => server.connect(login) };
}

async function callsOf(client, command) {
  const info = await client.ask("INFO", "stats");
  return Number(new RegExp(`${command}:(\\d+)`).exec(info)[1]);
}

/** Increments a counter until `work` has ended, and returns how often. */
async function countDuring(client, work) {
  const state = { isOver: false };
  const ended = work.finally(() => (state.isOver = true));
  const first = await client.ask("INCR", "counter");
  let count = 0;
  while (!state.isOver) expect(await client.ask("INCR", "counter")).toBe(first + ++count);
  await ended;
  return count;
}

for (const isSecured of [false, true]) {
  const ofRun = isSecured ? long : longest;
  const define = (title, body) =>
    ofRun(lanScenario)(`${title}${isSecured ? ", with TLS and passwords" : ""}`, body);

  define("a reply of 300 MB arrives, and is read once", async (place) => {
    const { connect, gateway, leader } = await startSite(place, { isSecured });
    const [reader, other, direct] = await Promise.all([gateway, gateway, leader].map(connect));
    const value = "x".repeat(1024 * 1024);
    await reader.ask("SET", "large", value);
    const before = await callsOf(direct, "keyspace_hits");
    const reading = reader.ask("MGET", ...Array(300).fill("large"));
    expect(await countDuring(other, reading)).toBeGreaterThan(10);
    expect((await reading).filter((each) => each === value)).toHaveLength(300);
    expect((await callsOf(direct, "keyspace_hits")) - before).toBe(300);
  });

  define("small commands pass large ones on a line of 4 Mbit/s", async (place) => {
    const { connect, gateway, lan, leader } = await startSite(place, { isSecured });
    const [large, other, direct] = await Promise.all([gateway, gateway, leader].map(connect));
    const readers = await Promise.all(Array.from({ length: 20 }, () => connect(gateway)));
    const [value, page] = ["x".repeat(3_000_000), "y".repeat(200_000)];
    await direct.ask("MSET", "large", value, "page", page);
    lan.throttle(gateway.machine, 4);
    const before = await callsOf(direct, "keyspace_hits");
    for (const work of [
      async () => expect((await large.ask("GET", "large")) === value).toBeTrue(),
      async () => expect(await large.ask("SET", "copy", value)).toBe("OK"),
      () =>
        Promise.all(
          readers.map(async (reader) => expect((await reader.ask("GET", "page")) === page).toBeTrue()),
        ),
    ])
      expect(await countDuring(other, work())).toBeGreaterThan(10);
    expect((await callsOf(direct, "keyspace_hits")) - before).toBe(21);
  });

  define("commands at a leader that is cut off from the other nodes are answered", async (place) => {
    const { connect, gateway, lan, leader, nodes } = await startSite(place, { isSecured });
    const [worker, writer] = await Promise.all([gateway, gateway].map(connect));
    const popped = worker.ask("BLPOP", "queue", "0");
    await until("the pop to wait", async () =>
      (await writer.ask("INFO", "clients")).includes("blocked_clients:1"),
    );
    for (const node of nodes) if (node !== leader) lan.cut(leader.machine, node.machine);
    expect(await writer.ask("INCR", "counter")).toBe(1);
    expect(await writer.ask("RPUSH", "queue", "job")).toBe(1);
    expect(await popped).toEqual(["queue", "job"]);
  });

  define("a witness relays when the line between the data nodes fails", async (place) => {
    const { connect, follower, gateway, lan, leader } = await startSite(place, {
      isSecured,
      hasWitness: true,
    });
    const client = await connect(gateway);
    expect(await client.ask("INCR", "counter")).toBe(1);
    lan.cut(leader.machine, follower.machine);
    expect(await client.ask("INCR", "counter")).toBe(2);
    expect(await (await connect(gateway)).ask("GET", "counter")).toBe("2");
    expect(await client.ask("INFO", "gateway")).toContain("gateway_relayed_leaders:1");
    if (isSecured) return;
    await until("the doctor to name the line", async () => {
      const { output } = await follower.machine.vlot(["doctor", follower.machine.address]);
      return output.replaceAll(/\s+/g, " ").includes("both run, but have no link to each other");
    });
  });
}

longest(lanScenario)("every client gets its share of a line of 5 Mbit/s", async (place) => {
  const { connect, gateway, lan, leader } = await startSite(place, { isSecured: true });
  const keys = [...Array(40).fill("small"), "large"];
  const clients = await Promise.all(keys.map(() => connect(gateway)));
  await (await connect(leader)).ask("MSET", "small", "x".repeat(3000), "large", "y".repeat(10_000));
  lan.throttle(gateway.machine, 5);
  const counts = keys.map(() => 0);
  let total = 0;
  await Promise.all(
    clients.map(async (client, at) => {
      for (; total < 2000; total++, counts[at]++) expect(await client.ask("GET", keys[at])).toMatch(/^[xy]/);
    }),
  );
  expect(Math.min(...counts)).toBeGreaterThan(Math.max(...counts) / 5);
});
