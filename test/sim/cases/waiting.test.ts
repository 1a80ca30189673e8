// Commands that wait for a key while links break, leaders change and snapshots take the place of entries: each client gets an
// answer, the right one if there is any.

import { expect, test } from "bun:test";
import { assert } from "../../../src/base/assert.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

function clusterOf(settings = {}, seed = 11): VirtualWorld {
  const world = new VirtualWorld({
    seed,
    machines: 3,
    settings: { "follower-proxy": "yes", ...settings },
  });
  world.formCluster();
  return world;
}

function leaderOf(world: VirtualWorld): VirtualMachine {
  assert(world.leader !== undefined, "a leader");
  return world.leader;
}

function othersThan(world: VirtualWorld, machine: VirtualMachine): [VirtualMachine, VirtualMachine] {
  const [first, second] = world.machines.filter((other) => other !== machine);
  assert(first !== undefined && second !== undefined, "a cluster of three");
  return [first, second];
}

/** Sends a command that waits over a connection of its own; the answer gets into the list. */
function wait(world: VirtualWorld, { name }: VirtualMachine, line: string): string[] {
  const answers: string[] = [];
  world.connect(name).send(line.split(" "), (reply) => answers.push(reply === null ? "lost" : textOf(reply)));
  world.run(100);
  expect(answers).toEqual([]);
  return answers;
}

function ask(world: VirtualWorld, { name }: VirtualMachine, line: string): string {
  return textOf(world.call(name, line.split(" ")));
}

test("consumers of a group wait on any node", () => {
  const world = clusterOf();
  expect(ask(world, leaderOf(world), "XGROUP CREATE s g $ MKSTREAM")).toBe("OK");
  const answers = world.machines.map((machine) =>
    wait(world, machine, `XREADGROUP GROUP g ${machine.name} BLOCK 0 STREAMS s >`),
  );
  for (const id of ["1-1", "2-2", "3-3"]) expect(ask(world, leaderOf(world), `XADD s ${id} f v`)).toBe(id);
  world.runUntil("all answers", () => answers.every(({ length }) => length > 0));
  expect(answers.map(([answer]) => /\d-\d/.exec(answer ?? "")?.[0])).toEqual(["1-1", "2-2", "3-3"]);
  world.settle();
});

test("the client that has waited longest is served first, on whichever node", () => {
  const world = clusterOf();
  const { machines } = world;
  const answers = [...machines, ...machines, ...machines].map((machine) =>
    wait(world, machine, "BLPOP none queue 0"),
  );
  const [writer] = othersThan(world, leaderOf(world));
  for (const machine of machines)
    expect(ask(world, machine, "INFO clients")).toContain("blocked_clients:3\r\n");
  for (const at of answers.keys()) expect(ask(world, writer, `RPUSH queue e${at}`)).toBe("1");
  world.runUntil("all answers", () => answers.every(({ length }) => length > 0));
  expect(answers).toEqual(answers.map((_, at) => [`[queue, e${at}]`]));
  expect(ask(world, writer, "EXISTS queue")).toBe("0");
  world.settle();
});

test("WAIT tells on how many other nodes the writes are", () => {
  const world = clusterOf();
  const leader = leaderOf(world);
  const talk = new Talk(world, leader.name, "SET a 1");
  expect(talk.ask("WAIT 2 5000", "WAITAOF 1 2 5000", "WAIT 3 100")).toEqual(["2", "[1, 2]", "2"]);
  for (const follower of othersThan(world, leader)) expect(ask(world, follower, "WAIT 2 0")).toBe("2");
  expect(talk.ask("MULTI", "WAIT 9 0", "EXEC")).toEqual(["OK", "QUEUED", "[2]"]);
});

test("a command goes on waiting when the links between its node and the leader break", () => {
  const world = clusterOf();
  const leader = leaderOf(world);
  const [follower] = othersThan(world, leader);
  const answers = wait(world, follower, "BLPOP k 0");
  const both = new Set([leader.name, follower.name]);
  while (world.network.breakOne(both));
  world.run(300);
  expect(leaderOf(world)).toBe(leader);
  expect(ask(world, leader, "RPUSH k a b")).toBe("2");
  world.runUntil("the answer", () => answers.length > 0);
  expect([answers[0], ask(world, leader, "LRANGE k 0 -1")]).toEqual(["[k, a]", "[b]"]);
});

test("a read behind a write of a leader that was replaced is not forgotten there", () => {
  const world = clusterOf({ "leader-wait-timeout": "5000" });
  const former = leaderOf(world);
  // The entry gets out; what the others say does not come back.
  for (const { name } of othersThan(world, former)) world.network.cut(name, former.name);
  const client = world.connect(former.name);
  const answers: string[] = [];
  for (const line of ["INCR n", "XREAD BLOCK 300 STREAMS s $"])
    client.send(line.split(" "), (reply) => answers.push(reply === null ? "lost" : textOf(reply)));
  world.runUntil("another leader", () => world.leader !== undefined && world.leader !== former);
  world.settle();
  world.run(1000);
  expect(answers).toEqual(["1", "(nil)"]);
});

// In some the former leader steps down by itself before, in others the snapshot unseats it.
test.each([1, 2, 3, 4])(
  "a command is asked anew when a snapshot has all that is known of it (seed %i)",
  (seed) => {
    const small = { "log-segment-size": "4kb", "log-max-file-size": "1kb", "leader-wait-timeout": "60000" };
    const world = clusterOf(small, seed);
    const former = leaderOf(world);
    const others = othersThan(world, former);
    const answers = [wait(world, former, "BLPOP k 0"), wait(world, former, "XREAD BLOCK 0 STREAMS s $")];
    const lastIndex = former.process?.node.member?.raft.lastIndex ?? 0;
    for (const { name } of others) {
      world.network.cut(name, former.name);
      world.network.cut(former.name, name);
      while (world.network.breakOne(new Set([former.name, name])));
    }
    world.runUntil("another leader", () => world.leader !== undefined && world.leader !== former);
    const leader = leaderOf(world);
    // Each takes a segment of its own.
    for (const length of [4096, 4096, 1]) ask(world, leader, `SET filling ${"x".repeat(length)}`);
    expect(ask(world, leader, "RAFT.DEBUG COMPACT")).toBe("OK");
    expect(leader.process?.node.member?.raft.firstIndex).toBeGreaterThan(lastIndex + 1);
    world.settle();
    expect(ask(world, leader, "XADD s 1-1 f v")).toBe("1-1");
    expect(ask(world, leader, "RPUSH k a")).toBe("1");
    world.runUntil("all answers", () => answers.every(({ length }) => length > 0));
    expect(answers.flat()).toEqual(["[k, a]", expect.stringContaining("1-1")]);
  },
);
