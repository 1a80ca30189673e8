// A node that shuts down delivers its open replies first, so that no job is lost.

import { expect, test } from "bun:test";
import { long, longest, sized } from "../../support/long-tests.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";
import { Workers } from "./workers.ts";

const drain = { "shutdown-drain-timeout": "100" };

function terminate(world, machine) {
  machine.process.terminate();
  world.runUntil("the exit", () => !machine.isRunning);
}

function expectNoLoss(world, tags) {
  const workers = new Workers(world, tags);
  for (let round = 0; round < sized({ quick: 1, long: 10 / tags.length }); round++)
    for (const machine of world.machines) {
      world.run(150);
      terminate(world, machine);
      machine.start();
      world.runUntil("the node is back", () => machine.process.node.hasCaughtUp);
    }
  workers.isProducing = false;
  world.run(3000);
  expect(workers.acknowledged.size).toBeGreaterThan(100);
  expect([workers.lost, workers.repeatedCount, workers.errors]).toEqual([[], 0, []]);
}

function threeNodes(settings) {
  const world = new VirtualWorld({ seed: 1, machines: 3, settings: { ...drain, ...settings } });
  world.formCluster();
  return world;
}

for (const settings of [{ "follower-mode": "standalone" }, { standalone: "yes" }]) {
  const [name] = Object.keys(settings);
  long(test)(`rolling restarts of one shard lose no job, with the option ${name}`, () =>
    expectNoLoss(threeNodes(settings), ["{a}"]),
  );

  longest(test)(`rolling restarts of three shards lose no job, with the option ${name}`, () =>
    expectNoLoss(new ThreeShards({ ...drain, ...settings }).world, ["{a}", "{b}", "{c}"]),
  );
}

for (const option of ["no", "yes"])
  test(`a blocked client sees only its connection close, and takes nothing later; leave-on-shutdown ${option}`, () => {
    const world = threeNodes({ "follower-mode": "proxy", "leave-on-shutdown": option });
    const follower = world.machines.find((machine) => machine !== world.leader);
    const worker = new Talk(world, follower.name);
    worker.send("SET before 1", "BRPOP queue 0", "SET after 1");
    world.run(50);
    terminate(world, follower);
    expect(worker.ask()).toEqual(["OK", "lost", "lost"]);
    const replies = new Talk(world, world.leader.name).ask("LPUSH queue a", "LLEN queue", "EXISTS after");
    expect(replies).toEqual(["1", "1", "0"]);
  });

test("with leave-on-shutdown, a node that stops for a restart stays a member", () => {
  const world = threeNodes({ "leave-on-shutdown": "yes" });
  const follower = world.machines.find((machine) => machine !== world.leader);
  follower.process.stopForRestart();
  world.runUntil("the exit", () => !follower.isRunning);
  expect(new Talk(world, world.leader.name).ask("RAFT.INFO")[0]).toContain("num_voting_nodes:3");
});

test("a node without a leader exits although a write is open, and takes commands again if that is aborted", () => {
  const world = threeNodes({ standalone: "yes" });
  const { leader } = world;
  const admin = new Talk(world, leader.name);
  for (const machine of world.machines) if (machine !== leader) machine.kill();
  const writer = new Talk(world, leader.name);
  writer.send("INCR n");
  world.run(1000);
  leader.process.terminate();
  world.run(200);
  expect(admin.ask("SHUTDOWN ABORT", "GET n")).toEqual(["OK", "-LOADING No raft leader"]);
  terminate(world, leader);
  expect(writer.ask()).toEqual(["lost"]);
});
