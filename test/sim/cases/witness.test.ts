// Two data nodes and a witness, where a feature has to know that one of the three voters has no data.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { runUntilSeen } from "../histories.ts";
import { runAllFeaturesSeed } from "../all-features/history.ts";
import { Parts } from "../all-features/parts.ts";
import { runReplacementSeed, runWitnessMachineSeed } from "../machines/machine-history.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { commandsWithPlantedSet, PlantedFailure } from "../world/planted-command.ts";
import { usualNetwork } from "../world/virtual-network.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { checkpointSettings, overwrite, save } from "./checkpoint-world.ts";
import { corruptReply, flipMarks, mark } from "./corruption-world.ts";
import { Talk } from "./talk.ts";
import { long, longest } from "../../support/long-tests.ts";

const ask = (world, name, ...lines) => new Talk(world, name).ask(...lines);

/** The third machine is the witness. */
const settingsOf = (name) => ({ role: name.endsWith("n3") ? "witness" : "node" });

function witnessWorld(options = {}) {
  const world = new VirtualWorld({ seed: 1, machines: 3, settingsOf, ...options });
  world.formCluster();
  return world;
}

/** The wipe is rare, and the seeds before it take less time without the other clients and faults. */
function runWithTwoClients(seed) {
  const clients = Array.from({ length: 35 }, (_, at) => `client ${at + 3}`);
  const parts = new Parts(new Set([...clients, "faults of shard 1"]));
  return runAllFeaturesSeed(seed, { setting: "witnesses", parts });
}

longest(test)("a history with a witness and a leader that loses its disk holds", () =>
  runUntilSeen(["witness-backlog-wipe"], runWithTwoClients),
);

long(
  test.each([
    ["a restored disk", runWitnessMachineSeed, "restored-disk"],
    ["a partitioned voter that is replaced", runReplacementSeed, "replace-partitioned"],
  ]),
)("a history with a witness and %s holds", (_, run, fault) => runUntilSeen([fault], run));

/** Writes `count` values of 8 kB while n2 is off. Then n2 returns, and the leader n1 fails. */
function failWithBacklog(count, meanwhile = () => undefined) {
  const world = witnessWorld({ settings: { "witness-log-size": "64kb" } });
  world.machine("n2").cutPower();
  for (let left = count; left > 0; left--) ask(world, "n1", `APPEND k ${"x".repeat(8000)}`);
  world.run(200);
  world.machine("n1").cutPower();
  meanwhile(world);
  world.machine("n2").start();
  world.run(3000);
  return world;
}

test("the witness passes on the writes that only it and the lost leader have", () => {
  expect(ask(failWithBacklog(6), "n2", "STRLEN k", "SET later v")).toEqual(["48000", "OK"]);
});

test("a witness whose disk fills up while no data node leads keeps those writes", () => {
  const world = failWithBacklog(6, (failed) => {
    const { disk } = failed.machine("n3");
    failed.run(1500);
    disk.capacityBytes = disk.usedBytes / 2;
    failed.run(10_000);
    disk.capacityBytes = Infinity;
  });
  expect(ask(world, "n2", "STRLEN k")).toEqual(["48000"]);
});

test("beyond witness-log-size, the cluster waits for the node that has the writes", () => {
  const world = failWithBacklog(20);
  for (const name of ["n2", "n3"])
    expect(ask(world, name, "STRLEN k")[0]).toMatch(/^-CLUSTERDOWN .* waiting for node \d+ at n1:6379/);
  world.settle();
  expect(ask(world, world.leader.name, "STRLEN k")).toEqual(["160000"]);
});

test("the witness reports the data node for which it has dropped entries, until that has caught up", () => {
  const world = witnessWorld({ settings: { "witness-log-size": "64kb" } });
  const { nodeId } = world.machine("n2").process.node;
  const droppedAfter = (count) => {
    for (let left = count; left > 0; left--) ask(world, "n1", `APPEND k ${"x".repeat(8000)}`);
    world.run(12_000);
    return world.machine("n3").process.node.raftStatus().droppedForIds;
  };
  expect(droppedAfter(20)).toEqual([]);
  world.machine("n2").cutPower();
  expect(droppedAfter(4)).toEqual([]);
  expect(droppedAfter(20)).toEqual([nodeId]);
  world.settle();
  expect(droppedAfter(0)).toEqual([]);
});

test("WAIT does not count the witness", () => {
  const world = witnessWorld({ settings: { "follower-proxy": "yes" } });
  for (const name of ["n1", "n2"]) expect(ask(world, name, "SET k v", "WAIT 2 100")).toEqual(["OK", "1"]);
  world.machine("n2").kill();
  expect(ask(world, "n1", "SET k w", "WAIT 1 100")).toEqual(["OK", "0"]);
});

test("the witness refuses a login right after ACL DELUSER", () => {
  const world = witnessWorld();
  for (let round = 0; round < 3; round++) {
    ask(world, "n1", "ACL SETUSER u on >p +@all");
    expect(ask(world, "n3", "AUTH u p")).toEqual(["OK"]);
    ask(world, "n1", "ACL DELUSER u");
    expect(ask(world, "n3", "AUTH u p")[0]).toStartWith("-WRONGPASS");
  }
});

test("the witness of a shard redirects to the shard that has the slot", () => {
  const world = new VirtualWorld({ seed: 1, machines: 0 });
  const shards = [
    witnessWorld({ within: { world, prefix: "a" } }),
    witnessWorld({ seed: 2, machines: 1, within: { world, prefix: "b" } }),
  ];
  new MoveMaker(shards, new SeededRandom(1), [0]).uniteWithFirst();
  const [id] = ask(world, "bn1", "CLUSTER MYID");
  const slot = keySlot("moved");
  const migration = `CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE ${id}`;
  world.runUntil("a migration", () => ask(world, "an1", migration)[0] === "OK");
  world.run(2000);
  expect(ask(world, "an3", "GET moved", "GET kept")).toEqual([
    `-MOVED ${slot} bn1:6379`,
    `-MOVED ${keySlot("kept")} an1:6379`,
  ]);
});

test("a command at which both data nodes halt can be skipped", () => {
  const commands = commandsWithPlantedSet((key) => {
    if (key === "fatal") throw new PlantedFailure("planted");
  });
  const world = witnessWorld({ commands });
  const nodes = world.machines.slice(0, 2);
  ask(world, "n1", "SET before 1");
  new Talk(world, "n1").send("SET fatal x");
  world.runUntil("both halt, and one leads", () => {
    for (const machine of nodes) if (!machine.isRunning) machine.start();
    return (
      nodes.every(({ process }) => process?.node.raftStatus().halt != null) && nodes.includes(world.leader)
    );
  });
  const { index, position } = world.leader.process.node.raftStatus().halt;
  world.run(200);
  expect(ask(world, world.leader.name, `RAFT.SKIP ${index} ${position}`)).toEqual(["OK"]);
  world.settle();
  expect(ask(world, world.leader.name, "GET before", "EXISTS fatal")).toEqual(["1", "0"]);
});

/** `k` is corrupt on the machines `names`, and then a write needs it. */
function appendToCorrupt(names) {
  const tiers = { "follower-proxy": "yes", "tier-memory": "1", "tier-scrub-interval": "0" };
  const world = witnessWorld({ settings: { ...checkpointSettings, ...tiers }, failed: () => undefined });
  ask(world, "n1", `SET k ${mark}`);
  overwrite(world, 0);
  for (const name of names) save(world, name);
  for (const name of names) flipMarks(world.machine(name));
  ask(world, "n1", "APPEND k y");
  world.run(3000);
  world.settle();
  return ["n1", "n2"].flatMap((name) => ask(world, name, "GET k"));
}

test.each(["n1", "n2"])("a value that is corrupt on %s comes from the other data node", (name) => {
  expect(appendToCorrupt([name])).toEqual([`${mark}y`, `${mark}y`]);
});

test("a value that is corrupt on both data nodes is lost, and the cluster continues", () => {
  expect(appendToCorrupt(["n1", "n2"])).toEqual([corruptReply("k"), corruptReply("k")]);
});

test("a witness that leads steps down for the data node with all writes, which it cannot reach", () => {
  const world = failWithBacklog(20);
  world.runUntil("the witness leads", () => world.machine("n3").process.node.raftStatus().role === "leader");
  world.network.cut("n1", "n3");
  world.network.cut("n3", "n1");
  world.machine("n1").start();
  world.runUntil("n1 serves", () => world.machine("n1").process.node.disposition === "serve", 5000);
  expect(ask(world, "n1", "STRLEN k")).toEqual(["160000"]);
});

/** Writes `megabytes` beside a witness that has 4 Mbit/s. */
function outrunWitness(megabytes) {
  const world = witnessWorld();
  world.network.character = { ...usualNetwork, pipeBytes: 4 * 1024 * 1024 };
  for (const name of ["n1", "n2"]) world.network.throttle(name, "n3", 4);
  for (let left = megabytes * 10; left > 0; left--) {
    world.call("n1", ["SET", `k${left % 4}`, "x".repeat(100_000)]);
    world.call("n1", ["INCR", "count"]);
  }
  world.run(1000);
  return world;
}

test.each([
  ["n2", "n1"],
  ["n1", "n2"],
])("a slow witness skips what both data nodes have, so the loss of %s is a short pause", (lost, name) => {
  const world = outrunWitness(8);
  const witnessId = world.machine("n3").process.node.nodeId;
  expect(world.machine("n1").process.node.raftStatus().slowWitnessIds).toEqual([witnessId]);
  world.machine(lost).cutPower();
  const startMs = world.time.nowMs;
  world.runUntil("a write", () => ask(world, name, "INCR count")[0] === "81");
  expect(world.time.nowMs - startMs).toBeLessThan(2500);
});

test("a witness that has kept up for a minute is no longer reported as slow", () => {
  const world = outrunWitness(2);
  const slowCount = () => world.machine("n1").process.node.raftStatus().slowWitnessIds.length;
  expect(slowCount()).toBe(1);
  world.run(61_000);
  expect(slowCount()).toBe(0);
});

test("a witness that has missed writes during a short outage is not reported as slow", () => {
  const world = witnessWorld();
  const [leader, , witness] = world.machines;
  witness.kill();
  for (let left = 10; left > 0; left--) world.call("n1", ["SET", "k", "x".repeat(100_000)]);
  world.run(600);
  witness.start();
  for (let left = 20; left > 0; left--) {
    world.call("n1", ["SET", "k", "x".repeat(100_000)]);
    world.run(50);
  }
  expect(leader.process.node.raftStatus().slowWitnessIds).toEqual([]);
  expect(witness.process.node.member.raft.lastIndex).toBe(leader.process.node.member.raft.lastIndex);
});
