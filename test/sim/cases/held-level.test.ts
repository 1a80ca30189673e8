// `max-feature-level`: one member holds the cluster at its level, whoever leads.

import { expect, test } from "bun:test";
import { bootstrapLevelMin, featureLevel } from "../../../src/base/version.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

function worldWith(held: string, level: number): VirtualWorld {
  const settingsOf = (name: string): Record<string, string> =>
    name === held ? { "max-feature-level": String(level) } : {};
  const world = new VirtualWorld({ seed: 5, machines: 3, settingsOf });
  world.formCluster();
  return world;
}

function levelsOf(world: VirtualWorld): readonly number[] {
  return [...new Set(world.running.map(({ process }) => process?.node.raftStatus().clusterLevel ?? 0))];
}

function lead(world: VirtualWorld, name: string): void {
  const id = String(world.machine(name).process?.node.nodeId);
  if (world.leader?.name !== name) world.call(world.leader?.name ?? "", ["RAFT.TRANSFER_LEADER", id]);
  world.runUntil(`${name} leads`, () => world.leader?.name === name);
  world.run(500);
}

test.each(["n1", "n2"])(
  "one member holds the level under any leader, until it is released under %s",
  (last) => {
    const world = worldWith("n1", 1);
    for (const name of ["n1", "n3", last]) {
      lead(world, name);
      expect(levelsOf(world)).toEqual([bootstrapLevelMin]);
    }
    const term = world.leader?.process?.node.currentTerm;
    world.expectCall("n1", ["INFO", "raft"], /raft_feature_level_held:yes/);
    world.expectCall("n1", ["CONFIG", "SET", "max-feature-level", "0"], /^OK$/);
    world.runUntil("the new level", () => levelsOf(world).join() === String(featureLevel));
    expect(world.leader?.process?.node.currentTerm).toBe(term);
  },
);

test("a hold that is set at runtime counts under another leader", () => {
  const world = worldWith("n1", bootstrapLevelMin);
  world.expectCall("n3", ["CONFIG", "SET", "max-feature-level", String(bootstrapLevelMin)], /^OK$/);
  world.run(200);
  world.expectCall("n1", ["CONFIG", "SET", "max-feature-level", "0"], /^OK$/);
  world.run(1000);
  expect(levelsOf(world)).toEqual([bootstrapLevelMin]);
});

test("a node with a lower limit joins a cluster whose level has risen", () => {
  const world = worldWith("n3", bootstrapLevelMin);
  lead(world, "n3");
  expect(levelsOf(world)).toEqual([featureLevel]);
  world.expectCall("n3", ["INFO", "raft"], /raft_feature_level_held:no/);
});
