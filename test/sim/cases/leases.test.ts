// Reads by lease, case by case: who is asked, what a leader answers that stood still, and how soon one that died is replaced.

import { describe, expect, test } from "bun:test";
import { assert } from "../../../src/base/assert.ts";
import { ruleLevels } from "../../../src/base/level-rules.ts";
import type { Raft } from "../../../src/raft/raft.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

const electionTimeoutMs = 1000;
const settings = { "quorum-reads": "lease", "election-timeout": String(electionTimeoutMs) };

function clusterOf(machines: number, more = {}, featureLevel = ruleLevels.grantsLeases): VirtualWorld {
  const world = new VirtualWorld({ seed: 13, machines, settings: { ...settings, ...more } });
  for (const machine of world.machines) machine.featureLevel = featureLevel;
  // A delayed message would let a lease end.
  world.network.character = { ...world.network.character, slowEvery: 0 };
  world.formCluster();
  return world;
}

function raftOn(machine: VirtualMachine | undefined): Raft {
  const raft = machine?.process?.node.member?.raft;
  assert(raft !== undefined, "a member at work");
  return raft;
}

function get(world: VirtualWorld, { name }: VirtualMachine): string {
  return textOf(world.call(name, ["GET", "k"]));
}

function leaderOf(world: VirtualWorld): VirtualMachine {
  const { leader } = world;
  assert(leader !== undefined, "a leader");
  return leader;
}

describe("a leader with quorum-reads lease", () => {
  test("answers most reads without asking anybody", () => {
    const world = clusterOf(3);
    const leader = leaderOf(world);
    const raft = raftOn(leader);
    const requestRead = raft.requestRead.bind(raft);
    let asked = 0;
    raft.requestRead = (nowMs) => {
      asked++;
      return requestRead(nowMs);
    };
    for (let count = 0; count < 200; count++) expect(get(world, leader)).toBe("(nil)");
    expect(asked).toBeLessThan(10);
  });

  test("answers a single read as it comes, but for what has to wait, and those of a pipeline in their turn", () => {
    const world = clusterOf(3);
    const leader = leaderOf(world);
    const node = leader.process?.node;
    assert(node !== undefined, "a process");
    const { reads } = node.member!.replica;
    const answerAtOnce = reads.answerAtOnce.bind(reads);
    let submitted = 0;
    reads.answerAtOnce = (submission) => {
      const isAnswered = answerAtOnce(submission);
      if (isAnswered) submitted--;
      return isAnswered;
    };
    /** How many of the reads have waited for their turn, and all answers. */
    const submittedBy = (...commands: string[]): [number, string[]] => {
      const answers: string[] = [];
      submitted = commands.filter((command) => command.startsWith("GET")).length;
      const client = world.connect(leader.name);
      for (const command of commands)
        client.send(command.split(" "), (reply) => answers.push(reply === null ? "lost" : textOf(reply)));
      world.runUntil("all answers", () => answers.length === commands.length);
      return [submitted, answers];
    };
    submittedBy("GET k");
    expect(submittedBy("GET k")).toEqual([0, ["(nil)"]]);
    expect(submittedBy("SET k v PX 20", "GET k")).toEqual([1, ["OK", "v"]]);
    const { expireAtMs } = node.keyspace!.db(0).peek("k")!;
    const msLeft = (): number => expireAtMs - leader.process!.clock.wallMs();
    world.run(msLeft() - 5);
    submittedBy("GET other");
    // No entry has expired it yet.
    world.run(msLeft());
    expect(submittedBy("GET k")).toEqual([1, ["(nil)"]]);
  });

  test("asks a majority each time while a member does not know promises", () => {
    const world = clusterOf(3, {}, ruleLevels.grantsLeases - 1);
    const leader = leaderOf(world);
    for (let count = 0; count < 20; count++) expect(get(world, leader)).toBe("(nil)");
    expect(raftOn(leader).leaseEndMs).toBe(0);
    expect(raftOn(leader).confirmedRound).toBeGreaterThanOrEqual(20);
  });

  test("names followers their read index without a round", () => {
    const world = clusterOf(5, { "follower-proxy": "yes" });
    const leader = leaderOf(world);
    expect(get(world, leader)).toBe("(nil)");
    // The followers save their first lease grants.
    world.run(5);
    const { confirmedRound } = raftOn(leader);
    const follower = world.machines.find((machine) => machine !== leader);
    for (let count = 0; count < 100; count++) expect(get(world, follower as VirtualMachine)).toBe("(nil)");
    expect(raftOn(leader).confirmedRound).toBeLessThan(confirmedRound + 3);
  });

  test("answers nothing old that was asked while it stood still", () => {
    const world = clusterOf(3);
    const leader = leaderOf(world);
    world.expectCall(leader.name, ["SET", "k", "old"], /^OK$/);
    expect(get(world, leader)).toBe("old");
    leader.process?.standStill(60_000);
    world.runUntil("another leader", () => world.leader !== undefined && world.leader !== leader, 5000);
    world.expectCall(leaderOf(world).name, ["SET", "k", "new"], /^OK$/);
    const answers: string[] = [];
    const client = world.connect(leader.name);
    client.send(["GET", "k"], (reply) => answers.push(reply === null ? "lost" : textOf(reply)));
    world.run(10);
    leader.process?.goOn();
    world.runUntil("an answer", () => answers.length === 1, 5000);
    expect(answers[0]).not.toBe("old");
  });

  test("that dies is replaced once the promises are over, and at once when nobody reads", () => {
    const replacedAfterMs = (isRead: boolean): number => {
      const world = clusterOf(3);
      world.run(2 * electionTimeoutMs);
      const leader = leaderOf(world);
      if (isRead) for (let count = 0; count < 5; count++) get(world, leader);
      const killedMs = world.time.nowMs;
      leader.kill();
      world.runUntil("another leader", () => world.leader !== undefined, 5000);
      return world.time.nowMs - killedMs;
    };
    expect(replacedAfterMs(false)).toBeLessThan(70);
    expect(replacedAfterMs(true)).toBeLessThan(electionTimeoutMs / 40 + 70);
  });
});
