// A gateway follows its cluster when the members and the shards change, and its clients notice nothing.

import { expect, test } from "bun:test";
import { Application } from "../gateways/application.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { notificationSettings } from "../gateways/message-trial.ts";
import { idOf } from "./node-lives.ts";
import { long } from "../../support/long-tests.ts";

const settings = { standalone: "yes", ...notificationSettings };

/** Repeats a command of an operator until it succeeds. */
function untilOk(world, machine, line) {
  const talk = world.talk(machine);
  let reply = "";
  for (let attempt = 0; attempt < 100 && reply !== "OK"; attempt++) {
    [reply] = talk.ask(line);
    world.whole.run(20);
  }
  expect([line, reply]).toEqual([line, "OK"]);
}

long(test)("a gateway follows when all members are replaced one by one", () => {
  const world = new GatewayWorld({ settings }).form();
  const [shard] = world.shards;
  const gateway = world.addGateway();
  const application = new Application(world, { fixedTags: ["x"] });
  for (const old of shard.machines.slice()) {
    const fresh = shard.addMachine();
    fresh.start();
    untilOk(world, fresh, `RAFT.CLUSTER JOIN ${old.name}:6379`);
    shard.runUntil("the new node votes", () => fresh.process.node.raftStatus().voting);
    untilOk(world, shard.leader, `RAFT.NODE REMOVE ${idOf(old)}`);
    shard.runUntil("the old node has left", () => old.hasLeft);
  }
  shard.runUntil("a leader", () => shard.leader !== undefined);
  shard.leader.kill();
  expect(world.talk(gateway).ask("INCR n")).toEqual(["1"]);
  application.finish();
});

long(test)("one shard becomes two, and the gateway's home shard is removed, while clients run", () => {
  const world = new GatewayWorld({ shards: 2, settings });
  const [home, other] = world.shards;
  for (const shard of world.shards) shard.formCluster();
  const gateway = world.addGateway();
  const talk = world.talk(gateway, "SET kept 1");
  const application = new Application(world, { isCrossShard: true });
  world.whole.run(100);
  untilOk(world, other.leader, `CLUSTER MEET ${home.leader.name} 6379`);
  const [id] = world.talk(other.leader).ask("CLUSTER MYID");
  for (const [first, last] of [
    [0, 9999],
    [10_000, 16_383],
  ]) {
    untilOk(world, home.leader, `CLUSTER MIGRATESLOTS SLOTSRANGE ${first} ${last} NODE ${id}`);
    world.whole.runUntil(
      "the migration",
      () => other.leader.process.node.keyspace.shard.standingOf(last) === "served",
    );
    world.whole.run(100);
  }
  application.finishMessages();

  // The messages of PUBLISH are numbered by the home's log, so subscribers cannot continue at another home.
  const subscriber = world.talk(gateway, "HELLO 3");
  subscriber.subscribe("early");
  for (const machine of home.machines) untilOk(world, machine, "CLUSTER RESET");
  for (const machine of home.machines) machine.kill();
  world.whole.run(300);
  application.finish();
  expect(subscriber.ask("PING")).toEqual(["lost"]);
  const later = world.talk(gateway, "HELLO 3");
  later.subscribe("later");
  expect(talk.ask("GET kept", "PUBLISH later x", "PUBLISH early x")).toEqual(["1", "1", "0"]);
  expect([later.ask("PING"), later.takePushes()]).toEqual([["PONG"], ["[message, later, x]"]]);
});

test("a subscriber gets the first notifications of a shard that is added", () => {
  const world = new GatewayWorld({ shards: 2, settings });
  const [home, other] = world.shards;
  for (const shard of world.shards) shard.formCluster();
  const gateway = world.addGateway();
  for (const shard of world.shards) untilOk(world, shard.leader, "CONFIG SET notify-keyspace-events KA");
  world.talk(other.leader, "SET foo earlier", "DEL foo");
  const subscriber = world.talk(gateway, "HELLO 3");
  subscriber.subscribe("__keyspace@0__:foo");
  untilOk(world, other.leader, `CLUSTER MEET ${home.leader.name} 6379`);
  const [id] = world.talk(other.leader).ask("CLUSTER MYID");
  untilOk(world, home.leader, `CLUSTER MIGRATESLOTS SLOTSRANGE 10000 16383 NODE ${id}`);
  const { keyspace } = other.leader.process.node;
  world.whole.runUntil("the migration", () => keyspace.shard.standingOf(16_383) === "served");
  world.talk(gateway, "SET foo 1");
  expect([subscriber.ask("PING"), subscriber.takePushes()]).toEqual([
    ["PONG"],
    ["[message, __keyspace@0__:foo, set]"],
  ]);
});
