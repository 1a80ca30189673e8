// Cloned and restored disks, in cases that random histories seldom reach.

import { expect, test } from "bun:test";
import { runMachineSeed } from "../machines/machine-history.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { long } from "../../support/long-tests.ts";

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

/** A follower is down, and its disk has been put back from an older copy. */
function withRestoredDisk() {
  const world = new VirtualWorld({ seed: 1, machines: 3, isWatched: false, settings: { repair: "yes" } });
  world.formCluster();
  world.settle();
  const original = world.machines.find((machine) => machine !== world.leader);
  const [image, { nodeId }] = [original.disk.copy(), original.process.node];
  for (let count = 0; count < 5; count++) new Talk(world, world.leader.name).ask("INCR n");
  world.run(1000);
  original.kill();
  original.putBack(image);
  original.start();
  // In small steps, so that it has not asked yet.
  for (let left = 10_000; left > 0 && original.process.node.state !== "replacing"; left--) world.run(0.1);
  original.kill();
  return { world, original, nodeId };
}

test("a copy with another name does not take the place of a node that waits to be replaced", () => {
  const { world, original, nodeId } = withRestoredDisk();
  const { member } = world.leader.process.node;
  const copy = world.newMachine({ name: "copy", settings: { "cluster-name": "staging" } });
  copy.putBack(original.disk);
  copy.start();
  world.run(10_000);
  expect([copy.process.node.state, member.memberOf(nodeId)?.host]).toEqual(["replacing", original.name]);

  // The original is replaced, also as the first node that has a name.
  original.reconfigure({ "cluster-name": "production" });
  original.start();
  world.runUntil("the replacement", () => member.memberOf(nodeId) === undefined);
  world.run(3000);
  expect(member.members.map(({ host }) => host).toSorted()).toEqual(["n1", "n2", "n3"]);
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

test("followers give up uncommitted entries of a term that has had two leaders", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3, isWatched: false });
  world.formCluster();
  world.settle();
  const [first, second, third] = world.machines;
  const image = second.disk.copy();
  const lead = (machine, ...lines) => {
    world.expectCall(machine.name, ["RAFT.TIMEOUT_NOW"], /OK/);
    world.runUntil("it leads", () => machine.process.node.disposition === "serve");
    const talk = new Talk(world, machine.name);
    for (const line of lines) talk.ask(line);
    return machine.process.node.currentTerm;
  };
  first.kill();
  const term = lead(third, ...Array(5).fill("RPUSH list third"));
  for (const machine of [second, third]) machine.kill();
  second.putBack(image);
  for (const machine of [first, second]) machine.start();
  world.run(50);
  expect(lead(first, ...Array(3).fill("RPUSH list first"))).toBe(term);
  for (const machine of [first, second]) machine.cutPower();
  for (const machine of [second, third]) machine.start();
  world.runUntil("it leads again", () => third.process.node.disposition === "serve");
  first.start();
  world.settle();
  expect(new Talk(world, third.name).ask("LRANGE list 0 0", "LLEN list")).toEqual(["[third]", "5"]);
  expect(new Set(world.machines.map(({ process }) => stateDigest(process.node.keyspace))).size).toBe(1);
});

long(test.each([1, 4]))("the history with seed %d holds", async (seed) => {
  expect((await runMachineSeed(seed)).failure).toBeNull();
});

test("a wiped node with init is called in time although its members have been given another address for it", () => {
  for (let seed = 1; seed <= 3; seed++) {
    const world = new VirtualWorld({ seed, machines: 3, isWatched: false });
    world.formCluster();
    const [wiped, ...others] = world.machines;
    const { clusterId, nodeId } = wiped.process.node;
    wiped.kill();
    wiped.wipe();
    wiped.reconfigure({ init: "yes" });
    world.run(100);
    for (const { process } of others)
      process.run(() => process.node.member.transport.tryAt(nodeId, { host: "silent", port: 6379 }));
    world.run(8000);
    wiped.start();
    world.runUntil("a cluster", () => wiped.process.node.clusterId !== "");
    expect(wiped.process.node.clusterId).toBe(clusterId);
  }
});

long(test)("a history is the same when its text is kept", async () => {
  const [plain, traced] = [await runMachineSeed(5), await runMachineSeed(5, { traceLinesMax: 1 })];
  expect([traced.events, traced.virtualMs, traced.workload]).toEqual([
    plain.events,
    plain.virtualMs,
    plain.workload,
  ]);
});
