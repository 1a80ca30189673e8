// Nodes that are started again at another address: they keep their id, their vote and their data, and the others and the
// clients learn where they are.

import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { type Counts, testHistories } from "../histories.ts";
import { idOf, stateOf } from "./node-lives.ts";
import { doctor, isStatusHealthy } from "../machines/operator-view.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { Settings } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { CheckedLoad } from "../workload/checked-load.ts";
import { sized } from "../../support/long-tests.ts";

function formed(seed: number, machines = 3, settings: Settings = {}): VirtualWorld {
  const world = new VirtualWorld({ seed, machines, settings });
  world.formCluster();
  return world;
}

/** Ends the process and starts it at `address`. */
function restartAt(world: VirtualWorld, machine: VirtualMachine, address: string): void {
  machine.kill();
  world.network.move(machine.name, address);
  machine.start();
}

/** Each node by the address where `machine` lists it. */
function listedBy(machine: VirtualMachine): Record<number, string> {
  return Object.fromEntries((machine.process?.node.slots() ?? []).map(({ id, host }) => [id, host]));
}

/** Waits until all nodes list all nodes where they are, and checks that they are the same ones. */
function untilAllListed(world: VirtualWorld, ids: readonly number[]): void {
  const expected = Object.fromEntries(
    world.machines.map(({ name }, at) => [ids[at], world.network.addressOf(name)]),
  );
  const isListed = (machine: VirtualMachine): boolean => Bun.deepEquals(listedBy(machine), expected);
  world.runUntil("all are listed where they are", () => world.machines.every(isListed));
  expect(world.machines.map(idOf)).toEqual([...ids]);
  world.settle();
  const { leader } = world;
  for (const machine of world.machines) {
    expect(stateOf(machine)).toBe("up");
    if (machine === leader || leader === undefined) continue;
    expect(textOf(world.call(machine.name, ["GET", "k"]))).toMatch(
      new RegExp(`^-MOVED \\d+ ${world.network.addressOf(leader.name)}:6379$`),
    );
  }
}

test("doctor and status report a node that announces another member's address, until that is corrected", async () => {
  const world = formed(1);
  const wrong = world.machine("n3");
  const restartWith = (addr) => {
    wrong.kill();
    wrong.reconfigure({ addr });
    wrong.start();
    world.run(4000);
  };
  restartWith("n1:6379");
  const texts = (await doctor(world, world.machine("n1"))).map(({ text }) => text);
  expect(texts).toContain("n3:6379 announces the address n1:6379, which another member announces too.");
  expect(isStatusHealthy(world, world.machine("n1"))).toBe(false);
  restartWith("n3:6379");
  expect(await doctor(world, world.machine("n1"))).toEqual([]);
});

describe("a node that comes back at another address", () => {
  test("is listed there when it is a follower, without an election", () => {
    const world = formed(1);
    const ids = world.machines.map(idOf);
    const term = world.leader?.process?.node.currentTerm;
    restartAt(world, world.machine("n3"), "m3");
    untilAllListed(world, ids);
    expect(world.leader?.process?.node.currentTerm).toBe(term ?? 0);
  });

  test("is listed there when it was the leader, though the others first send it to where it was", () => {
    const world = formed(3);
    const ids = world.machines.map(idOf);
    const sinceMs = world.time.nowMs;
    restartAt(world, world.machine("n1"), "m1");
    world.runUntil("it is listed", () =>
      world.machines.every((machine) => listedBy(machine)[ids[0]!] === "m1"),
    );
    // Sooner than an attempt to connect there is given up.
    expect(world.time.nowMs - sinceMs).toBeLessThan(1500);
    untilAllListed(world, ids);
  });

  test("is listed there when it is alone", () => {
    const world = formed(3, 1);
    const ids = world.machines.map(idOf);
    world.expectCall("n1", ["SET", "k", "v"], /^OK$/);
    restartAt(world, world.machine("n1"), "m1");
    untilAllListed(world, ids);
    world.expectCall("n1", ["GET", "k"], /^v$/);
  });

  test("is listed there when another has its old address, as after a swap", () => {
    const world = formed(4);
    const ids = world.machines.map(idOf);
    const [n2, n3] = [world.machine("n2"), world.machine("n3")];
    n2.kill();
    n3.kill();
    world.network.move("n2", "n3");
    world.network.move("n3", "n2");
    n2.start();
    n3.start();
    untilAllListed(world, ids);
  });

  test("is listed there when two of three have moved at once, and only the third has the newest entries", () => {
    const world = formed(5);
    const ids = world.machines.map(idOf);
    const leader = world.machine("n1");
    for (const name of ["n2", "n3"]) world.network.cut("n1", name);
    const client = world.connect("n1");
    client.send(["SET", "k", "v"], () => undefined);
    world.run(20);
    for (const machine of world.machines) machine.kill();
    world.network.heal();
    world.network.move("n2", "m2");
    world.network.move("n3", "m3");
    for (const machine of world.machines) machine.start();
    expect(leader.process?.node.raftStatus().log.currentIndex).toBeGreaterThan(
      world.machine("n2").process?.node.raftStatus().log.currentIndex ?? Infinity,
    );
    untilAllListed(world, ids);
  });

  test("is found through the option join when all have moved at once", () => {
    const world = formed(6, 3, { join: "m1" });
    const ids = world.machines.map(idOf);
    for (const machine of world.machines) machine.kill();
    for (const { name } of world.machines) world.network.move(name, name.replace("n", "m"));
    for (const machine of world.machines) machine.start();
    untilAllListed(world, ids);
  });

  test("is not listed where another member answers", () => {
    const world = formed(7);
    const [, n2 = 0, n3 = 0] = world.machines.map(idOf);
    const move = (...args: (string | number)[]): string =>
      textOf(world.call("n1", ["RAFT.NODE", "MOVE", ...args.map(String)]));
    expect(move(n3, "n2:6379")).toBe(`-ERR node ${n2} answers at this address`);
    expect(move(n3, "n1:6379")).toMatch(/^-ERR node \d+ answers at this address$/);
    expect(move(5, "n9:6379")).toBe("-ERR node id does not exist");
    expect(move(n3, "n3:6379")).toMatch(/^\[/);
    // What somebody says of a node that knows better is put right by that node.
    expect(move(n3, "n9:6379")).toMatch(/^\[/);
    world.runUntil("it says better", () => listedBy(world.machine("n1"))[n3] === "n3");
  });

  test("gets its address back that another was given while it was away", () => {
    const world = formed(8);
    const ids = world.machines.map(idOf);
    const [, n2 = 0] = ids;
    for (const name of ["n1", "n2"]) {
      world.network.cut(name, "n3");
      world.network.cut("n3", name);
    }
    world.run(3000);
    world.expectCall(world.leader?.name ?? "", ["RAFT.NODE", "MOVE", String(n2), "n3:6379"], /^\[/);
    world.network.heal();
    untilAllListed(world, ids);
  });
});

function movingUnderLoad(seed: number): Counts {
  const world = new VirtualWorld({ seed, machines: 3 });
  const random = new SeededRandom(world.random.uint32());
  world.formCluster();
  const ids = world.machines.map(idOf);
  const load = new CheckedLoad(world, 3);
  load.start();
  let moved = 0;
  let leadersMoved = 0;
  for (let round = 0; round < 4; round++) {
    world.run(random.below(800));
    // One stays where the others know it: else nobody could find anybody.
    const machine = world.machines[random.below(2)] as VirtualMachine;
    if (machine === world.leader) leadersMoved++;
    restartAt(world, machine, `m${++moved}`);
  }
  load.finish();
  untilAllListed(world, ids);
  return { moved, leadersMoved, acknowledged: load.counts.acknowledged / 50 };
}

testHistories(
  "nodes move under load, again before the cluster has heard of it",
  sized({ quick: 1, long: 2 }),
  movingUnderLoad,
);
