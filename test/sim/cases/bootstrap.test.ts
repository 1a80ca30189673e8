// Clusters that start themselves, with crashes, partitions and standstills at any moment: one cluster comes of it, never
// two, and in the end every node is a member of it.

import { expect, test } from "bun:test";
import { assert } from "../../../src/base/assert.ts";
import { ChosenFaults } from "../faults/chosen-faults.ts";
import { type Counts, testHistories } from "../histories.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { sized } from "../../support/long-tests.ts";

function selfStarting(seed: number, machines: number, expectedCount: number, listedCount = machines): Counts {
  const addresses = Array.from({ length: listedCount }, (_, at) => `n${machines - at}:6379`)
    .reverse()
    .join(",");
  const settings = { "bootstrap-expect": String(expectedCount), join: addresses };
  const world = new VirtualWorld({ seed, machines, settings });
  const faults = new ChosenFaults(world, ["kill", "power-cut", "power-cut-in-operation", "isolate"]);
  // In any order, and not all at once.
  for (const machine of world.machines)
    world.time.after(world.random.below(1500), () => machine.isRunning || machine.start());
  faults.run(3000, 150);
  faults.end();
  world.settle();
  world.runUntil("every node is a member", () => isComplete(world, machines), 60_000);
  assert(world.invariants.clusterIds.length === 1, `one cluster, not ${world.invariants.clusterIds.length}`);
  return { ...faults.counts, states: world.invariants.counts.states };
}

function isComplete(world: VirtualWorld, machines: number): boolean {
  const { leader } = world;
  return leader !== undefined && leader.process?.node.raftStatus().votingNodeCount === machines;
}

testHistories("three nodes that expect three", sized({ quick: 4, long: 15 }), (seed) =>
  selfStarting(seed, 3, 3),
);
testHistories("three nodes that expect two", sized({ quick: 4, long: 15 }), (seed) =>
  selfStarting(seed, 3, 2),
);
testHistories("five nodes that expect three", sized({ quick: 4, long: 15 }), (seed) =>
  selfStarting(seed, 5, 3),
);
testHistories(
  "five nodes of which the two with the lowest addresses are not listed",
  sized({ quick: 2, long: 6 }),
  (seed) => selfStarting(seed, 5, 3, 3),
);

test("nodes that have voted for a lost node say how to start over", () => {
  const settings = { "bootstrap-expect": "3", join: "n1:6379,n2:6379,n3:6379" };
  const world = new VirtualWorld({ seed: 1, machines: 3, settings });
  for (const name of ["n2", "n3"]) {
    world.machine(name).start();
    world.run(500);
    world.call(name, ["RAFT.BOOTSTRAP", "PROMISE", "n0:6379"]);
  }
  world.machine("n1").start();
  world.run(5000);
  expect(world.machine("n1").process?.node.raftStatus().joinStatus).toContain("delete the file promise");
});
