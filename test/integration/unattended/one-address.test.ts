// Identical machines whose `join` is one load balancer: they bootstrap one cluster, and replace each other without a membership command.

import { expect } from "bun:test";
import { ExactCounters } from "../../support/exact-counters.ts";
import { freePorts } from "../../support/free-ports.ts";
import { startGateway } from "../../support/gateway-process.ts";
import { LoadBalancer } from "../../support/load-balancer.ts";
import { long, longest } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";
import { asWitness, untilField, untilServes, untilVoters } from "../../support/witness-site.ts";

/** A spare that starts on a busy machine must answer within this time, or it is removed. */
const replacing = { deadTimeoutMs: 5000 };

class Group {
  #place;
  #count = 0;
  #deadTimeoutMs;

  constructor(place, { deadTimeoutMs = 0 } = {}) {
    this.#deadTimeoutMs = deadTimeoutMs;
    this.#place = place;
    this.balancer = new LoadBalancer(place);
  }

  /** A new machine at a new address, which the balancer knows before it listens. */
  async start(ownFlags = []) {
    const flags = [
      ...["--join", this.balancer.address, "--bootstrap-expect", "3", "--voter-count", "3"],
      ...[
        "--dead-member-timeout",
        String(this.#deadTimeoutMs),
        "--election-timeout",
        "500",
        "--standalone",
        "yes",
      ],
      ...ownFlags,
    ];
    const node = new VlotProcess(this.#place, { name: `m${++this.#count}`, port: freePorts(1)[0], flags });
    this.balancer.targetPorts.add(node.port);
    await node.start();
    return node;
  }

  startMany(count) {
    return Promise.all(Array.from({ length: count }, () => this.start()));
  }

  /** A machine that was replaced runs again, behind the balancer, until it learns of its removal. */
  async bringBack(node) {
    this.balancer.targetPorts.add(node.port);
    node.launch();
    await until(`${node.name} to exit`, () => !node.isRunning);
    expect(node.ending).toBe(0);
    this.balancer.targetPorts.delete(node.port);
  }
}

const fieldOfAll = (nodes, name) => Promise.all(nodes.map((node) => node.field(name)));

/** Waits until the nodes are one cluster with three voters, and spares; gives the voters. */
async function untilOneCluster(nodes) {
  for (const node of nodes) await untilField(node, "num_nodes", String(nodes.length));
  expect(new Set(await fieldOfAll(nodes, "dbid")).size).toBe(1);
  const voters = await until("three voters", async () => {
    const spares = await fieldOfAll(nodes, "is_spare");
    const others = nodes.filter((_, at) => spares[at] !== "yes");
    return others.length === 3 && others;
  });
  await untilVoters(voters);
  expect(nodes.filter(({ log }) => log.includes("Bootstrapped cluster"))).toHaveLength(1);
  return voters;
}

longest(scenario)("all machines are replaced twice, and a gateway's clients get no error", async (place) => {
  const group = new Group(place, replacing);
  const voters = await group.startMany(3);
  await untilVoters(voters);
  const counters = new ExactCounters(place, await startGateway(place, [group.balancer]));
  const replaced = [];
  for (let turn = 0; turn < 6; turn++) {
    await counters.more();
    const old = voters.shift();
    // First as after a failure, then as in a planned replacement.
    if (turn < 3) await old.kill();
    voters.push(await group.start());
    if (turn >= 3) {
      await untilField(voters.at(-1), "is_spare", "yes");
      await (turn === 4 ? old.stop() : old.kill());
    }
    await untilField(await untilVoters(voters), "num_nodes", "3");
    group.balancer.targetPorts.delete(old.port);
    replaced.push(old);
  }
  const ids = await fieldOfAll(voters, "node_id");
  // The last one knows members that still run. The first one knows none.
  for (const old of [replaced.at(-1), replaced[0]]) {
    await group.bringBack(old);
    await counters.more();
    await untilField(await untilVoters(voters), "num_nodes", "3");
  }
  expect(await fieldOfAll(voters, "node_id")).toEqual(ids);
  await counters.verify();
});

longest(scenario)(
  "a dead witness is replaced by a witness, and a dead data node by a data node",
  async (place) => {
    const group = new Group(place, replacing);
    const [a, b, witness] = await Promise.all([group.start(), group.start(), group.start(asWitness)]);
    await untilVoters([a, b, witness]);
    const counters = new ExactCounters(place, await startGateway(place, [group.balancer]));
    const dataSpare = await group.start();
    await untilField(dataSpare, "is_spare", "yes");
    await witness.kill();
    // The leader removes a dead spare after the same timeout. By then it has found the witness dead too.
    const marker = await group.start();
    await untilField(marker, "is_spare", "yes");
    await untilField(a, "num_nodes", "5");
    await marker.kill();
    await untilField(a, "num_nodes", "4");
    expect(await a.field("num_witnesses")).toBe("1");
    expect(await dataSpare.field("is_spare")).toBe("yes");

    const successor = await group.start(asWitness);
    await untilVoters([a, b, successor]);
    expect(await dataSpare.field("is_spare")).toBe("yes");
    await group.bringBack(witness);

    const witnessSpare = await group.start(asWitness);
    await untilField(witnessSpare, "is_spare", "yes");
    await a.kill();
    await untilVoters([b, successor, dataSpare]);
    expect(await witnessSpare.field("is_spare")).toBe("yes");
    await counters.verify();
  },
);

long(scenario)("six empty nodes with bootstrap-expect 3 form one cluster", async (place) => {
  await untilOneCluster(await new Group(place).startMany(6));
});

long(scenario)("three empty nodes beside a running cluster join it", async (place) => {
  const group = new Group(place);
  const first = await group.startMany(3);
  const leader = await untilVoters(first);
  await untilServes(leader);
  expect(await leader.ask("SET", "key", "value")).toBe("OK");
  const later = await group.startMany(3);
  await untilOneCluster([...first, ...later]);
  for (const node of later) await until("the key", async () => (await node.ask("GET", "key")) === "value");
});

for (const leaves of ["yes", "no"])
  long(scenario)(`two voters get SIGTERM together, with leave-on-shutdown ${leaves}`, async (place) => {
    const group = new Group(place);
    const nodes = await Promise.all([1, 2, 3, 4, 5].map(() => group.start(["--leave-on-shutdown", leaves])));
    const voters = await untilOneCluster(nodes);
    const leader = await untilVoters(voters);
    const leaving = [leader, voters.find((node) => node !== leader)];
    const staying = nodes.filter((node) => !leaving.includes(node));
    expect(await leader.ask("INCR", "key")).toBe(1);
    for (const node of staying) await until("the key", async () => (await node.ask("GET", "key")) === "1");
    await Promise.all(leaving.map((node) => node.stop()));
    expect(await Promise.all(staying.map((node) => node.ask("INCR", "key")))).toContain(4);
    expect(await fieldOfAll(staying, "is_voting")).toEqual(["yes", "yes", "yes"]);
    expect(await staying[0].field("num_nodes")).toBe(leaves === "yes" ? "3" : "5");
  });
