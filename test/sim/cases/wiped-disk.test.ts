// A node that comes back without its files, or without knowing who it was.

import { describe, expect, test } from "bun:test";
import { idOf, untilWhole } from "./node-lives.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { dataPath } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

/** The node that the leader has at `host`. */
function listedAt(world: VirtualWorld, host: string): number | undefined {
  return world.leader?.process?.node.slots().find((slot) => slot.host === host)?.id;
}

describe("RAFT.CLUSTER JOIN from the address of a member", () => {
  const joinAt = (world: VirtualWorld, name: string): string[] => {
    const answers: string[] = [];
    world.connect(name).send(["RAFT.CLUSTER", "JOIN", "n1", "n2"].map(withPort), (reply) => {
      answers.push(reply === null ? "lost" : textOf(reply));
    });
    return answers;
  };
  const withPort = (word: string): string => (/^n\d$/.test(word) ? `${word}:6379` : word);

  test("takes the place of one that has lost its files, and is answered when it votes", () => {
    const world = new VirtualWorld({ seed: 31, machines: 3, traceLinesMax: 10_000 });
    world.formCluster();
    world.expectCall("n1", ["SET", "k", "v"], /^OK$/);
    const wiped = world.machine("n3");
    const oldId = idOf(wiped);
    wiped.kill();
    wiped.wipe();
    wiped.start();
    const answers = joinAt(world, "n3");
    world.run(300);
    // It might only have been restarted.
    expect([listedAt(world, "n3"), answers]).toEqual([oldId, []]);
    world.runUntil("an answer", () => answers.length > 0);
    expect(answers).toEqual(["OK"]);
    untilWhole(world);
    expect(idOf(wiped)).not.toBe(oldId);
    expect(world.leader?.process?.node.raftStatus().nodeCount).toBe(3);
    expect(world.trace.lines.join("\n")).toContain(`Node ${oldId} at n3:6379 is gone`);
    world.leader?.kill();
    world.runUntil("another leader", () => world.leader !== undefined);
    world.expectCall(world.leader?.name ?? "", ["GET", "k"], /^v$/);
  });

  test("is refused at once while that one answers there", () => {
    const world = new VirtualWorld({ seed: 32, machines: 3 });
    world.formCluster();
    const [n1 = 0, n2 = 0] = world.machines.map(idOf);
    const add = (address: string): string => textOf(world.call("n1", ["RAFT.NODE", "ADD", "0", address]));
    expect(add("n2:6379")).toBe(`-ERR node ${n2} has this address: remove it first (RAFT.NODE REMOVE ${n2})`);
    expect(add("n1:6379")).toBe(`-ERR node ${n1} has this address: remove it first (RAFT.NODE REMOVE ${n1})`);
    world.machine("n2").kill();
    world.run(50);
    expect(add("n2:6379")).toMatch(/^-TRYAGAIN node \d+ has this address and was recently active/);
  });

  test("of two nodes cannot be done, and the node that is left says why", () => {
    const world = new VirtualWorld({ seed: 33, machines: 2, settings: { "join-timeout": "3000" } });
    world.formCluster();
    const [, wiped] = world.machines as [VirtualMachine, VirtualMachine];
    wiped.kill();
    wiped.wipe();
    wiped.start();
    const answers = joinAt(world, "n2");
    world.runUntil("an answer", () => answers.length > 0);
    expect(answers).toEqual(["-ERR failed to connect to cluster for join, please check log"]);
    expect(textOf(world.call("n1", ["RAFT.NODE", "ADD", "0", "n2:6379"]))).toBe(
      "-CLUSTERDOWN No raft leader: 1 of 2 voting nodes can be reached, and adding or replacing a node needs 2",
    );
  });
});

describe("a node with a wiped disk never votes under its old id, and founds no second cluster", () => {
  const line = { join: "n1,n2,n3", "bootstrap-expect": "3" };

  test.each([
    ["join", { join: "n1,n2,n3" }],
    ["bootstrap-expect", line],
    ["its old id", { ...line, id: "3" }],
  ] as const)("with %s", (_, settings) => {
    const world = new VirtualWorld({
      seed: 21,
      machines: 3,
      settingsOf: (name) => (name === "n3" ? settings : { ...line, id: name.slice(1) }),
    });
    for (const name of ["n1", "n2"]) world.machine(name).start();
    world.machine("n3").start();
    untilWhole(world);
    const oldId = idOf(world.machine("n3"));
    const wiped = world.machine("n3");
    wiped.kill();
    wiped.wipe();
    wiped.start();
    world.run(5000);
    world.expectCall(world.leader?.name ?? "", ["SET", "k", "v"], /^OK$/);
    expect(world.invariants.clusterIds.length).toBe(1);
    // Its old self has not been heard of for long: it takes that one's place by itself.
    untilWhole(world);
    expect(idOf(wiped)).not.toBe(oldId);
    expect(listedAt(world, "n3")).toBe(idOf(wiped));
    expect(world.leader?.process?.node.membership.usedNodeIds()).toContain(oldId);
  });

  test.each([
    ["IDENTITY_DAMAGED", "node/identity"],
    ["REPLACEMENT_DAMAGED", "replacement"],
  ])("nor one that does not know who it is: %s", (code, file) => {
    const codes: string[] = [];
    const failed = (_: VirtualMachine, error: Error & { code: string }): void => void codes.push(error.code);
    const world = new VirtualWorld({ seed: 23, machines: 3, settings: line, failed });
    for (const machine of world.machines) machine.start();
    untilWhole(world);
    const victim = world.machine("n3");
    victim.kill();
    victim.damage((disk) => {
      if (disk.read(`${dataPath}/${file}`) === null) disk.create(`${dataPath}/${file}`, 100).close();
      disk.damage(`${dataPath}/${file}`, 20, 1);
    });
    expect([victim.start(), codes]).toEqual([false, [code]]);
    expect(victim.disk.list(dataPath)).toContain("node");
  });

  test("nor does one whose leader is gone too, so that its vote would decide", () => {
    const world = new VirtualWorld({ seed: 22, machines: 3, settings: line });
    for (const machine of world.machines) machine.start();
    untilWhole(world);
    const { leader } = world;
    const [behind, wiped] = world.machines.filter((machine) => machine !== leader) as [
      VirtualMachine,
      VirtualMachine,
    ];
    behind.kill();
    world.expectCall(leader?.name ?? "", ["SET", "k", "v"], /^OK$/);
    leader?.cutPower();
    wiped.kill();
    wiped.wipe();
    behind.start();
    wiped.start();
    world.run(5000);
    expect([world.leader, world.invariants.clusterIds.length]).toEqual([undefined, 1]);
    leader?.start();
    world.runUntil(
      "the write",
      () => textOf(world.call(world.leader?.name ?? behind.name, ["GET", "k"])) === "v",
    );
  });
});
