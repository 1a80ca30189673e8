// Nodes announce the address that leads to their peers, join only once they are reached there, and serve only with a majority of
// `bootstrap-expect`. Machine nN has 10.1.0.N on its first card, and 10.2.0.N on its second.

import { describe, expect, test } from "bun:test";
import { long, sized } from "../../support/long-tests.ts";
import { ChosenFaults } from "../faults/chosen-faults.ts";
import { testHistories } from "../histories.ts";
import { doctor, isReady, isStatusHealthy, waitProblem } from "../machines/operator-view.ts";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

const open = { "protected-mode": "no" };
const listed = { "bootstrap-expect": "3", join: "10.2.0.1,10.2.0.2,10.2.0.3" };
const second = ["10.2.0.1", "10.2.0.2", "10.2.0.3"];
const first = ["10.1.0.1", "10.1.0.2", "10.1.0.3"];

/** `firstCards` are `connected`, `isolated`, or isolated and `alike`. */
function worldOf(firstCards, settings = {}, { machines = 3, seed = 1 } = {}) {
  const world = new VirtualWorld({ seed, machines, settings: { ...open, ...settings } });
  const { cards } = world.network;
  for (const [at, { name }] of world.machines.entries())
    cards.addresses.set(name, [`10.1.0.${firstCards === "alike" ? 15 : at + 1}`, `10.2.0.${at + 1}`]);
  if (firstCards !== "connected") cards.isolated.add("10.1.0");
  return world;
}

function start(machine, settings = {}) {
  if (machine.isRunning) machine.kill();
  machine.reconfigure(settings);
  machine.start();
}

const membersOf = (machine) => machine?.process.node.member?.members ?? [];
const voterHosts = (world) => membersOf(world.leader).flatMap(({ host, voting }) => (voting ? host : []));
const write = (world, { name }) => textOf(world.call(name, ["SET", "k", name]));
const diagnosis = async (world, machine) => (await doctor(world, machine)).map(({ text }) => text).join("\n");

async function expectHealthy(world, hosts) {
  const isDone = () => voterHosts(world).toSorted().join() === hosts.join();
  world.runUntil(`voters at ${hosts}`, isDone, 60_000);
  world.settle();
  world.run(3000);
  expect(voterHosts(world).toSorted()).toEqual(hosts);
  expect(membersOf(world.leader)).toHaveLength(hosts.length);
  expect(world.invariants.clusterIds).toHaveLength(1);
  expect(write(world, world.leader)).toBe("OK");
  for (const machine of world.machines) {
    expect(await diagnosis(world, machine)).toBe("");
    expect(isStatusHealthy(world, machine)).toBe(true);
    expect(await waitProblem(world, machine)).toBeNull();
  }
}

function worldWithFirstNode(settings) {
  const world = worldOf("connected");
  const [one, ...others] = world.machines;
  start(one, { init: "yes", "protected-mode": "yes" });
  world.runUntil("a cluster", () => voterHosts(world).join() === "127.0.0.1");
  start(one, { ...open, ...settings });
  for (const machine of others) start(machine, { join: "10.1.0.1" });
  return world;
}

describe("a first node that was started in protected mode", () => {
  test("leaves its loopback address before another machine joins", async () => {
    const world = worldWithFirstNode({});
    world.runUntil("a second member", () => membersOf(world.leader).length > 1);
    expect(membersOf(world.leader)[0].host).toBe("10.1.0.1");
    await expectHealthy(world, first);
    start(world.machines[0]);
    await expectHealthy(world, first);
  });

  test("lets no other machine join while addr keeps it there, and both sides say why", async () => {
    const world = worldWithFirstNode({ addr: "127.0.0.1:6379" });
    world.run(5000);
    expect(membersOf(world.leader)).toHaveLength(1);
    for (const machine of world.machines)
      expect(await diagnosis(world, machine)).toMatch(
        /does not reach node \d+ at 127.0.0.1:6379 \(a loopback address/,
      );
    start(world.machines[0], { addr: "10.1.0.1:6379" });
    await expectHealthy(world, first);
  });
});

for (const firstCards of ["isolated", "alike"])
  describe(`with first cards that are ${firstCards}`, () => {
    const entries = {
      "a list": () => listed.join,
      "one name": ({ network }) => (network.sharedNames.set("vlot", second), "vlot"),
      "the first node's address": () => "10.2.0.1",
      "a load balancer": ({ network, random }) => {
        network.balancers.set("10.2.0.100", () => second[random.below(3)]);
        return "10.2.0.100";
      },
    };
    for (const [kind, joinOf] of Object.entries(entries))
      long(test)(`nodes that join ${kind} announce their second cards`, async () => {
        const world = worldOf(firstCards, listed);
        for (const machine of world.machines) {
          start(machine, { join: joinOf(world), role: machine.name === "n3" ? "witness" : "node" });
          world.run(300);
        }
        await expectHealthy(world, second);
      });

    test("a node with init changes to its second card for RAFT.CLUSTER JOIN", async () => {
      const world = worldOf(firstCards);
      for (const machine of world.machines) start(machine);
      world.expectCall("n1", ["RAFT.CLUSTER", "INIT"], /^OK/);
      for (const name of ["n2", "n3"])
        world.expectCall(name, ["RAFT.CLUSTER", "JOIN", "10.2.0.1:6379"], /^OK$/);
      await expectHealthy(world, second);
    });

    testHistories(
      `nodes with ${firstCards} first cards form one cluster under faults`,
      sized({ quick: 2, long: 20 }),
      (seed) => {
        const world = worldOf(firstCards, listed, { seed });
        const join = Object.values(entries)[seed % 4](world);
        const faults = new ChosenFaults(world, ["kill", "power-cut", "isolate"]);
        for (const machine of world.machines) {
          machine.reconfigure({ join });
          world.time.after(world.random.below(1500), () => machine.isRunning || machine.start());
        }
        faults.run(3000, 150);
        faults.end();
        for (const machine of world.machines) if (!machine.isRunning) machine.start();
        world.runUntil("all vote", () => voterHosts(world).toSorted().join() === second.join(), 60_000);
        expect(world.invariants.clusterIds).toHaveLength(1);
        return { states: world.invariants.counts.states };
      },
    );
  });

function worldOnFirstCards() {
  const world = worldOf("connected", listed);
  for (const [at, machine] of world.machines.entries()) start(machine, { addr: `${first[at]}:6379` });
  world.runUntil("three voters", () => voterHosts(world).length === 3);
  for (const machine of world.machines) machine.reconfigure({ addr: "" });
  return world;
}

describe("a node that joins", () => {
  test("uses the network of the members, so it takes its place after its disk was wiped", async () => {
    const world = worldOnFirstCards();
    const machine = world.machines[2];
    machine.kill();
    machine.wipe();
    start(machine);
    world.run(3000);
    await expectHealthy(world, first);
  });

  test("is no member while the leader does not reach it at its addr, and both sides say why", async () => {
    const world = worldOf("isolated", listed);
    for (const machine of world.machines.slice(0, 2)) start(machine, { "bootstrap-expect": "2" });
    world.runUntil("two voters", () => voterHosts(world).length === 2);
    start(world.machines[2], { addr: "10.1.0.3:6379" });
    world.run(5000);
    expect(membersOf(world.leader)).toHaveLength(2);
    for (const machine of world.machines)
      expect(await diagnosis(world, machine)).toMatch(/does not reach the new node at 10.1.0.3:6379/);
    start(world.machines[2], { addr: "" });
    await expectHealthy(world, second);
  });

  test("is no member while only the leader reaches it", async () => {
    const world = worldOnFirstCards();
    const added = world.addMachine();
    world.network.cards.addresses.set("n4", ["10.1.0.4"]);
    const followers = world.running.filter((machine) => machine !== world.leader);
    const repairs = followers.map(({ name }) => world.network.cut(name, "n4"));
    start(added, { join: first.join() });
    world.run(10_000);
    expect(membersOf(world.leader)).toHaveLength(3);
    repairs[0]();
    world.runUntil("a fourth voter", () => voterHosts(world).length === 4);
  });

  test("waits for a follower to leave its loopback address", async () => {
    const world = worldOf("connected");
    const [one, two, three] = world.machines;
    start(one, { init: "yes" });
    start(two, { join: "10.1.0.1" });
    world.runUntil("two voters", () => voterHosts(world).length === 2);
    // The leader keeps its link, as it would on one machine.
    start(two, { addr: "127.0.0.1:6379" });
    const { cards } = world.network;
    const machineAt = cards.machineAt.bind(cards);
    cards.machineAt = (address, caller) =>
      address === "127.0.0.1" && caller === "n1" ? "n2" : machineAt(address, caller);
    world.runUntil("the move", () => voterHosts(world).includes("127.0.0.1"));
    start(two, { addr: "" });
    world.settle();
    start(three, { join: "10.1.0.1" });
    world.runUntil("a third member", () => membersOf(world.leader).length === 3);
    expect(membersOf(world.leader).map(({ host }) => host)).toEqual(first);
    await expectHealthy(world, first);
  });
});

/** As 0.17 added them: RAFT.NODE ADD from an operator checks nothing. */
function addUnchecked(world, hosts, settings) {
  for (const [at, machine] of world.machines.entries()) {
    start(machine, { id: String(at + 1), addr: `${hosts[at]}:6379`, ...(at > 0 && settings) });
    if (at === 0) world.expectCall("n1", ["RAFT.CLUSTER", "INIT"], /^OK/);
    else {
      machine.kill();
      world.runUntil(
        "the addition",
        () => world.call("n1", ["RAFT.NODE", "ADD", String(at + 1), `${hosts[at]}:6379`]).kind === "array",
      );
      start(machine);
      world.run(500);
    }
  }
  world.run(4000);
}

describe("members that are listed where they are not reached", () => {
  test("a leader at a loopback address is named on each node, and moves once it may", async () => {
    const world = worldOf("connected");
    addUnchecked(world, ["127.0.0.1", ...first.slice(1)], { join: "10.1.0.1" });
    for (const machine of world.machines) {
      expect(await diagnosis(world, machine)).toMatch(
        /The leader, node 1, announces the loopback address 127.0.0.1:6379/,
      );
      expect(isStatusHealthy(world, machine)).toBe(false);
      expect(await waitProblem(world, machine)).toMatch(
        machine === world.leader ? /announces 127.0.0.1:6379/ : /does not reach its leader/,
      );
    }
    start(world.machines[0], { addr: "" });
    await expectHealthy(world, first);
  });

  test("learners at isolated cards are named on each node, and all move once they may", async () => {
    const world = worldOf("isolated");
    addUnchecked(world, first, { join: listed.join });
    const [leader, ...learners] = world.machines;
    expect(await diagnosis(world, leader)).toMatch(
      /Node 2 announces the address 10.1.0.2:6379.* writes that no other node has/,
    );
    expect(await waitProblem(world, leader)).toMatch(/is the only voter/);
    for (const machine of learners)
      expect(await diagnosis(world, machine)).toMatch(
        /no leader has reached it at the address that it announces, 10.1.0/,
      );
    for (const machine of world.machines) {
      expect(isStatusHealthy(world, machine)).toBe(false);
      start(machine, { addr: "" });
    }
    await expectHealthy(world, second);
  });

  test("members keep their addresses through an outage of their network", async () => {
    const world = worldOf("connected", listed);
    for (const [at, machine] of world.machines.entries()) start(machine, { addr: `${first[at]}:6379` });
    world.runUntil("three voters", () => voterHosts(world).length === 3);
    world.settle();
    world.network.cards.isolated.add("10.1.0");
    for (const machine of world.machines) start(machine, { addr: "" });
    world.run(10_000);
    world.network.cards.isolated.clear();
    await expectHealthy(world, first);
  });
});

/** The first `count` nodes vote; the others have died right after their bootstrap votes. */
function worldWithVoters(expected, count, settings = {}) {
  const join = Array.from({ length: expected }, (_, at) => `10.2.0.${at + 1}`).join();
  const world = worldOf(
    "isolated",
    { "bootstrap-expect": String(expected), join, ...settings },
    { machines: expected },
  );
  for (const machine of world.machines) start(machine);
  while (world.machines[0].process.node.member === null) world.run(0.1);
  for (const machine of world.machines.slice(count)) machine.kill();
  world.runUntil(`${count} voters`, () => voterHosts(world).length === count);
  return world;
}

async function expectNoService(world, counts) {
  world.run(2000);
  expect(write(world, world.leader)).toMatch(/^-CLUSTERDOWN Too few of the nodes of bootstrap-expect/);
  for (const machine of world.running) {
    expect(await diagnosis(world, machine)).toContain(`The bootstrap is not complete: ${counts}`);
    expect([isStatusHealthy(world, machine), isReady(machine)]).toEqual([false, false]);
  }
}

describe("with bootstrap-expect", () => {
  test.each(["0", "17"])(
    "one of three voters serves nobody, also after a restart, with max-feature-level %s",
    async (level) => {
      const world = worldWithVoters(3, 1, { "max-feature-level": level });
      await expectNoService(world, "1 of the 3");
      start(world.machines[0], { "bootstrap-expect": "0" });
      await expectNoService(world, "1 of the 3");
      const replies = [];
      world
        .connect("n1")
        .send(["SET", "k", "v"], (reply) => replies.push([textOf(reply), voterHosts(world).length]));
      start(world.machines[1]);
      world.runUntil("the write", () => replies.length > 0);
      expect(replies).toEqual([["OK", 2]]);
    },
  );

  test("three of five voters serve nobody under any leader", async () => {
    const world = worldWithVoters(5, 3);
    await expectNoService(world, "3 of the 5");
    world.expectCall("n1", ["RAFT.TRANSFER_LEADER"], /^OK/);
    await expectNoService(world, "3 of the 5");
    expect(world.leader.name).not.toBe("n1");
    start(world.machines[3]);
    expect(write(world, world.leader)).toBe("OK");
  });

  test("the voter that remains when the second is replaced serves nobody", async () => {
    const world = worldWithVoters(3, 2);
    world.run(500);
    expect(write(world, world.leader)).toBe("OK");
    const { id } = membersOf(world.leader)[1];
    world.call("n1", ["RAFT.NODE", "REPLACE", String(id), "77", "10.2.0.77:6379"]);
    await expectNoService(world, "1 of the 3");
  });

  test("dead learners make way for spares", () => {
    const world = worldWithVoters(3, 1, { "voter-count": "3", "dead-member-timeout": "1000" });
    for (const id of ["77", "78"]) world.call("n1", ["RAFT.NODE", "ADD", id, `10.2.0.${id}:6379`]);
    for (const machine of world.machines.slice(1)) start(machine);
    world.runUntil("three voters", () => voterHosts(world).length === 3);
  });

  test.each([
    ["0", 3],
    ["17", 3],
    ["0", 2],
  ])(
    "a cluster that is shrunk to one node serves, with max-feature-level %s and %d voters before",
    (level, count) => {
      const world = worldWithVoters(3, count, { "max-feature-level": level });
      world.run(500);
      for (const { id } of membersOf(world.leader).slice(1))
        world.expectCall("n1", ["RAFT.NODE", "REMOVE", String(id)], /^OK/);
      start(world.machines[0]);
      world.run(500);
      expect(write(world, world.machines[0])).toBe("OK");
    },
  );
});
