// Each change that a leader makes for `voter-count` and `dead-member-timeout`, and those that it must not make.

import { expect, test } from "bun:test";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

const deadMs = 2000;

/** Machines n1, n2, … join in this order. `roles` has the settings of those that are no plain data nodes. */
function formed(machines, roles = {}, settings = {}) {
  const world = new VirtualWorld({
    ...{ seed: 5, machines, settingsOf: (name) => roles[name] ?? {} },
    settings: { "voter-count": "3", "dead-member-timeout": String(deadMs), ...settings },
  });
  world.machines[0].start();
  world.expectCall("n1", ["RAFT.CLUSTER", "INIT"], /^OK /);
  for (const machine of world.machines.slice(1)) join(world, machine);
  return world;
}

function join(world, machine = world.addMachine()) {
  machine.start();
  world.expectCall(machine.name, ["RAFT.CLUSTER", "JOIN", "n1:6379"], /^OK$/);
  return machine;
}

const standingOf = ({ isSpare, staysLearner, voting }) =>
  voting ? "" : isSpare ? ":spare" : staysLearner ? ":replica" : ":learner";

/** The leader's members, as one text. */
function membersOf(world) {
  return world.leader?.process.node.member.members.map((each) => each.host + standingOf(each)).join(" ");
}

/** The members become these, and stay so. */
function expectMembers(world, expected) {
  world.runUntil(`the members are ${expected}`, () => membersOf(world) === expected);
  world.run(3 * deadMs + 6000);
  expect(membersOf(world)).toBe(expected);
}

const idOf = (world, name) => String(world.machine(name).process.node.nodeId);
const witness = { role: "witness" };

test("a spare replaces a dead voter after the timeout, and the voter leaves when it returns", () => {
  const world = formed(4);
  expectMembers(world, "n1 n2 n3 n4:spare");
  world.machine("n2").cutPower();
  world.run(deadMs / 2);
  expect(membersOf(world)).toBe("n1 n2 n3 n4:spare");
  world.runUntil("the replacement", () => membersOf(world) === "n1 n3 n4", deadMs + 5000);
  world.machine("n2").start();
  world.runUntil("n2 has left", () => world.machine("n2").hasLeft);
});

test("a dead voter stays until a spare of its role has joined", () => {
  const world = formed(4, { n3: witness, n5: witness });
  world.machine("n3").kill();
  expectMembers(world, "n1 n2 n3 n4:spare");
  join(world);
  expectMembers(world, "n1 n2 n4:spare n5");
});

test("a spare that is a witness replaces no data node, and fills no vacancy beside another witness", () => {
  const world = formed(4, { n3: witness, n4: witness });
  const id = idOf(world, "n2");
  world.machine("n2").kill();
  expectMembers(world, "n1 n2 n3 n4:spare");
  world.expectCall("n1", ["RAFT.NODE", "REMOVE", id], /^OK$/);
  expectMembers(world, "n1 n3 n4:spare");
});

test("without dead-member-timeout a spare only fills the place of a removed voter", () => {
  const world = formed(4, {}, { "dead-member-timeout": "0" });
  const id = idOf(world, "n2");
  world.machine("n2").kill();
  expectMembers(world, "n1 n2 n3 n4:spare");
  world.expectCall("n1", ["RAFT.NODE", "REMOVE", id], /^OK$/);
  expectMembers(world, "n1 n3 n4");
});

test("the voters follow a change of voter-count, and PROMOTE does not exceed it", () => {
  const world = formed(5, {}, { "voter-count": "0" });
  expectMembers(world, "n1 n2 n3 n4 n5");
  world.expectCall("n1", ["CONFIG", "SET", "voter-count", "3"], /^OK$/);
  expectMembers(world, "n1 n2 n3 n4:spare n5:spare");
  expect(textOf(world.call("n1", ["RAFT.NODE", "PROMOTE", idOf(world, "n4")]))).toContain("voter-count of 3");
  world.expectCall("n1", ["RAFT.NODE", "DEMOTE", idOf(world, "n4")], /^OK$/);
  world.expectCall("n1", ["CONFIG", "SET", "voter-count", "5"], /^OK$/);
  expectMembers(world, "n1 n2 n3 n4:replica n5");
});

test("a dead spare is removed, and a dead non-voting replica only for one that has joined since", () => {
  const replica = { voting: "no" };
  const world = formed(7, { n5: replica, n6: replica, n7: replica, n8: replica });
  world.run(1000);
  for (const name of ["n4", "n5", "n6"]) world.machine(name).kill();
  expectMembers(world, "n1 n2 n3 n5:replica n6:replica n7:replica");
  join(world);
  expectMembers(world, "n1 n2 n3 n6:replica n7:replica n8:replica");
});

test("voter-count has no effect below its feature level", () => {
  expectMembers(formed(4, {}, { "max-feature-level": "16" }), "n1 n2 n3 n4");
});

test("a removed node that knows none of the members learns of its removal through join", () => {
  const world = formed(3, {}, { "dead-member-timeout": "600" });
  world.machine("n3").kill();
  for (const [gone, expected] of [
    [null, "n1 n2 n4"],
    ["n2", "n1 n4 n5"],
    ["n1", "n4 n5 n6"],
  ]) {
    join(world);
    if (gone !== null) world.machine(gone).kill();
    expectMembers(world, expected);
  }
  const term = world.leader.process.node.currentTerm;
  world.machine("n3").reconfigure({ join: "n5:6379" });
  world.machine("n3").start();
  world.runUntil("n3 has left", () => world.machine("n3").hasLeft);
  expect(world.leader.process.node.currentTerm).toBe(term);
});

/** Sends SIGTERM to the machines at one moment, and returns how long they take to exit. */
function terminate(world, names) {
  const machines = names.map((name) => world.machine(name));
  const startMs = world.time.nowMs;
  for (const { process } of machines) process.terminate();
  world.runUntil("they have exited", () => machines.every(({ isRunning }) => !isRunning), 30_000);
  return world.time.nowMs - startMs;
}

describe.each(["yes", "no"])("with leave-on-shutdown %s", (leaves) => {
  const settings = { "leave-on-shutdown": leaves, "dead-member-timeout": "0" };
  const left = (names) => (leaves === "yes" ? [] : names.map((name) => `${name}:spare`));

  test.each([
    [["n1", "n2"], ["n3"]],
    [["n2", "n3"], ["n1"]],
  ])("the voters %p shut down together, and each hands its vote to a spare", (names, staying) => {
    const world = formed(5, {}, settings);
    world.run(1000);
    expect(terminate(world, names)).toBeLessThan(3000);
    expectMembers(world, [...[...left(names), ...staying].toSorted(), "n4", "n5"].join(" "));
    world.expectCall(world.leader.name, ["INCR", "k"], /^1$/);
  });

  test("voters that shut down wait for the spares that have yet to answer the new leader", () => {
    const world = formed(5, {}, settings);
    world.run(1000);
    const stallMs = world.machine("n1").process.config.get("election-timeout") / 2;
    for (const name of ["n4", "n5"]) world.machine(name).process.standStill(stallMs);
    terminate(world, ["n1", "n2"]);
    expectMembers(world, [...left(["n1", "n2"]), "n3", "n4", "n5"].join(" "));
  });

  test("a spare that shuts down with a voter does not get its vote", () => {
    const world = formed(5, {}, settings);
    world.run(1000);
    terminate(world, ["n4", "n2"]);
    expectMembers(world, ["n1", ...left(["n2"]), "n3", ...left(["n4"]), "n5"].join(" "));
  });
});

test.each(["n1", "n2"])("%s gets its vote back after a restart, and the witness keeps its own", (name) => {
  const world = formed(4, { n3: witness }, { "dead-member-timeout": "0" });
  world.run(1000);
  terminate(world, [name]);
  expect(membersOf(world)).toBe("n1 n2 n3 n4".replace(name, `${name}:spare`));
  world.machine(name).start();
  expectMembers(world, "n1 n2 n3 n4:spare");
});

test("a voter that returns with an empty disk keeps its position before the spare", () => {
  const world = formed(4, {}, { "dead-member-timeout": "0" });
  world.machine("n2").kill();
  world.machine("n2").wipe();
  join(world, world.machine("n2"));
  expectMembers(world, "n1 n2 n3 n4:spare");
});

test("a cluster with spares that is stopped as a whole starts again with all writes", () => {
  const world = formed(5, {}, { "dead-member-timeout": "0" });
  world.expectCall("n1", ["INCR", "k"], /^1$/);
  world.run(1000);
  expect(terminate(world, ["n1", "n2", "n3", "n4", "n5"])).toBeLessThan(5000);
  world.settle();
  world.expectCall(world.leader.name, ["INCR", "k"], /^2$/);
  expect(membersOf(world).match(/:spare/g)).toHaveLength(2);
});

test("a leader that shuts down does not wait for a spare that is down", () => {
  const world = formed(4, {}, { "dead-member-timeout": "0" });
  world.machine("n4").kill();
  world.run(2000);
  const timeoutMs = world.leader.process.config.get("election-timeout");
  expect(terminate(world, [world.leader.name])).toBeLessThan(timeoutMs);
});

test("a voter does not wait for a spare that is down, or for one of another role", () => {
  const world = formed(5, { n5: witness }, { "dead-member-timeout": "0" });
  world.machine("n4").kill();
  world.run(2000);
  expect(terminate(world, ["n2"])).toBeLessThan(500);
  expectMembers(world, "n1 n2 n3 n4:spare n5:spare");
});

test("a witness hands its vote over while a data node is down, which a spare then replaces", () => {
  const world = formed(5, { n3: witness, n4: witness });
  world.run(1000);
  world.machine("n2").cutPower();
  world.run(deadMs / 2);
  expect(terminate(world, ["n3"])).toBeLessThan(deadMs / 4);
  expectMembers(world, "n1 n4 n5");
});

test("with two witnesses among four voters, a spare replaces a dead data node", () => {
  const world = formed(6, { n3: witness, n4: witness }, { "voter-count": "4" });
  expectMembers(world, "n1 n2 n3 n4 n5:spare n6:spare");
  world.machine("n2").cutPower();
  expectMembers(world, "n1 n3 n4 n5 n6:spare");
});

test("a dead data node loses its vote to the spare, and not a witness that restarts meanwhile", () => {
  const world = formed(7, { n4: witness, n5: witness, n6: witness }, { "voter-count": "6" });
  world.run(1000);
  world.machine("n2").kill();
  world.run(0.6 * deadMs);
  world.machine("n6").kill();
  world.run(0.6 * deadMs);
  world.machine("n6").start();
  expectMembers(world, "n1 n3 n4 n5 n6 n7");
});

test("with two witnesses among four voters, a third one gets its vote only after a dead one has gone", () => {
  const world = formed(5, { n3: witness, n4: witness, n5: witness }, { "voter-count": "4" });
  world.run(1000);
  expect(terminate(world, ["n3"])).toBeLessThan(500);
  expectMembers(world, "n1 n2 n4 n5");
});

test("with too many voters, one that is down loses its vote before one that is only behind", () => {
  const world = formed(5, {}, { "voter-count": "5", "dead-member-timeout": "0" });
  const [, down, , , behind] = world.machines;
  world.run(1000);
  down.kill();
  world.run(1000);
  world.network.throttle("n1", behind.name, 3);
  world.expectCall("n1", ["SET", "k", "v".repeat(1_000_000)], /^OK$/);
  world.run(800);
  world.expectCall("n1", ["CONFIG", "SET", "voter-count", "4"], /^OK$/);
  expectMembers(world, "n1 n2:spare n3 n4 n5");
});

test("with too many voters, one that has died a moment ago loses its vote", () => {
  const world = formed(5, {}, { "voter-count": "5", "dead-member-timeout": "0" });
  world.run(1000);
  world.machine("n2").kill();
  world.run(20);
  world.expectCall("n1", ["CONFIG", "SET", "voter-count", "4"], /^OK$/);
  expectMembers(world, "n1 n2:spare n3 n4 n5");
});

test.each([{}, { n5: witness }])(
  "with too many voters, those that have hung for a moment lose their votes: %j",
  (roles) => {
    const world = formed(5, roles, { "voter-count": "5", "dead-member-timeout": "0" });
    world.run(1000);
    for (const name of ["n2", "n3"]) world.machine(name).process.standStill(60_000);
    world.expectCall("n1", ["CONFIG", "SET", "voter-count", "3"], /^OK$/);
    expectMembers(world, "n1 n2:spare n3:spare n4 n5");
  },
);

test("a voter hands its vote over at once although another has just hung", () => {
  const world = formed(4, {}, { "election-timeout": "5000", "dead-member-timeout": "0" });
  world.run(1000);
  world.machine("n2").process.standStill(60_000);
  expect(terminate(world, ["n3"])).toBeLessThan(1000);
  expect(membersOf(world)).toBe("n1 n2 n3:spare n4");
});

test("a spare whose link is lost succeeds no voter", () => {
  const world = formed(4, {}, { "election-timeout": "5000", "dead-member-timeout": "0" });
  world.run(1000);
  world.machine("n4").kill();
  world.run(20);
  expect(terminate(world, ["n3"])).toBeLessThan(1000);
  expect(membersOf(world)).toBe("n1 n2 n3 n4:spare");
});

test("a spare that has just hung gets no vote from a voter that shuts down", () => {
  const world = formed(5, {}, { "dead-member-timeout": "0" });
  world.run(1000);
  world.machine("n4").process.standStill(60_000);
  terminate(world, ["n3"]);
  expect(membersOf(world)).toBe("n1 n2 n3:spare n4:spare n5");
});

test("a voter that shuts down keeps its vote while voters that have just hung leave no majority without it", () => {
  const world = formed(6, { n6: witness }, { "voter-count": "5", "dead-member-timeout": "0" });
  world.run(1000);
  for (const name of ["n2", "n3"]) world.machine(name).process.standStill(60_000);
  world.expectCall("n1", ["CONFIG", "SET", "voter-count", "3"], /^OK$/);
  terminate(world, ["n5"]);
  world.expectCall("n1", ["INCR", "k"], /^1$/);
});
