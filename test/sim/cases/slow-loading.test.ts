// A node that is still loading answers probes, is not ready, and leaves leadership to the nodes that can serve.

import { expect, test } from "bun:test";
import { errors } from "../../../src/resp/errors.ts";
import { readiness } from "../../../src/web/health.ts";
import { long, sized } from "../../support/long-tests.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

const electionTimeoutMs = 300;

/** Three nodes, of which `n2` has a snapshot of a hundred chunks. */
function clusterOf(seed) {
  const world = new VirtualWorld({ seed, machines: 3, settings: { "follower-mode": "proxy" } });
  world.formCluster();
  new Talk(world, "n1").ask(...Array.from({ length: 100 }, (_, at) => `SETRANGE k${at} 70000 x`));
  world.settle();
  new Talk(world, "n2").ask("RAFT.DEBUG COMPACT");
  return world;
}

/** Restarts `n2`, which then needs over five election timeouts for its snapshot. */
function restartSlowly(world) {
  const slow = world.machine("n2");
  slow.kill();
  slow.loadingReadMs = { log: 0, snapshot: 8 };
  slow.start();
  world.runUntil("it follows the leader", () => slow.process.node.member.raft.leaderCommit > 0);
  world.run(100);
  return slow.process.node;
}

/** How long a write through `n3` takes. */
function writeMs(world) {
  const startMs = world.time.nowMs;
  expect(new Talk(world, "n3").ask("SET a 1")).toEqual(["OK"]);
  return world.time.nowMs - startMs;
}

long(
  test.each([
    ["is stopped", (world) => world.machine("n1").process.terminate(), electionTimeoutMs / 2],
    ["is killed", (world) => world.machine("n1").kill(), 2 * electionTimeoutMs],
    ["hangs", (world) => world.machine("n1").process.standStill(2000), 4 * electionTimeoutMs],
  ]),
)("when the leader %s, the follower that has its data takes over", (_, strike, limitMs) => {
  for (const seed of sized({ quick: [1], long: [1, 2, 3, 4, 5, 6] })) {
    const world = clusterOf(seed);
    const slow = restartSlowly(world);
    const term = slow.currentTerm;
    strike(world);
    world.runUntil("another leader", () => world.leader !== undefined && world.leader.name !== "n1", limitMs);
    expect([world.leader.name, world.leader.process.node.currentTerm]).toEqual(["n3", term + 1]);
    writeMs(world);
    expect(slow.isLoading).toBe(true);
  }
});

long(test)("a loading node that alone can win hands over as soon as another has its entries", () => {
  const world = clusterOf(1);
  const slow = restartSlowly(world);
  world.network.cut("n1", "n3");
  new Talk(world, "n1").ask("SET only 1");
  world.machine("n1").kill();
  expect(writeMs(world)).toBeLessThan(5 * electionTimeoutMs);
  expect([world.leader.name, slow.isLoading]).toEqual(["n3", true]);
  expect(new Talk(world, "n3").ask("GET only")).toEqual(["1"]);
  world.settle();
});

long(test)("leadership is not transferred to a loading node, and is once it has loaded", () => {
  const world = clusterOf(1);
  const slow = restartSlowly(world);
  const transfer = () => new Talk(world, "n1").ask(`RAFT.TRANSFER_LEADER ${slow.nodeId}`).join();
  expect(transfer()).toBe(`-${errors.transferTargetLoading}`);
  world.settle();
  expect(transfer()).toBe("OK");
});

test("a follower is ready only when it has applied what the leader has committed", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3, settings: { "append-req-max-size": "1kb" } });
  world.formCluster();
  const follower = world.machine("n3");
  follower.kill();
  const writer = new Talk(world, "n1");
  for (let count = 0; count < 50; count++) writer.ask(`SET k ${"v".repeat(1000)}`);
  const { commitIndex } = world.leader.process.node.member.raft;
  follower.start();
  const { node } = follower.process;
  let behindCount = 0;
  while (!readiness(node, "proxy").isWell) {
    if (node.stateError() === null && node.member.leader !== undefined) behindCount++;
    world.run(0.1);
  }
  expect(behindCount).toBeGreaterThan(0);
  expect(node.member.replica.stateMachine.appliedIndex).toBeGreaterThanOrEqual(commitIndex);
});

test("while its log is read, a node answers logins and PING, and nothing that needs its cluster", () => {
  const world = new VirtualWorld({ seed: 1, machines: 1, settings: { "leader-wait-timeout": "10000" } });
  world.formCluster();
  new Talk(world, "n1").ask("SET k v", "CONFIG SET requirepass p");
  const machine = world.machine("n1");
  machine.kill();
  machine.loadingReadMs = { log: 400, snapshot: 0 };
  machine.start();
  const talk = new Talk(world, "n1");
  const lines = ["PING", "AUTH p", "PING", "RAFT.CLUSTER INIT", "CONFIG SET maxmemory 1gb"];
  const loading = `-${errors.loading}`;
  expect(talk.ask(...lines)).toEqual([
    `-${errors.noAuth}`,
    "OK",
    "PONG",
    `-${errors.clusterAlreadyMember}`,
    loading,
  ]);
  expect(machine.process.node.member).toBeNull();
  expect(machine.process.node.raftStatus().loading).not.toBeNull();
  expect(readiness(machine.process.node, "proxy").text).toContain(errors.loading);
  expect(talk.ask("GET k")).toEqual(["v"]);
});

long(test)("a loading node does not answer from pins that it has yet to load", () => {
  const world = clusterOf(1);
  const questions = ["CLUSTER PINNEDPREFIXES", "CLUSTER PINNEDDBS", "CLUSTER KEYSLOT q:1"];
  expect(new Talk(world, "n1").ask("CLUSTER PINPREFIX q:", "CLUSTER PINDB 3")).toEqual(["OK", "OK"]);
  const answers = new Talk(world, "n1").ask(...questions);
  const node = restartSlowly(world);
  expect(new Talk(world, "n2").ask(...questions)).toEqual(
    questions.map(() => expect.stringContaining("LOADING")),
  );
  world.runUntil("it has its data", () => !node.isLoading);
  expect(new Talk(world, "n2").ask(...questions)).toEqual(answers);
});

test("a loading node does not call a password wrong that was set while it was down", () => {
  const world = clusterOf(1);
  new Talk(world, "n1").ask("ACL SETUSER old on >p +@all");
  world.run(1500);
  world.machine("n2").kill();
  new Talk(world, "n1").ask("ACL SETUSER new on >p +@all");
  restartSlowly(world);
  const logIn = () => new Talk(world, "n2").ask("AUTH old p", "AUTH new p", "HELLO 2 AUTH new wrong");
  const loading = expect.stringMatching(/^-LOADING /);
  expect(logIn()).toEqual(["OK", loading, loading]);
  world.settle();
  expect(logIn()).toEqual(["OK", "OK", expect.stringMatching(/^-WRONGPASS /)]);
});

test("a loading node does not deny that there is a password", () => {
  const world = clusterOf(1);
  restartSlowly(world);
  expect(new Talk(world, "n2").ask("AUTH p")[0]).toStartWith("-LOADING ");
  world.settle();
  expect(new Talk(world, "n2").ask("AUTH p")).toEqual([`-${errors.authWithoutPassword}`]);
});
