// A restored disk forgets its vote, so that a term can have two leaders. The node that has the first leader's writes returns after the
// second leader has compacted its log.

import { expect, test } from "bun:test";
import { VirtualWorld } from "../world/virtual-world.ts";
import { idOf } from "./node-lives.ts";
import { infoField, letLeave, setAsideOn } from "./replacing-world.ts";

/** n1 is down. It has acknowledged `lost` in a term that n2 and n3 have begun again, at the same index. */
function forkedWorld() {
  const settings = { "log-segment-size": "4kb", "log-max-file-size": "4000" };
  const world = new VirtualWorld({ seed: 1, machines: 3, isWatched: false, settings });
  world.formCluster();
  world.settle();
  const [first, restored, behind] = world.machines;
  const id = idOf(first);
  for (const machine of world.machines) machine.kill();
  const image = restored.disk.copy();
  const lead = (machines, value) => {
    for (const machine of machines) machine.start();
    world.runUntil("a leader", () => world.leader?.process.node.disposition === "serve");
    const { currentTerm, lastIndex } = world.leader.process.node.member.raft;
    world.expectCall(world.leader.name, ["SET", value, "v"], /^OK$/);
    world.run(1000);
    return { currentTerm, lastIndex };
  };
  const start = lead([first, restored], "lost");
  first.kill();
  restored.kill();
  restored.putBack(image);
  expect(lead([restored, behind], "kept")).toEqual(start);
  return { world, first, id };
}

function compact(world) {
  const { name: leader, process } = world.leader;
  const { lastIndex } = process.node.member.raft;
  for (let count = 0; count < 10; count++) world.expectCall(leader, ["SET", "k", "x".repeat(2000)], /^OK$/);
  world.run(1000);
  for (const { name } of world.running) world.expectCall(name, ["RAFT.DEBUG", "COMPACT"], /^OK$/);
  expect(process.node.member.replica.log.firstIndex).toBeGreaterThan(lastIndex + 2);
}

test("the node stops as diverged, and keeps its files", () => {
  const { world, first, id } = forkedWorld();
  compact(world);
  first.start();
  world.run(5000);
  expect([first.process.node.state, setAsideOn(first)]).toEqual(["diverged", [`diverged-${id}`]]);
});

// A witness asks the leader about its folder.
test.each(["node", "witness"])(
  "if it was removed meanwhile and joins as a %s, it keeps the folder with those writes",
  (role) => {
    const { world, first, id } = forkedWorld();
    world.expectCall(world.leader.name, ["RAFT.NODE", "REMOVE", String(id)], /^OK$/);
    compact(world);
    first.reconfigure({ join: "n2:6379,n3:6379" });
    letLeave(world, first);
    if (role === "witness") first.reconfigure({ role });
    first.start();
    world.run(10_000);
    expect(infoField(world, first, "raft_kept_dir0")).toContain(
      `reason=lost-writes,path=/data/removed-${id}`,
    );
  },
);
