// Which folders with the files of earlier nodes a node deletes, and what it says about the others.

import { expect, test } from "bun:test";
import { long, sized } from "../../support/long-tests.ts";
import { dataPath } from "../world/virtual-process.ts";
import { corruptionWorld, flipMarks, mark } from "./corruption-world.ts";
import { idOf } from "./node-lives.ts";
import {
  infoField,
  letLeave,
  replacingWorld,
  setAsideOn,
  timeOut,
  untilMember,
  withWitnesses,
} from "./replacing-world.ts";
import { Talk } from "./talk.ts";

const join = { join: "n2:6379,n3:6379,n4:6379" };

function write(world, count, value = "x") {
  const talk = new Talk(world, world.leader.name);
  for (let at = 0; at < count; at++) expect(talk.ask(`SET key:${at} ${value}`)).toEqual(["OK"]);
}

function compact(world) {
  for (const { name } of world.running) world.expectCall(name, ["RAFT.DEBUG", "COMPACT"], /^OK$/);
}

function replace(world, machine) {
  const id = timeOut(world, machine);
  letLeave(world, machine);
  expect(setAsideOn(machine)).toContain(`removed-${id}`);
  return id;
}

function untilDeleted(world, machine) {
  world.runUntil("the deletion", () => setAsideOn(machine).length === 0);
  expect(infoField(world, machine, "raft_kept_dir0")).toBe("");
}

function expectKept(world, machine, name, reason) {
  world.run(7000);
  expect(setAsideOn(machine)).toEqual([name]);
  expect(infoField(world, machine, "raft_kept_dir0")).toMatch(
    new RegExp(`^bytes=[1-9]\\d+,reason=${reason},path=/data/${name}$`),
  );
}

test.each(sized({ quick: [true], long: [false, true] }))(
  "a machine that is replaced three times keeps no folder; compacted logs: %p",
  (isCompacted) => {
    const world = replacingWorld(join);
    const machine = world.machine("n1");
    for (let round = 0; round < 3; round++) {
      write(world, 5);
      if (isCompacted && round === 1) compact(world);
      replace(world, machine);
      write(world, 5);
      if (isCompacted) compact(world);
      machine.start();
      untilDeleted(world, machine);
      untilMember(world, machine);
    }
  },
);

test("folders stay while the node has no cluster, and all go when it has caught up", () => {
  const world = replacingWorld(join);
  const machine = world.machine("n1");
  const id = replace(world, machine);
  const mends = ["n2", "n3", "n4"].map((name) => world.network.cut("n1", name));
  machine.start();
  expectKept(world, machine, `removed-${id}`, "unchecked");
  for (const mend of mends) mend();
  world.runUntil("it is a member", () => idOf(machine) !== 0);
  replace(world, machine);
  expect(setAsideOn(machine).length).toBe(2);
  machine.start();
  untilDeleted(world, machine);
});

test("the entries of a cut-off leader that were never committed are no reason to keep its folder", () => {
  const world = replacingWorld(join);
  const machine = world.machine("n1");
  const { lastIndex } = machine.process.node.member.raft;
  for (const name of ["n2", "n3", "n4"]) world.network.cut("n1", name);
  world.connect("n1").send(["SET", "never", "acknowledged"], () => undefined);
  world.run(50);
  expect(machine.process.node.member.raft.lastIndex).toBeGreaterThan(lastIndex);
  timeOut(world, machine);
  world.network.heal();
  letLeave(world, machine);
  machine.start();
  untilDeleted(world, machine);
});

test.each([false, true])(
  "a folder with writes that the cluster has lost stays; compacted logs: %p",
  (isCompacted) => {
    const world = replacingWorld(join, { isWatched: false });
    const [machine, ...others] = world.machines;
    const images = others.map(({ disk }) => disk.copy());
    const id = idOf(machine);
    write(world, 3, "lost");
    machine.process.terminate();
    world.runUntil("its exit", () => !machine.isRunning);
    for (const [at, other] of others.entries()) {
      other.kill();
      other.putBack(images[at]);
    }
    for (const other of others) other.start();
    world.runUntil("its removal", () => world.leader?.process.node.member.members.length === 3);
    write(world, 10);
    if (isCompacted) compact(world);
    letLeave(world, machine);
    machine.start();
    expectKept(world, machine, `removed-${id}`, "lost-writes");
  },
);

test.each(["another", "the same"])(
  "the folder of another cluster with %s id stays, until an operator deletes it",
  (which) => {
    const world = replacingWorld({}, { isWatched: false });
    const machine = world.machine("n1");
    const { clusterId } = machine.process.node;
    const id = idOf(machine);
    world.expectCall("n1", ["CLUSTER", "RESET"], /^OK$/);
    for (const other of world.machines.slice(1)) other.kill();
    world.expectCall("n1", ["RAFT.CLUSTER", "INIT", ...(which === "another" ? [] : [clusterId])], /^OK /);
    write(world, 30);
    compact(world);
    expectKept(world, machine, `removed-${id}`, "other-cluster");
    machine.disk.remove(`${dataPath}/removed-${id}`);
    expect(infoField(world, machine, "raft_kept_dir0")).toBe("");
  },
);

test.each([
  ["diverged", "lost-writes"],
  ["recovered", "other-cluster"],
])("a folder %s-<id> stays", (kind, reason) => {
  const world = replacingWorld(join);
  const machine = world.machine("n1");
  const id = replace(world, machine);
  machine.disk.rename(`${dataPath}/removed-${id}`, `${dataPath}/${kind}-${id}`);
  machine.start();
  expectKept(world, machine, `${kind}-${id}`, reason);
});

test("a folder with corrupt files goes if they show how far its log was committed, and otherwise stays", () => {
  const world = replacingWorld();
  const machine = world.machine("n2");
  const repair = (damage) => {
    write(world, 5, "payload");
    world.settle();
    const id = idOf(machine);
    machine.process.terminate();
    world.runUntil("its exit", () => !machine.isRunning);
    machine.damage(damage);
    machine.start();
    world.runUntil("its replacement", () => setAsideOn(machine).includes(`damaged-${id}`));
    return id;
  };
  repair((disk) => {
    const path = `${dataPath}/node/log/${disk.list(`${dataPath}/node/log`)[0]}`;
    disk.damage(path, Buffer.from(disk.read(path)).indexOf("payload"), 1);
  });
  untilDeleted(world, machine);
  const id = repair((disk) => disk.remove(`${dataPath}/node/hard-state`));
  expectKept(world, machine, `damaged-${id}`, "unknown");
});

test("a folder stays while the cluster has a lost key, of which it has a good copy", () => {
  const world = corruptionWorld(["yes", "no"], [`SET k ${mark}`]);
  const machine = world.machine("n2");
  const id = idOf(machine);
  world.expectCall("n2", ["CLUSTER", "RESET"], /^OK$/);
  flipMarks(world.machine("n1"));
  world.expectCall("n1", ["APPEND", "k", "y"], /^-/);
  world.run(3000);
  world.expectCall("n2", ["RAFT.CLUSTER", "JOIN", "n1:6379"], /^OK$/);
  expectKept(world, machine, `removed-${id}`, "corrupt-values");
  world.expectCall("n1", ["DEL", "k"], /^1$/);
  untilDeleted(world, machine);
});

test("a witness deletes its folder on the word of the leader", () => {
  const world = replacingWorld({}, withWitnesses);
  const witness = world.machine("n3");
  replace(world, witness);
  witness.start();
  untilDeleted(world, witness);
});

long(test.each(sized({ quick: [true], long: [false, true] })))(
  "a node whose disk has no space for a second copy catches up; from a snapshot: %p",
  (isCompacted) => {
    const world = replacingWorld(join);
    const machine = world.machine("n1");
    const talk = new Talk(world, "n1");
    for (let at = 0; at < 40; at++) talk.ask(`SET key:${at} ${"x".repeat(50_000)}`);
    if (isCompacted) compact(world);
    world.settle();
    const id = replace(world, machine);
    machine.disk.allocate(`${dataPath}/removed-${id}/log/ballast`, 8_000_000);
    machine.disk.capacityBytes = machine.disk.usedBytes + 500_000;
    machine.start();
    untilDeleted(world, machine);
    untilMember(world, machine);
    expect(machine.process.node.keyspace.db(0).size).toBe(41);
  },
);

long(test)("a power cut at any step of the deletion leaves the whole folder or nothing", () => {
  const world = replacingWorld(join, { isWatched: false });
  const machine = world.machine("n1");
  const id = replace(world, machine);
  const path = `${dataPath}/removed-${id}`;
  const namesIn = (disk) => [...disk.files(path)].map(([name]) => name);
  const whole = namesIn(machine.disk);
  machine.disk.rename(path, `${dataPath}/later`);
  machine.start();
  untilMember(world, machine);
  world.settle();
  machine.kill();
  machine.disk.rename(`${dataPath}/later`, path);
  machine.disk.syncDirectory(dataPath);
  let isDone = false;
  let cutCount = 0;
  for (let step = 1; !isDone; step++) {
    const image = machine.disk.copy();
    machine.start();
    machine.endInOperation(step, "power cut");
    world.runUntil("the cut", () => !machine.isRunning || setAsideOn(machine).length === 0);
    isDone = machine.isRunning;
    if (isDone) break;
    if (setAsideOn(machine).includes("discarded")) cutCount++;
    if (setAsideOn(machine).includes(`removed-${id}`)) expect(namesIn(machine.disk)).toEqual(whole);
    machine.start();
    untilDeleted(world, machine);
    machine.kill();
    machine.putBack(image);
  }
  expect(cutCount).toBeGreaterThan(0);
});
