// A node that is behind may not know that a slot has come to its own shard.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

const waitMs = 3000;

/** The follower's client has sent `GET c`, whose slot has migrated to the follower's shard since it last heard its leader. */
function readMigratedKey() {
  const cluster = new ThreeShards({ "leader-wait-timeout": String(waitMs) });
  const { shards, world } = cluster;
  const { leader, machines } = shards[0];
  const follower = machines.find((machine) => machine !== leader);
  const talk = new Talk(world, follower.name, "SET c 1");
  const heal = world.network.cut(leader.name, follower.name);
  const [id] = cluster.talk(0).ask("CLUSTER MYID");
  const slot = keySlot("c");
  expect(cluster.talk(1).ask(`CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE ${id}`)).toEqual(["OK"]);
  world.run(1000);
  talk.send("GET c");
  world.run(waitMs / 2);
  expect(talk.takeReplies()).toEqual([]);
  return { heal, talk, world };
}

test("a command waits until its node has heard of the migration", () => {
  const { heal, talk } = readMigratedKey();
  heal();
  expect(talk.ask()).toEqual(["1"]);
});

test("it is refused after leader-wait-timeout", () => {
  const { talk, world } = readMigratedKey();
  world.run(waitMs);
  expect(talk.takeReplies().join()).toStartWith("-TRYAGAIN The command was not executed");
});
