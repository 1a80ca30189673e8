// After a power cut of its whole shard, a node knows of the other shards only once it has a leader and has replayed its log.

import { expect, test } from "bun:test";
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
