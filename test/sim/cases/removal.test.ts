// RAFT.NODE REMOVE of whoever it may be: the leader under load, one that is dead, one that is cut off and comes back, the
// last but one.

import { describe, expect, test } from "bun:test";
import { testHistories } from "../histories.ts";
import { idOf } from "./node-lives.ts";
import { Talk } from "./talk.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { dataPath, virtualPort } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { CheckedLoad } from "../workload/checked-load.ts";
import { sized } from "../../support/long-tests.ts";

function formed(seed: number, machines = 3): { world: VirtualWorld; leader: VirtualMachine } {
  const world = new VirtualWorld({ seed, machines });
  world.formCluster();
  const { leader } = world;
  if (leader === undefined) throw new Error("a cluster without a leader");
  return { world, leader };
}

function remove(world: VirtualWorld, machine: VirtualMachine): void {
  world.expectCall(world.leader?.name ?? "", ["RAFT.NODE", "REMOVE", String(idOf(machine))], /^OK$/);
}

testHistories(
  "the removal of a leader is no more than a redirection for its clients",
  sized({ quick: 1, long: 2 }),
  (seed) => {
    const { world, leader } = formed(seed);
    const load = new CheckedLoad(world, 4);
    load.start();
    world.run(200);
    remove(world, leader);
    // Far less than the 300 ms that an election timeout takes.
    world.runUntil("another leads", () => world.leader !== leader && world.leader !== undefined, 100);
    world.runUntil("the old leader has left", () => leader.hasLeft);
    world.run(300);
    load.finish();
    expect([...load.errors.keys()].filter((code) => code !== "-MOVED")).toEqual([]);
    expect(load.counts.unknown).toBe(0);
    return { acknowledged: load.counts.acknowledged, moved: load.errors.get("-MOVED") ?? 0 };
  },
);

describe("RAFT.NODE REMOVE", () => {
  test("takes out a node that is dead, and the others do without it", () => {
    const { world, leader } = formed(1);
    const [dead, other] = world.machines.filter((machine) => machine !== leader) as [
      VirtualMachine,
      VirtualMachine,
    ];
    const id = idOf(dead);
    dead.kill();
    world.expectCall(leader.name, ["RAFT.NODE", "REMOVE", String(id)], /^OK$/);
    // Of two voters it takes both, and nobody counts the third any more.
    expect(leader.process?.node.raftStatus().votingNodeCount).toBe(2);
    world.expectCall(leader.name, ["SET", "k", "v"], /^OK$/);
    remove(world, other);
    world.expectCall(leader.name, ["SET", "k", "w"], /^OK$/);
    world.runUntil("it has left", () => other.hasLeft);
    const term = leader.process?.node.currentTerm;
    dead.start();
    world.runUntil("the dead one learns of it, from the last that is left", () => dead.hasLeft);
    expect(dead.disk.list(dataPath)).toContain(`removed-${id}`);
    expect([world.leader?.name, leader.process?.node.currentTerm]).toEqual([leader.name, term]);
  });

  test("refuses to take out a node without which nothing could be written, until the dead ones are out", () => {
    const { world, leader } = formed(4);
    const [dead, other] = world.machines.filter((machine) => machine !== leader) as [
      VirtualMachine,
      VirtualMachine,
    ];
    const deadId = idOf(dead);
    dead.kill();
    world.run(50);
    for (const machine of [other, leader]) {
      const id = idOf(machine);
      for (const command of [`REMOVE ${id}`, `REPLACE ${id} 77 n9:6379`]) {
        const answer = textOf(world.call(leader.name, ["RAFT.NODE", ...command.split(" ")]));
        expect(answer).toStartWith(
          `-TRYAGAIN node ${id} is needed: only 1 of the 2 remaining voting nodes can`,
        );
      }
    }
    expect(textOf(world.call(leader.name, ["RAFT.NODE", "REMOVE", "99"]))).toBe(
      "-ERR node id does not exist",
    );
    world.expectCall(leader.name, ["SET", "k", "v"], /^OK$/);
    world.expectCall(leader.name, ["RAFT.NODE", "REMOVE", String(deadId)], /^OK$/);
    remove(world, other);
    world.expectCall(leader.name, ["SET", "k", "w"], /^OK$/);
  });

  test("of a node that is cut off makes it leave when it comes back, and nobody else notices", () => {
    const { world, leader } = formed(2);
    const [away, other] = world.machines.filter((machine) => machine !== leader) as [
      VirtualMachine,
      VirtualMachine,
    ];
    for (const { name } of [leader, other]) {
      world.network.cut(name, away.name);
      world.network.cut(away.name, name);
    }
    const term = leader.process?.node.currentTerm ?? 0;
    const id = idOf(away);
    remove(world, away);
    world.run(5000);
    expect(away.process?.node.raftStatus().role).toBe("pre-candidate");
    world.network.heal();
    world.runUntil("it has left", () => away.hasLeft);
    expect([world.leader?.name, leader.process?.node.currentTerm]).toEqual([leader.name, term]);
    expect(away.disk.list(dataPath)).toContain(`removed-${id}`);
  });

  test("of a node that has not heard of its leader yet reaches it by the first link", () => {
    const world = new VirtualWorld({ seed: 5, machines: 3 });
    const fresh = world.machine("n3");
    for (const machine of world.machines) machine.start();
    world.expectCall("n1", ["RAFT.CLUSTER", "INIT"], /^OK /);
    world.expectCall("n2", ["RAFT.CLUSTER", "JOIN", `n1:${virtualPort}`], /^OK$/);
    world.settle();
    const client = world.connect("n3");
    client.send(["RAFT.CLUSTER", "JOIN", `n1:${virtualPort}`], () => client.close());
    while (fresh.process?.node.state !== "up") world.run(0.25);
    for (const name of ["n1", "n2"]) world.network.cut(name, "n3");
    remove(world, fresh);
    world.run(500);
    expect([fresh.hasLeft, fresh.process?.node.raftStatus().log.currentIndex]).toEqual([false, 0]);
    world.network.heal();
    world.runUntil("it has left", () => fresh.hasLeft);
  });

  test("takes out a node that was added and never came, which has delayed nobody", () => {
    const { world, leader } = formed(6, 2);
    const talk = new Talk(world, leader.name);
    expect(talk.ask("RAFT.NODE ADD 77 n9:6379")).toEqual([`[77, ${leader.process?.node.clusterId}]`]);
    expect(talk.ask("SET k v")).toEqual(["OK"]);
    expect(leader.process?.node.raftStatus()).toMatchObject({ nodeCount: 3, votingNodeCount: 2 });
    expect(talk.ask("RAFT.NODE REMOVE 77")).toEqual(["OK"]);
    expect(talk.ask("RAFT.NODE REMOVE 77")).toEqual(["-ERR node id does not exist"]);
    for (const line of ["RAFT.CLUSTER JOIN n2:6379", "RAFT.CLUSTER INIT"])
      expect(talk.ask(line)).toEqual(["-ERR Already cluster member"]);
    world.settle();
    expect(world.leader?.name).toBe(leader.name);
  });

  test("shrinks a cluster to one node, which the removed nodes can join again", () => {
    const { world, leader } = formed(7);
    const others = world.machines.filter((machine) => machine !== leader);
    world.expectCall(leader.name, ["SET", "k", "v"], /^OK$/);
    for (const machine of others) {
      remove(world, machine);
      world.runUntil("it has left", () => machine.hasLeft && !machine.isRunning);
    }
    world.expectCall(leader.name, ["INCR", "n"], /^1$/);
    expect(leader.process?.node.raftStatus().nodeCount).toBe(1);
    for (const machine of others) {
      machine.start();
      world.expectCall(machine.name, ["RAFT.CLUSTER", "JOIN", `${leader.name}:${virtualPort}`], /^OK$/);
    }
    world.settle();
    leader.kill();
    world.runUntil("another leads", () => world.leader !== undefined);
    expect(new Talk(world, world.leader?.name ?? "").ask("GET k", "INCR n")).toEqual(["v", "2"]);
  });

  test("of the leader of two leaves the other to lead alone", () => {
    const { world, leader } = formed(3, 2);
    world.expectCall(leader.name, ["SET", "k", "v"], /^OK$/);
    remove(world, leader);
    world.runUntil("the other leads", () => world.leader !== leader && world.leader !== undefined, 100);
    world.expectCall(world.leader?.name ?? "", ["GET", "k"], /^v$/);
  });
});
