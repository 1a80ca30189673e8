// A cluster whose nodes are upgraded one after the other: it goes on at the level of the last old one, and refuses what
// would be more than that, until there is none.

import { describe, expect, test } from "bun:test";
import { oldestLevel } from "../../../src/base/version.ts";
import type { DataCommand } from "../../../src/engine/command.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { plain } from "../../../src/engine/limits/work.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { virtualPort } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

const [older, newer] = [oldestLevel, oldestLevel + 1];

/** A write that came with the newer level. */
const stamp: DataCommand = {
  scope: "data",
  name: "stamp",
  level: newer,
  summary: "Says that it was executed.",
  since: "0.2.0",
  group: "string",
  complexity: "O(1)",
  arity: 1,
  flags: ["write"],
  effects: "none",
  work: plain,
  keySpecs: [],
  arguments: [],
  run: ({ reply }) => reply.simple("stamped"),
};
const commands = new CommandTable([...allCommands, stamp]);

function worldOf(levels: readonly number[], settings = {}): VirtualWorld {
  const world = new VirtualWorld({ seed: 5, machines: levels.length, commands, settings, isWatched: false });
  world.machines.forEach((machine, at) => (machine.featureLevel = levels[at] ?? older));
  return world;
}

function levelsOf(world: VirtualWorld): number[] {
  return world.running.map(({ process }) => process?.node.raftStatus().clusterLevel ?? 0);
}

function ask(world: VirtualWorld, { name }: VirtualMachine, ...args: string[]): string {
  return textOf(world.call(name, args));
}

describe("a cluster that is upgraded node by node", () => {
  test("rises when the last node has been, and only then takes new commands", () => {
    const world = worldOf([older, older, older], { "follower-proxy": "yes" });
    world.formCluster();
    for (const machine of world.machines) {
      expect(levelsOf(world)).toEqual([older, older, older]);
      for (const asked of world.machines) {
        expect(ask(world, asked, "SET", "k", "v")).toBe("OK");
        expect(ask(world, asked, "STAMP")).toContain(
          `'stamp' needs feature level ${newer}, and the cluster runs at ${older}`,
        );
      }
      machine.kill();
      machine.featureLevel = newer;
      machine.start();
      world.settle();
    }
    world.runUntil("the new level", () => levelsOf(world).every((level) => level === newer));
    world.settle();
    for (const asked of world.machines) expect(ask(world, asked, "STAMP")).toBe("stamped");
  });

  test("waits for a node that is away", () => {
    const world = worldOf([older, older, older]);
    world.formCluster();
    for (const machine of world.machines) {
      machine.kill();
      machine.featureLevel = newer;
      if (machine.name !== "n3") machine.start();
    }
    world.run(3000);
    expect(levelsOf(world)).toEqual([older, older]);
    world.machine("n3").start();
    world.runUntil("the new level", () => levelsOf(world).join() === [newer, newer, newer].join());
  });

  test("takes in nodes of both kinds before, and only new ones after", () => {
    const world = worldOf([older, newer]);
    world.formCluster();
    expect(levelsOf(world)).toEqual([older, older]);
    const late = world.addMachine();
    late.featureLevel = older;
    late.start();
    world.expectCall(late.name, ["RAFT.CLUSTER", "JOIN", `n1:${virtualPort}`], /^OK$/);
    for (const machine of [world.machine("n1"), late]) {
      machine.kill();
      machine.featureLevel = newer;
      machine.start();
    }
    world.runUntil("the new level", () => levelsOf(world).join() === [newer, newer, newer].join());
    const tooLate = world.addMachine();
    tooLate.featureLevel = older;
    tooLate.start();
    expect(ask(world, tooLate, "RAFT.CLUSTER", "JOIN", `n1:${virtualPort}`)).toContain(
      "failed to connect to cluster",
    );
    tooLate.kill();
    tooLate.featureLevel = newer;
    tooLate.start();
    world.expectCall(tooLate.name, ["RAFT.CLUSTER", "JOIN", `n1:${virtualPort}`], /^OK$/);
  });

  test("begins at its founder's level, without an entry more", () => {
    const world = worldOf([newer]);
    world.machine("n1").start();
    world.expectCall("n1", ["RAFT.CLUSTER", "INIT"], /^OK /);
    expect(levelsOf(world)).toEqual([newer]);
    world.run(3000);
    expect(world.machine("n1").process?.node.raftStatus().log.currentIndex).toBe(2);
  });
});
