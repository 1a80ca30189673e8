// Options that are the cluster's (src/commands/server/settings.ts), in clusters that are upgraded, and whose leaders die.

import { expect, test } from "bun:test";
import { sharedSettingsLevel } from "../../../src/base/version.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

const older = sharedSettingsLevel - 1;
/** Between two looks of a node at its clocks: what is not announced, followers learn then. */
const periodMs = 50;

function worldOf(level = sharedSettingsLevel): VirtualWorld {
  const world = new VirtualWorld({ seed: 7, machines: 3 });
  for (const machine of world.machines) machine.featureLevel = level;
  world.formCluster();
  return world;
}

function limitsIn(world: VirtualWorld): string[] {
  return world.running.map(({ name }) => textOf(world.call(name, ["CONFIG", "GET", "maxmemory"])));
}

/** Each node's answer to CONFIG GET. */
function showing(...limits: readonly string[]): string[] {
  return limits.map((limit) => `[maxmemory, ${limit}]`);
}

function followersOf(world: VirtualWorld): VirtualMachine[] {
  return world.machines.filter((machine) => machine !== world.leader);
}

test("an option stays each node's own while one of them does not know better", () => {
  const world = worldOf(older);
  for (const [at, machine] of world.machines.entries()) {
    expect(limitsIn(world)).toEqual(showing("0", "0", "0"));
    world.expectCall(machine.name, ["CONFIG", "SET", "maxmemory", "5gb"], /^OK$/);
    expect(limitsIn(world)).toEqual(showing("0", "0", "0").with(at, ...showing("5368709120")));
    expect(textOf(world.call(world.leader?.name ?? "", ["RAFT.CONFIG", "RESET", "maxmemory"]))).toContain(
      `needs feature level ${sharedSettingsLevel}`,
    );
    machine.kill();
    machine.featureLevel = sharedSettingsLevel;
    machine.start();
    world.settle();
  }
  world.runUntil("the new level", () =>
    world.running.every(({ process }) => process?.node.raftStatus().clusterLevel === sharedSettingsLevel),
  );
  world.expectCall("n2", ["CONFIG", "SET", "maxmemory", "6gb"], /^OK$/);
  world.settle();
  expect(limitsIn(world)).toEqual(showing("6442450944", "6442450944", "6442450944"));
});

test("a follower that is told an option goes by it when it answers, and the others right then", () => {
  const world = worldOf();
  const [follower] = followersOf(world) as [VirtualMachine];
  world.run(1000);
  const startMs = world.time.nowMs;
  const client = world.connect(follower.name);
  const answers: string[] = [];
  for (const call of [
    ["SET", "maxmemory", "5gb"],
    ["GET", "maxmemory"],
  ])
    client.send(["CONFIG", ...call], (reply) => answers.push(reply === null ? "lost" : textOf(reply)));
  world.runUntil("both answers", () => answers.length === 2);
  expect(answers).toEqual(["OK", ...showing("5368709120")]);
  expect(world.time.nowMs - startMs).toBeLessThan(periodMs);
  expect(limitsIn(world)).toEqual(showing("5368709120", "5368709120", "5368709120"));
});

test("followers hear of changes of keys without waiting for a heartbeat", () => {
  const world = worldOf();
  const leader = world.leader?.name ?? "";
  /** As a rule: now and then a disk is slow. */
  const msUntilAllKnow = (): number => {
    const delays = Array.from({ length: 9 }, (_, at) => {
      world.expectCall(leader, ["DEL", "k"], /^[01]$/);
      // At various times between two ticks.
      world.run(1000 + 7 * at);
      world.expectCall(leader, ["SET", "k", "v"], /^OK$/);
      const startMs = world.time.nowMs;
      world.runUntil("the key on all nodes", () =>
        world.running.every(({ process }) => process?.node.keyspace?.db(0).peek("k") !== undefined),
      );
      return world.time.nowMs - startMs;
    });
    return delays.toSorted((a, b) => a - b)[4] ?? 0;
  };
  expect(msUntilAllKnow()).toBeLessThan(periodMs / 5);
});

test("an option that a follower is told while the leader dies reaches all nodes", () => {
  for (let pauseMs = 0; pauseMs < 8; pauseMs++) {
    const world = worldOf();
    const { leader } = world;
    const [follower] = followersOf(world) as [VirtualMachine];
    let answer = "";
    world.connect(follower.name).send(["CONFIG", "SET", "maxmemory", "5gb"], (reply) => {
      answer = reply === null ? "lost" : textOf(reply);
    });
    world.run(pauseMs);
    leader?.kill();
    world.runUntil("an answer", () => answer !== "");
    expect(answer).toBe("OK");
    leader?.start();
    world.settle();
    expect(limitsIn(world)).toEqual(showing("5368709120", "5368709120", "5368709120"));
  }
});
