// Non-voting replicas, promotion and demotion, and `leader-priority`.

import { textOf } from "../world/virtual-client.ts";
import { expect, test } from "bun:test";
import { memberRolesLevel } from "../../../src/base/version.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

function worldWith(machines, settings) {
  const settingsOf = (name) => ({ "follower-mode": "proxy", ...settings[name] });
  const world = new VirtualWorld({ seed: 7, machines, settingsOf });
  world.formCluster();
  return world;
}

const statusOf = (world, name) => world.machine(name).process.node.raftStatus();
const idOf = (world, name) => String(statusOf(world, name).nodeId);
const awaitLeader = (world, name) => world.runUntil(`${name} leads`, () => world.leader?.name === name);

test("a non-voting replica serves reads, stays one, and counts for no majority", () => {
  const world = worldWith(5, { n4: { voting: "no" }, n5: { voting: "no" } });
  world.expectCall("n4", ["SET", "k", "1"], /^OK$/);
  world.expectCall("n5", ["GET", "k"], /^1$/);
  world.machine("n4").kill();
  world.machine("n4").start();
  world.run(3000);
  world.expectCall("n4", ["INFO", "raft"], /raft_is_voting:no\r\nraft_is_promotable:no/);
  world.expectCall("n4", ["GET", "k"], /^1$/);
  world.expectCall("n1", ["RAFT.TRANSFER_LEADER", idOf(world, "n4")], /is a non-voting replica/);
  world.expectCall("n4", ["CLUSTER", "FAILOVER"], /is a non-voting replica/);
  for (const name of ["n3", "n4", "n5"]) world.machine(name).kill();
  world.expectCall("n1", ["SET", "k", "2"], /^OK$/);
  for (const name of ["n4", "n5"]) world.machine(name).start();
  world.machine("n2").kill();
  world.expectCall("n1", ["SET", "k", "3"], /^-/);
  world.run(3000);
  expect(world.leader).toBeUndefined();
  world.expectCall("n4", ["GET", "k"], /^-CLUSTERDOWN/);
});

test("members are promoted and demoted, the leader too, but not the last voter", () => {
  const world = worldWith(2, { n2: { voting: "no" } });
  world.expectCall("n1", ["RAFT.NODE", "DEMOTE", idOf(world, "n1")], /last voting node/);
  for (let count = 0; count < 2; count++) {
    world.expectCall("n1", ["RAFT.NODE", "PROMOTE", idOf(world, "n2")], /^OK$/);
    world.settle();
  }
  expect(statusOf(world, "n2").voting).toBe(true);
  world.expectCall("n1", ["RAFT.NODE", "DEMOTE", idOf(world, "n1")], /^OK$/);
  awaitLeader(world, "n2");
  world.run(3000);
  expect(statusOf(world, "n1")).toMatchObject({ voting: false, staysLearner: true, votingNodeCount: 1 });
  world.expectCall("n1", ["INCR", "k"], /^1$/);
  world.expectCall("n2", ["RAFT.NODE", "DEMOTE", "12345"], /does not exist/);
});

test("a voter without which no majority answers is not demoted", () => {
  const world = worldWith(3, {});
  world.machine("n3").kill();
  world.run(500);
  world.expectCall("n1", ["RAFT.NODE", "DEMOTE", idOf(world, "n2")], /^-TRYAGAIN node \d+ is needed/);
});

test("the role survives a snapshot, and passes to a node that rejoins with an empty disk", () => {
  const world = worldWith(4, {});
  world.expectCall("n1", ["RAFT.NODE", "DEMOTE", idOf(world, "n4")], /^OK$/);
  world.machine("n4").kill();
  world.machine("n4").wipe();
  for (const name of ["n1", "n2", "n3"]) {
    world.expectCall(name, ["SAVE"], /^OK$/);
    world.machine(name).kill();
  }
  world.settle();
  world.expectCall("n4", ["RAFT.CLUSTER", "JOIN", "n1:6379"], /^OK$/);
  world.run(3000);
  expect(statusOf(world, "n4")).toMatchObject({ staysLearner: true, nodeCount: 4, loading: null });
});

test("below its feature level, no member becomes non-voting", () => {
  const world = worldWith(2, { n1: { "max-feature-level": String(memberRolesLevel - 1) } });
  world.expectCall(
    "n1",
    ["RAFT.NODE", "DEMOTE", idOf(world, "n2")],
    /'raft.node\|demote' needs feature level/,
  );
  world.expectCall("n1", ["CHANGEFEED", "CREATE", "f"], /'changefeed\|create' needs feature level/);
  world.expectCall("n1", ["RAFT.NODE", "ADD-NONVOTING", "5", "n9:6379"], /needs feature level/);
});

test("a non-voting node neither bootstraps a cluster nor counts among the expected nodes", () => {
  const settings = { join: "n1:6379,n2:6379,n3:6379", "bootstrap-expect": "2" };

  const world = new VirtualWorld({
    seed: 7,
    machines: 3,
    settings,
    settingsOf: (name) => ({ voting: name === "n1" ? "no" : "yes" }),
  });
  for (const name of ["n1", "n2"]) world.machine(name).start();
  world.run(2000);
  expect(world.leader).toBeUndefined();
  world.expectCall("n1", ["RAFT.CLUSTER", "INIT"], /voting no/);
  world.machine("n3").start();
  world.runUntil("n1 joins", () => statusOf(world, "n1").staysLearner);
});

test("leadership returns to the preferred nodes, and stays among them", () => {
  const preferred = { "leader-priority": "10" };
  const world = worldWith(5, { n4: preferred, n5: preferred });
  const isPreferred = () => ["n4", "n5"].includes(world.leader?.name);
  world.runUntil("a preferred leader", isPreferred);
  world.run(2000);
  for (let count = 0; count < 4; count++) {
    const { name } = world.leader;
    world.expectCall(name, ["RAFT.TRANSFER_LEADER"], /^OK$/);
    awaitLeader(world, name === "n4" ? "n5" : "n4");
    world.run(500);
  }
  const { currentTerm } = statusOf(world, "n1");
  world.run(10_000);
  expect(statusOf(world, "n1").currentTerm).toBe(currentTerm);
  for (const name of ["n4", "n5"]) world.machine(name).kill();
  world.runUntil("another leader", () => world.leader !== undefined);
  world.machine("n5").start();
  awaitLeader(world, "n5");
  world.expectCall("n2", ["CONFIG", "SET", "leader-priority", "11"], /^OK$/);
  awaitLeader(world, "n2");
});

test("below its feature level, leader-priority has no effect", () => {
  const world = worldWith(3, { n1: { "max-feature-level": String(memberRolesLevel - 1) } });
  world.expectCall("n2", ["CONFIG", "SET", "leader-priority", "10"], /^OK$/);
  world.run(12_000);
  expect(world.leader.name).toBe("n1");
});

test("the preferred node of an idle cluster takes over after two election timeouts", () => {
  const world = new VirtualWorld({ seed: 7, machines: 3, settings: { "election-timeout": "2000" } });
  world.formCluster();
  world.run(5000);
  world.expectCall("n2", ["CONFIG", "SET", "leader-priority", "10"], /^OK$/);
  world.run(4500);
  expect(world.leader.name).toBe("n2");
});

test("the preferred node takes over although its last sync took 20 ms", () => {
  const world = worldWith(3, {});
  const machine = world.machine("n2");
  machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 20, backgroundMsMax: 21, loopMsMax: 21 };
  world.expectCall("n1", ["SET", "k", "1"], /^OK$/);
  world.run(100);
  world.expectCall("n2", ["CONFIG", "SET", "leader-priority", "10"], /^OK$/);
  world.run(12_000);
  expect(world.leader.name).toBe("n2");
});

test.each([
  ["PROMOTE", "a demotion"],
  ["DEMOTE", "a promotion"],
  ["REMOVE", "a new node"],
])("a leader that was replaced unawares does not answer %s from before %s", (change) => {
  const patient = { "election-timeout": "20000" };
  const world = worldWith(5, { n1: patient, n5: { voting: "no" } });
  const id = { PROMOTE: idOf(world, "n4"), DEMOTE: idOf(world, "n5"), REMOVE: "12345" }[change];
  for (const other of ["n2", "n3", "n4", "n5"]) {
    world.network.cut("n1", other);
    world.network.cut(other, "n1");
  }
  const successor = () => ["n2", "n3", "n4"].find((name) => statusOf(world, name).role === "leader");
  world.runUntil("another leader", () => successor() !== undefined);
  world.run(500);
  const missed = { PROMOTE: ["DEMOTE", id], DEMOTE: ["PROMOTE", id], REMOVE: ["ADD", id, "n9:6379"] }[change];
  world.expectCall(successor(), ["RAFT.NODE", ...missed], /^[^-]/);
  expect(statusOf(world, "n1").role).toBe("leader");
  const replies = [];
  world.connect("n1").send(["RAFT.NODE", change, id], (reply) => replies.push(textOf(reply)));
  world.run(500);
  world.network.heal();
  world.runUntil("the reply", () => replies.length > 0);
  expect(replies).toEqual(["-CLUSTERDOWN No raft leader"]);
});
