// cluster-name keeps copies of a cluster's disks apart from it, and can still be given to a cluster that runs.

import { expect, test } from "bun:test";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

test("copies that have become a cluster in isolation do not take over a member without a name", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3, isWatched: false });
  world.formCluster();
  world.settle();
  const settings = { "cluster-name": "staging", join: "copy1:6379,copy2:6379,n3:6379" };
  const copies = [1, 2].map((number) => world.newMachine({ name: `copy${number}`, settings }));
  const mends = copies.flatMap((copy) =>
    world.machines.map(({ name }) => world.network.cut(copy.name, name)),
  );
  for (const [at, copy] of copies.entries()) {
    copy.putBack(world.machines[at].disk);
    copy.start();
  }
  const leading = () => copies.find(({ process }) => process.node.disposition === "serve");
  world.runUntil("the copies have a leader", () => leading() !== undefined);
  world.run(3000);
  expect(new Talk(world, leading().name).ask("SET k staging")).toEqual(["OK"]);

  const [first, second, third] = world.machines;
  for (const machine of [first, second]) machine.kill();
  for (const mend of mends) mend();
  world.run(10_000);
  expect([third.process.node.state, third.process.node.keyspace.db(0).size]).toEqual(["up", 0]);
  for (const machine of [first, second]) machine.start();
  world.settle();
  expect(new Talk(world, world.leader.name).ask("GET k")).toEqual(["(nil)"]);
});

test("a running cluster is given a name, one node at a time", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3 });
  world.formCluster();
  for (const machine of world.machines) {
    machine.kill();
    machine.reconfigure({ "cluster-name": "production" });
    machine.start();
    world.settle();
    expect(machine.process.config.get("cluster-name")).toBe("production");
    expect(new Talk(world, world.leader.name).ask("INCR n")[0]).toMatch(/^\d$/);
  }
});
