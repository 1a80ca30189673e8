// What the clients of a gateway see of failovers and outages.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { idOf } from "./node-lives.ts";
import { long } from "../../support/long-tests.ts";

const leaderWaitMs = 1500;
const loading = expect.stringMatching(/^-LOADING /);

function oneShard(settings = {}) {
  const world = new GatewayWorld({ settings }).form();
  const [shard] = world.shards;
  const { leader } = shard;
  const gateway = world.addGateway({ settings: { "leader-wait-timeout": String(leaderWaitMs) } });
  const followers = shard.machines.filter((machine) => machine !== leader);
  return { world, whole: world.whole, shard, gateway, leader, followers };
}

for (const isServed of [false, true])
  test(`a BLPOP that has waited while both followers restarted from snapshots survives the leader's death, ${isServed ? "after" : "before"} the push`, () => {
    const { world, whole, shard, gateway, leader, followers } = oneShard();
    const [worker, producer] = [world.talk(gateway), world.talk(gateway)];
    worker.send("BLPOP q 0");
    whole.run(100);
    for (const follower of followers) {
      producer.ask("INCR n");
      shard.settle();
      expect(world.talk(follower).ask("SAVE")).toEqual(["OK"]);
      follower.kill();
      shard.settle();
    }
    if (isServed) {
      whole.network.cut(leader.name, gateway.name);
      expect(world.talk(leader).ask("RPUSH q first second")).toEqual(["2"]);
    }
    leader.kill();
    if (!isServed) expect(producer.ask("RPUSH q first second")).toEqual(["2"]);
    expect(worker.ask("LRANGE q 0 -1")).toEqual(["[q, first]", "[second]"]);
    expect(world.leftovers()).toEqual([]);
  });

test("without a majority, commands get LOADING, and a write that may have been executed waits for its outcome", () => {
  const { world, whole, shard, gateway, followers } = oneShard();
  const [writer, worker] = [world.talk(gateway, "INCR n"), world.talk(gateway)];
  worker.send("BLPOP q 0");
  whole.run(100);
  for (const follower of followers) follower.kill();
  writer.send("INCR n");
  whole.run(1000);
  const late = world.talk(gateway);
  const startMs = whole.time.nowMs;
  expect(late.ask("GET n", "INCR n")).toEqual([loading, loading]);
  expect(whole.time.nowMs - startMs).toBeLessThan(leaderWaitMs + 500);
  whole.run(12_000);
  expect([writer.takeReplies(), worker.takeReplies(), gateway.isReady]).toEqual([[], [], false]);
  shard.settle();
  expect(writer.ask()).toEqual(["2"]);
  expect(late.ask("GET n", "RPUSH q x")).toEqual(["2", "1"]);
  expect(worker.ask()).toEqual(["[q, x]"]);
});

long(test)(
  "a subscriber gets the messages of an outage from the backlog, and is disconnected beyond it",
  () => {
    const { world, whole, shard, gateway, leader } = oneShard();
    const [subscriber, bystander] = [world.talk(gateway, "HELLO 3"), world.talk(gateway)];
    subscriber.subscribe("news");
    const publisher = whole.connect(leader.name);
    const publishInOutage = (payloads) => {
      const heal = world.cut(gateway, shard.machines);
      whole.run(1000);
      for (const payload of payloads) publisher.send(["PUBLISH", "news", payload], () => undefined);
      whole.runUntil("the messages are published", () => publisher.openCount === 0);
      whole.run(100);
      heal();
      whole.run(1500);
    };
    publishInOutage(["1", "2"]);
    expect(subscriber.takePushes()).toEqual(["[message, news, 1]", "[message, news, 2]"]);
    publishInOutage(Array.from({ length: 34 }, () => "x".repeat(2 ** 20)));
    expect([subscriber.takePushes().length, subscriber.ask("PING")]).toEqual([0, ["lost"]]);
    expect(bystander.ask("INCR n")).toEqual(["1"]);
  },
);

test("a subscriber waits for the only member that has its next messages", () => {
  const { world, whole, shard, gateway, leader, followers } = oneShard();
  const subscriber = world.talk(gateway, "HELLO 3");
  subscriber.subscribe("news");
  const [keeper, other] = followers;
  const healKeeper = world.cut(gateway, [keeper]);
  const heal = world.cut(gateway, [leader, other]);
  whole.run(1000);
  world.talk(leader, "PUBLISH news 1");
  shard.runUntil("all have applied it", () => shard.isAtRest);
  for (const machine of [other, leader]) {
    expect(world.talk(machine).ask("SAVE")).toEqual(["OK"]);
    machine.kill();
    machine.start();
    shard.runUntil("it has caught up", () => shard.isAtRest);
  }
  if (shard.leader === keeper) world.talk(keeper, `RAFT.TRANSFER_LEADER ${idOf(other)}`);
  heal();
  whole.runUntil("a link to the leader", () => gateway.isReady);
  whole.run(300);
  healKeeper();
  world.talk(gateway, "PUBLISH news 2");
  whole.run(1000);
  expect(subscriber.takePushes()).toEqual(["[message, news, 1]", "[message, news, 2]"]);
});

test("a PUBLISH in a pipeline across shards does not overtake a message that has yet to be relayed", () => {
  const world = new GatewayWorld({ shards: 2 }).form();
  const { whole, shards } = world;
  world.migrate("b", 1);
  const [near, far] = shards.map(({ machines }) => world.addGateway({ seeds: machines }));
  const subscriber = world.talk(far, "HELLO 3");
  subscriber.subscribe("news");
  const publisher = world.talk(near);
  const heals = shards[0].machines.map((machine) => world.cut(machine, shards[1].machines));
  publisher.ask("PUBLISH news 1");
  const writes = ["{a}1", "{b}1", "{a}2", "{b}2", "{a}3", "{b}3"].map((key) => `SET ${key} v`);
  publisher.ask(...writes, "PUBLISH news 2", ...writes);
  for (const heal of heals) heal();
  whole.run(2000);
  expect(subscriber.takePushes()).toEqual(["[message, news, 1]", "[message, news, 2]"]);
});

test("a fenced slot is served again soon when the leader of the migration's target loses its power", () => {
  const world = new GatewayWorld({ shards: 2, settings: { "proxy-response-timeout": "10000" } }).form();
  const { whole, shards } = world;
  world.migrate("b", 1);
  const talk = world.talk(world.addGateway(), "SET {a}k v");
  const [id] = world.talk(shards[1].leader).ask("CLUSTER MYID");
  const { outgoingMigrations } = shards[0].leader.process.node.keyspace.shard;
  const isFenced = () => outgoingMigrations.values().some(({ stage }) => stage === "fenced");
  const slot = keySlot("a");
  world.talk(shards[0].leader).send(`CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE ${id}`);
  for (let count = 0; count < 20_000 && !isFenced(); count++) whole.run(0.02);
  expect(isFenced()).toBe(true);
  shards[1].leader.cutPower();
  const startMs = whole.time.nowMs;
  expect(talk.ask("MGET {a}k {b}k")).toEqual(["[v, (nil)]"]);
  expect(whole.time.nowMs - startMs).toBeLessThan(leaderWaitMs);
});

for (const tracking of ["ON", "ON BCAST"])
  test(`with CLIENT TRACKING ${tracking}, a key that changes during a failover is invalidated`, () => {
    const { world, whole, shard, gateway, leader } = oneShard();
    world.talk(gateway, "SET k old");
    const cache = world.talk(gateway, "HELLO 3", `CLIENT TRACKING ${tracking}`);
    const isInvalidated = () => cache.takePushes().some((push) => push === "[invalidate, [k]]");
    expect([cache.ask("GET k"), cache.takePushes()]).toEqual([["old"], []]);
    const heal = world.cut(gateway, shard.machines);
    world.talk(leader, "SET k new");
    leader.kill();
    heal();
    whole.runUntil("the invalidation", isInvalidated, 3000);
    // Until the gateway gets the changes from the new leader, it invalidates each key that is read.
    whole.run(1000);
    cache.takePushes();
    expect([cache.ask("GET k"), cache.takePushes()]).toEqual([["new"], []]);
    world.talk(shard.leader, "SET k newer");
    whole.runUntil("the invalidation", isInvalidated, 3000);
  });
