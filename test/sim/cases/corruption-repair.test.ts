// Corrupt values on a node with one other member, which cannot replace it; and what others need of such a node.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { newestState } from "../../../src/cli/archive/restore-plan.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { clustersOf, restoredState } from "../archive/restores.ts";
import { VirtualStore } from "../archive/virtual-store.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { checkpointSettings, memberOf, overwrite, save, valueOf } from "./checkpoint-world.ts";
import { corruptionWorld, corruptReply, flipMarks, mark, reportedKeys, restart } from "./corruption-world.ts";
import { idOf } from "./node-lives.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

const ask = (world, name, ...lines) => lines.flatMap((line) => new Talk(world, name).ask(line));
const digestOf = (world, name) => stateDigest(memberOf(world, name).replica.stateMachine.keyspace);
const pairs = [
  ["no", "n1"],
  ["yes", "n1"],
  ["yes", "n2"],
];

test.each(pairs)(
  "with a second node (voting %s), %s repairs in place what its scrub finds",
  (voting, name) => {
    const world = corruptionWorld(["yes", voting], [`SET k ${mark}`], { "tier-scrub-interval": "1" });
    const machine = world.machine(name);
    const [{ process }, id] = [machine, idOf(machine)];
    const digest = digestOf(world, name);
    flipMarks(machine);
    world.run(5000);
    expect([machine.process === process, idOf(machine), reportedKeys(world, name)]).toEqual([true, id, []]);
    world.machine(name === "n1" ? "n2" : "n1").kill();
    machine.kill();
    machine.start();
    world.run(2000);
    expect(digestOf(world, name)).toBe(digest);
  },
);

test.each(pairs)(
  "with a second node (voting %s), a write that %s cannot apply takes effect once",
  (voting, name) => {
    const world = corruptionWorld(["yes", voting], [`SET k ${mark}`]);
    flipMarks(world.machine(name));
    expect(ask(world, "n1", "APPEND k y")[0]).toMatch(/^(101|-TIMEOUT )/);
    world.run(3000);
    world.settle();
    for (const each of ["n1", "n2"]) expect(ask(world, each, "GET k")).toEqual([`${mark}y`]);
    expect(digestOf(world, "n1")).toBe(digestOf(world, "n2"));
  },
);

test("a value that both voters cannot read is lost on both", () => {
  const world = corruptionWorld(["yes", "yes"], [`SET k ${mark}`]);
  for (const machine of world.machines) flipMarks(machine);
  expect(ask(world, "n1", "APPEND k y")[0]).toMatch(/^-/);
  world.run(3000);
  for (const name of ["n1", "n2"])
    expect([...ask(world, name, "GET k", "GET s1"), reportedKeys(world, name)]).toEqual([
      corruptReply("k"),
      valueOf(1),
      ["k"],
    ]);
  expect(digestOf(world, "n1")).toBe(digestOf(world, "n2"));
});

test("a replica that was down during a loss does not apply the write from its good copy", () => {
  const world = corruptionWorld(["yes", "no"], [`SET k ${mark}`]);
  world.machine("n2").kill();
  flipMarks(world.machine("n1"));
  ask(world, "n1", "APPEND k y");
  world.runUntil("the loss", () => memberOf(world, "n1").replica.guard.halt === null, 60_000);
  restart(world, "n2");
  expect(ask(world, "n2", "GET k")).toEqual([corruptReply("k")]);
  expect(digestOf(world, "n1")).toBe(digestOf(world, "n2"));
});

test("a new member gets no data while a value is corrupt, and all once the key is deleted", () => {
  const world = corruptionWorld(["yes"], [`SET k ${mark}`]);
  flipMarks(world.machine("n1"));
  world.addMachine().start();
  world.expectCall("n2", ["RAFT.CLUSTER", "JOIN", "n1:6379"], /^OK$/);
  world.run(3000);
  expect([memberOf(world, "n2").isLoading, reportedKeys(world, "n1")]).toEqual([true, ["k"]]);
  ask(world, "n1", "DEL k");
  world.runUntil("the data", () => !memberOf(world, "n2").isLoading, 120_000);
  expect(digestOf(world, "n1")).toBe(digestOf(world, "n2"));
});

test("the archive goes on, and a restore from it has the node's state", () => {
  const settings = { ...checkpointSettings, "tier-memory": "1" };
  const world = new VirtualWorld({ seed: 1, machines: 1, settings });
  const store = new VirtualStore(world.time, new SeededRandom(1), { "archive-interval": "200" });
  const status = () => world.leader.process.node.raftStatus().archive;
  const restored = () => {
    world.runUntil("the archive", () => status().state === "archiving" && status().lagEntries === 0);
    return restoredState(clustersOf(store, newestState)[0].shards[0], newestState).keyspace;
  };
  world.network.objectStore = store;
  world.formCluster();
  ask(world, "n1", `SET k ${mark}`, `SET other ${mark}`);
  overwrite(world, 0);
  save(world, "n1");
  restored();
  flipMarks(world.machine("n1"));
  ask(world, "n1", "APPEND k y", "SET a 1");
  for (let round = 1; round <= 6; round++) {
    overwrite(world, round);
    save(world, "n1");
  }
  const keys = restored().db(0);
  expect([keys.peek("k").isLost, keys.peek("other").isLost, keys.size]).toEqual([true, false, 43]);
  ask(world, "n1", "DEL other");
  expect(stateDigest(restored())).toBe(digestOf(world, "n1"));
});

test("an archive that needs a snapshot names the corrupt key, and goes on once it is deleted", () => {
  const world = corruptionWorld(["yes"], [`SET k ${mark}`]);
  const status = () => world.leader.process.node.raftStatus().archive;
  flipMarks(world.machine("n1"));
  world.network.objectStore = new VirtualStore(world.time, new SeededRandom(1), {
    "archive-interval": "200",
  });
  restart(world, "n1");
  world.run(2000);
  expect(status().lastError).toContain('"k" is corrupt');
  ask(world, "n1", "DEL k");
  world.runUntil("the archive", () => status().state === "archiving" && status().lagEntries === 0, 120_000);
});

test("a slot with a corrupt key stays, and moves once the key is deleted", () => {
  const shards = new ThreeShards();
  const { world } = shards;
  const slot = keySlot("c");
  const [machine] = shards.shards[1].machines;
  const source = shards.talk(1, "CONFIG SET tier-memory 1", `SET {c}k ${mark}`, `SET {c}s ${valueOf(1)}`);
  const [id] = shards.talk(2).ask("CLUSTER MYID");
  world.run(500);
  save(shards.shards[1], machine.name);
  flipMarks(machine);
  expect(source.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE ${id}`)).toEqual(["OK"]);
  world.run(3000);
  expect(source.ask("CLUSTER GETSLOTMIGRATIONS")[0]).toContain("state, cancelled");
  expect(source.ask("GET {c}k", "GET {c}s", "DEL {c}k")).toEqual([corruptReply("{c}k"), valueOf(1), "1"]);
  shards.migrate(slot, slot, 1, 2);
  expect(shards.talk(2).ask("GET {c}s")).toEqual([valueOf(1)]);
});

test("a leader that waits to declare a key lost copies it from a replica that comes back meanwhile", () => {
  const world = corruptionWorld(["yes", "no"], [`SET k ${mark}`]);
  world.machine("n2").kill();
  flipMarks(world.machine("n1"));
  // The script has changed the state when it meets the value, so the leader rebuilds its state.
  ask(world, "n1", `EVAL "redis.call('INCR', 'n') redis.call('APPEND', 'k', 'y')" 0`);
  world.run(1000);
  world.machine("n2").start();
  world.runUntil("the end of the halt", () => memberOf(world, "n1").replica.guard.halt === null, 60_000);
  expect(ask(world, "n1", "GET k", "GET n")).toEqual([`${mark}y`, "1"]);
});

test.each([
  ["n1", "n2"],
  ["n2", "n1"],
])("two halted voters recover when %s cannot replay as far as %s", (behind, ahead) => {
  const world = corruptionWorld(["yes", "yes"], [`SET k ${mark}`, `SET early ${mark}`]);
  ask(world, "n1", "COPY early copy", "DEL early copy");
  world.settle();
  save(world, ahead);
  for (const machine of world.machines) flipMarks(machine);
  ask(world, "n1", `EVAL "redis.call('INCR', 'n') redis.call('APPEND', 'k', 'y')" 0`);
  world.runUntil(
    "the end of the halts",
    () => [behind, ahead].every((name) => memberOf(world, name).replica.guard.halt === null),
    60_000,
  );
  world.run(3000);
  world.settle();
  for (const name of [behind, ahead])
    expect(ask(world, name, "GET k", "GET s1")).toEqual([corruptReply("k"), valueOf(1)]);
  expect(digestOf(world, "n1")).toBe(digestOf(world, "n2"));
});
