// Reads that a proxying follower answers itself, case by case: from a state that is new enough, in its clients' order, and
// through the proxy where it cannot.

import { describe, expect, test } from "bun:test";
import { assert } from "../../../src/base/assert.ts";
import type { ClusterMember } from "../../../src/node/member/cluster-member.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

/** Ticks and heartbeats are so far apart that no read can have waited for one. */
const slowBeat = { "periodic-interval": "1000", "request-timeout": "1000", "election-timeout": "5000" };

function clusterOf(machines: number, settings = {}): VirtualWorld {
  const world = new VirtualWorld({ seed: 3, machines, settings: { "follower-proxy": "yes", ...settings } });
  world.formCluster();
  return world;
}

function followersOf(world: VirtualWorld): VirtualMachine[] {
  return world.machines.filter((machine) => machine !== world.leader);
}

function memberOn(machine: VirtualMachine | undefined): ClusterMember {
  const member = machine?.process?.node.member ?? null;
  assert(member !== null, "a member at work");
  return member;
}

function followerOf(world: VirtualWorld): VirtualMachine {
  const [follower] = followersOf(world);
  assert(follower !== undefined, "a follower");
  return follower;
}

/** Sends commands over one connection at once, and gives all answers and how long the last one took. */
function sendAll(world: VirtualWorld, target: string, ...commands: string[]): [string[], number] {
  const client = world.connect(target);
  const startMs = world.time.nowMs;
  const answers: string[] = [];
  for (const command of commands)
    client.send(command.split(" "), (reply) => answers.push(reply === null ? "lost" : textOf(reply)));
  world.runUntil("all answers", () => answers.length === commands.length);
  return [answers, world.time.nowMs - startMs];
}

describe("a proxying follower", () => {
  for (const machines of [2, 3, 5]) {
    test(`of ${machines} nodes reads what was acknowledged just before, without the proxy or a tick`, () => {
      const world = clusterOf(machines, slowBeat);
      const leader = world.leader?.name ?? "";
      for (let round = 0; round < 20; round++) {
        expect(textOf(world.call(leader, ["SET", "k", String(round)]))).toBe("OK");
        for (const { name } of followersOf(world)) {
          const [answers, tookMs] = sendAll(world, name, "GET k");
          expect(answers).toEqual([String(round)]);
          expect(tookMs).toBeLessThan(200);
        }
      }
      for (const follower of followersOf(world)) {
        const { followerReads, proxyOrigin } = memberOn(follower);
        expect([followerReads.answered, proxyOrigin.requests]).toEqual([20, 0]);
      }
    });
  }

  test("keeps the order of a client's reads and writes in one pipeline", () => {
    const world = clusterOf(3);
    const follower = followerOf(world);
    const [answers] = sendAll(world, follower.name, "GET k", "INCR k", "GET k", "INCR k", "GET k", "PING");
    expect(answers).toEqual(["(nil)", "1", "1", "2", "2", "PONG"]);
    expect(memberOn(follower).followerReads.answered).toBe(0);
  });

  test("lets a write wait for the reads before it that are under way", () => {
    const world = clusterOf(3);
    const follower = followerOf(world);
    const client = world.connect(follower.name);
    const answers: string[] = [];
    const ask = (...args: string[]): void =>
      client.send(args, (reply) => answers.push(reply === null ? "lost" : textOf(reply)));
    for (let round = 0; round < 30; round++) {
      ask("GET", "k");
      // Within this the question leaves, and its answer may come or not.
      world.run(0.2 + world.random.below(10) / 10);
      ask("INCR", "k");
      world.runUntil("both answers", () => answers.length === 2);
      expect(answers.splice(0)).toEqual([round === 0 ? "(nil)" : String(round), String(round + 1)]);
    }
    expect(memberOn(follower).followerReads.answered).toBeGreaterThan(15);
  });

  test("shows no key whose deadline has passed, though no entry has expired it", () => {
    const world = clusterOf(3, slowBeat);
    const follower = followerOf(world);
    expect(textOf(world.call(follower.name, ["SET", "k", "v", "PX", "300"]))).toBe("OK");
    const { proxyOrigin, followerReads } = memberOn(follower);
    expect(sendAll(world, follower.name, "GET k")[0]).toEqual(["v"]);
    expect([followerReads.answered, proxyOrigin.requests]).toEqual([1, 1]);
    world.run(350);
    expect(sendAll(world, follower.name, "GET k", "DBSIZE", "GET other")[0]).toEqual(["(nil)", "0", "(nil)"]);
    expect([followerReads.answered, proxyOrigin.requests]).toEqual([1, 4]);
  });

  test("asks the next leader when the one that it asked is gone", () => {
    const world = clusterOf(3);
    const follower = followerOf(world);
    expect(textOf(world.call(follower.name, ["SET", "k", "v"]))).toBe("OK");
    const client = world.connect(follower.name);
    const answers: string[] = [];
    world.run(20);
    client.send(["GET", "k"], (reply) => answers.push(reply === null ? "lost" : textOf(reply)));
    // The question is on its way.
    world.run(0.2);
    world.leader?.kill();
    world.runUntil("an answer", () => answers.length > 0);
    expect(answers).toEqual(["v"]);
  });

  test("that lags leaves its reads to the leader, and takes them up again when it has caught up", () => {
    const world = clusterOf(3);
    const follower = followerOf(world);
    const { raft, followerReads, proxyOrigin } = memberOn(follower);
    // A new connection would first wait for its login to be confirmed.
    const talk = new Talk(world, follower.name, "PING");
    world.run(50);
    const read = (): [string[], number] => {
      const startMs = world.time.nowMs;
      return [talk.ask("GET k"), world.time.nowMs - startMs];
    };
    const step = raft.step.bind(raft);
    raft.step = (message, nowMs) =>
      message.kind === "AppendEntries" && message.entries.length > 0 ? null : step(message, nowMs);
    expect(textOf(world.call(world.leader?.name ?? "", ["SET", "k", "new"]))).toBe("OK");
    const [first, firstMs] = read();
    const [second, secondMs] = read();
    expect([first, second]).toEqual([["new"], ["new"]]);
    // The first has waited for the entry, the second has not.
    expect(firstMs).toBeGreaterThanOrEqual(50);
    expect(secondMs).toBeLessThan(50);
    expect([followerReads.answered, proxyOrigin.requests]).toEqual([0, 2]);
    raft.step = step;
    world.run(2000);
    expect(sendAll(world, follower.name, "GET k")[0]).toEqual(["new"]);
    expect([followerReads.answered, proxyOrigin.requests]).toEqual([1, 2]);
  });
});
