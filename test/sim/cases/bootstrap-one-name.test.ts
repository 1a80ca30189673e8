// Clusters whose nodes all have one entry in `join`: a name for all of them, or a load balancer. There may be more nodes than
// `bootstrap-expect` is a majority of, and still only one cluster comes of it.

import { expect, test } from "bun:test";
import { sized } from "../../support/long-tests.ts";
import { ChosenFaults } from "../faults/chosen-faults.ts";
import { testHistories } from "../histories.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

/** Each makes the address `vlot` lead to the machines with these names. */
const entries = {
  "a name": ({ network }, names) => network.sharedNames.set("vlot", names),
  "a balancer that takes turns": ({ network }, names) => {
    let count = 0;
    network.balancers.set("vlot", () => names[count++ % names.length]);
  },
  "a balancer that picks at random": ({ network, random }, names) =>
    network.balancers.set("vlot", () => names[random.below(names.length)]),
  "a balancer that sends each caller to the next machine": ({ network }, names) =>
    network.balancers.set("vlot", (caller) => names[(names.indexOf(caller) + 1) % names.length]),
};

function worldOf(seed, machines, leadTo, settingsOf = () => ({})) {
  const world = new VirtualWorld({
    seed,
    machines,
    settings: { "bootstrap-expect": "3", join: "vlot:6379" },
    settingsOf,
  });
  leadTo(
    world,
    world.machines.map(({ name }) => name),
  );
  return world;
}

function awaitOneCluster(world) {
  const voterCount = () => world.leader?.process.node.raftStatus().votingNodeCount;
  world.runUntil("every node votes", () => voterCount() === world.machines.length, 60_000);
  expect(world.invariants.clusterIds).toHaveLength(1);
}

for (const [kind, leadTo] of Object.entries(entries)) {
  testHistories(
    `three nodes with ${kind} form a cluster under faults`,
    sized({ quick: 1, long: 8 }),
    (seed) => {
      const world = worldOf(seed, 3, leadTo);
      const faults = new ChosenFaults(world, ["kill", "power-cut", "isolate"]);
      for (const machine of world.machines)
        world.time.after(world.random.below(1500), () => machine.isRunning || machine.start());
      faults.run(3000, 150);
      faults.end();
      for (const machine of world.machines) if (!machine.isRunning) machine.start();
      awaitOneCluster(world);
      return { states: world.invariants.counts.states };
    },
  );

  testHistories(
    `six nodes with ${kind} that expect three form one cluster`,
    sized({ quick: 1, long: 8 }),
    (seed) => {
      const world = worldOf(seed, 6, leadTo);
      for (const machine of world.machines)
        world.time.after(world.random.below(seed % 2 === 0 ? 5 : 800), () => machine.start());
      awaitOneCluster(world);
      return { states: world.invariants.counts.states };
    },
  );
}

for (const kind of Object.keys(entries).slice(0, 2))
  test(`neither half of a partition bootstraps a cluster with ${kind}`, () => {
    const world = worldOf(1, 6, entries[kind]);
    for (const one of ["n1", "n2", "n3"])
      for (const other of ["n4", "n5", "n6"]) world.network.cut(one, other);
    for (const machine of world.machines) machine.start();
    world.run(30_000);
    expect(world.invariants.clusterIds).toEqual([]);
    world.network.heal();
    awaitOneCluster(world);
  });

test("three empty nodes join a cluster to which the balancer seldom leads", () => {
  const world = worldOf(
    2,
    6,
    () => undefined,
    (name) => (name === "n6" ? { "bootstrap-expect": "0", join: "" } : {}),
  );
  const empty = ["n1", "n2", "n3"];
  let count = 0;
  world.network.balancers.set("vlot", () => (++count % 30 === 0 ? "n6" : empty[count % 3]));
  world.machine("n6").start();
  world.expectCall("n6", ["RAFT.CLUSTER", "INIT"], /^OK /);
  for (const name of empty) world.machine(name).start();
  world.runUntil("they vote", () => world.leader?.process.node.raftStatus().votingNodeCount === 4, 60_000);
  expect(world.invariants.clusterIds).toHaveLength(1);
});

test("JOIN asks the further addresses of a name whose first one has no cluster", () => {
  const world = new VirtualWorld({ seed: 3, machines: 3 });
  world.network.sharedNames.set("vlot", ["n1", "n2", "n3"]);
  for (const machine of world.machines) machine.start();
  world.expectCall("n3", ["RAFT.CLUSTER", "INIT"], /^OK /);
  world.expectCall("n2", ["RAFT.CLUSTER", "JOIN", "vlot:6379"], /^OK$/);
});
