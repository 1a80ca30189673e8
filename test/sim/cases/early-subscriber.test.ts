// A node may hear of another shard late: after a power cut of its whole shard, or because it hangs while that shard joins.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

test("a subscriber that has missed another shard's notification before the replay is disconnected", () => {
  const cluster = new ThreeShards({ "notify-keyspace-events": "KEA" });
  const { shards, world } = cluster;
  const [first, ...others] = shards[0].machines;
  for (const machine of shards[0].machines) machine.cutPower();
  first.start();
  world.run(1000);
  const subscriber = new Talk(world, first.name, "HELLO 3");
  subscriber.subscribe("__keyspace@0__:c");
  expect(cluster.talk(1).ask("SET c 1")).toEqual(["OK"]);
  for (const machine of others) machine.start();
  world.run(5000);
  expect([subscriber.takePushes(), subscriber.ask("PING")]).toEqual([[], ["lost"]]);
});

test.each([
  [0, ["[message, __keyspace@0__:k, set]"], "PONG"],
  [2000, [], "lost"],
])(
  "a subscriber whose node hangs for %d ms gets a new shard's notification or is disconnected",
  (hangMs, pushes, reply) => {
    const settings = { standalone: "yes", "election-timeout": "5000", "notify-keyspace-events": "KEA" };
    const world = new GatewayWorld({ settings: { ...settings, "response-timeout": "5000" }, shards: 2 });
    const { shards, whole } = world;
    const [first, second] = shards;
    for (const shard of shards) shard.formCluster();
    const follower = first.machines.find((each) => each !== first.leader);
    const subscriber = world.talk(follower, "HELLO 3");
    subscriber.subscribe("__keyspace@0__:k");
    follower.process.standStill(hangMs);
    const mover = new MoveMaker(shards, new SeededRandom(1), []);
    mover.uniteWithFirst();
    whole.run(500);
    mover.move(first, second, [keySlot("k")]);
    whole.run(500);
    expect(mover.ownerOf(keySlot("k"))).toBe(second);
    expect(world.talk(second.leader).ask("SET k 1")).toEqual(["OK"]);
    whole.run(3000);
    expect([subscriber.takePushes(), subscriber.ask("PING")]).toEqual([pushes, [reply]]);
  },
);
