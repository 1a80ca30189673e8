// Orders of events that random histories hardly ever have. test/jepsen/prove.ts shows that each case fails without the check that it needs.

import { expect, test } from "bun:test";
import { declareLostArgs } from "../../../src/shard-entries/takeover-entries.ts";
import { unknownNode } from "../../../src/shard-state/remote-shard.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

const raftOf = ({ process }) => process.node.member.raft;

test("a deposed leader drops its entries for a snapshot that ends among them", () => {
  const settings = { "log-segment-size": "4kb", "log-max-file-size": "8kb" };
  const world = new VirtualWorld({ seed: 1, machines: 3, settings });
  world.formCluster();
  const deposed = world.leader;
  const others = world.machines.filter((machine) => machine !== deposed);
  for (const { name } of others) {
    world.network.cut(deposed.name, name);
    world.network.cut(name, deposed.name);
  }
  for (let count = 0; count < 40; count++) {
    new Talk(world, deposed.name).send("INCR lost");
    world.run(5);
  }
  world.runUntil("another leader", () => others.some((machine) => raftOf(machine).canServe));
  const leader = others.find((machine) => raftOf(machine).canServe);
  const talk = new Talk(world, leader.name);
  for (let count = 0; count < 12; count++) talk.ask(`SET kept ${"x".repeat(30_000)}`);
  talk.ask("RAFT.DEBUG COMPACT");
  const { log } = leader.process.node.member.replica;
  world.runUntil("the log is shortened", () => log.firstIndex > raftOf(deposed).commitIndex + 1);
  expect(raftOf(leader).lastIndex).toBeLessThan(raftOf(deposed).lastIndex);
  // The old links time out, so that no entry arrives before the snapshot.
  world.run(5000);
  world.network.heal();
  world.settle();
  const keys = deposed.process.node.keyspace.db(0);
  expect([keys.peek("lost"), keys.peek("kept").stringLength]).toEqual([undefined, 30_000]);
  expect(deposed.process.node.raftStatus().snapshot.received).toBe(1);
});

test("a read is refused if its slot has gone while it waited for its confirmation", () => {
  const world = new StandaloneWorld([1, 3], { settings: { "follower-mode": "redirect" } });
  const { leader, machines } = world.shards[1];
  const { id, shardedClusterId } = world.keyspaceOf(leader.name).shard;
  const [operator, client] = [world.connect(leader.name), world.connect(leader.name, "SET {b}k old")];
  for (const machine of machines) if (machine !== leader) machine.process.standStill(100);
  const bar = declareLostArgs(shardedClusterId, id, { successor: "", nodes: [unknownNode] });
  const { lastIndex } = raftOf(leader);
  operator.send(`RAFT.RELAY ${id} ${bar.map((word) => `"${word}"`).join(" ")}`);
  world.whole.runUntil("it is logged", () => raftOf(leader).lastIndex > lastIndex);
  client.send("GET {b}k");
  expect([operator.ask(), client.ask()]).toEqual([["OK"], [expect.stringMatching(/^-(CLUSTERDOWN|MOVED) /)]]);
});

test("a write for a shard that cannot tell outcomes is not sent again when its reply is lost", () => {
  const world = new StandaloneWorld([1, 1], { levels: [11, 11] });
  const [talk, owner] = [world.connect("an1", "INCR {b}n"), world.connect("bn1")];
  const heal = world.whole.network.cut("bn1", "an1");
  talk.send("INCR {b}n");
  world.whole.run(50);
  expect(owner.ask("GET {b}n")).toEqual(["2"]);
  world.whole.run(5000);
  heal();
  expect(talk.ask()).toEqual([expect.stringMatching(/^-TIMEOUT /)]);
  world.whole.run(2000);
  expect(owner.ask("GET {b}n")).toEqual(["2"]);
});

test("a new node that restarts before it has its own membership gets a snapshot", () => {
  const settings = { "log-segment-size": "64kb" };
  const world = new VirtualWorld({ seed: 1, machines: 2, settings });
  const [leader, added] = world.machines;
  for (const machine of world.machines) machine.start();
  world.call(leader.name, ["RAFT.CLUSTER", "INIT"]);
  const talk = new Talk(world, leader.name);
  for (let count = 0; count < 60; count++) talk.ask(`SET key ${"x".repeat(100_000)}`);
  new Talk(world, added.name).send(`RAFT.CLUSTER JOIN ${leader.name}:6379`);
  const hasPart = () => added.process.node.member?.raft.stableIndex > 25;
  while (!hasPart()) world.run(0.25);
  // An idle node notes its commit index on disk.
  world.network.cut(leader.name, added.name);
  world.run(10_000);
  const { lastIndex } = raftOf(added);
  added.kill();
  world.network.heal();
  talk.ask("RAFT.CONFIG SET log-max-file-size 128kb");
  const { log } = leader.process.node.member.replica;
  for (let count = 0; count < 50 && log.firstIndex < 50; count++) {
    talk.ask(`SET key ${"x".repeat(100_000)}`);
    world.run(1000);
  }
  expect(log.firstIndex).toBeGreaterThan(lastIndex + 1);
  added.start();
  world.run(20);
  expect(added.process.node.member.isReplaying).toBe(true);
  world.runUntil("it has the data", () => added.process.node.keyspace?.db(0).size === 1);
});

test("a long command is not reported as a slow sync", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3 });
  world.formCluster();
  const { leader } = world;
  const { sync } = leader.process.node.member.replica;
  new Talk(world, leader.name).send("SET key value");
  while (!sync.isUnderWay) world.run(0.0625);
  leader.process.standStill(600);
  world.run(700);
  expect(sync.isUnderWay).toBe(false);
  expect(sync.statistics.maxMicros).toBeLessThan(200_000);
});
