// A subscriber gets no message that is published after its user has lost the channel, whichever way the message takes.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { textOf } from "../world/virtual-client.ts";
import { allowed, changes, settings, subscriberOn } from "./channel-user.ts";

test.each(changes)(
  "a message that follows %s in a transaction is not delivered, despite a grant",
  (change) => {
    const world = new GatewayWorld({ settings }).form();
    const [{ leader, machines }] = world.shards;
    const hosts = [...machines, world.addGateway()];
    const admin = world.talk(leader);
    admin.ask(allowed);
    const subscribers = hosts.map((host) => subscriberOn(world, host, "news"));
    admin.ask("MULTI", change, "PUBLISH news secret", allowed, "EXEC");
    world.whole.run(500);
    expect(subscribers.map((each) => [each.takePushes(), each.ask("PING")])).toEqual(
      hosts.map(() => [[], ["lost"]]),
    );
  },
);

test("a subscriber gets its own message from a transaction that changes users, before it leaves", () => {
  const world = new GatewayWorld({ settings, isWatched: false }).form();
  const { whole } = world;
  const client = whole.connect(world.shards[0].leader.name);
  client.send(["HELLO", "3"], () => undefined);
  client.send(["SUBSCRIBE", "news"], null);
  whole.run(100);
  for (const line of ["MULTI", allowed, "PUBLISH news own", "EXEC"])
    client.send(line.split(" "), () => undefined);
  client.send(["UNSUBSCRIBE"], null);
  whole.run(100);
  expect(client.pushes.slice(1).map(textOf)).toEqual(["[message, news, own]", "[unsubscribe, news, 0]"]);
});

/** A follower of the first shard and a gateway each have a subscriber to a key of the second shard, and hear only that shard. */
function cutOffSubscribers() {
  const world = new GatewayWorld({ settings, shards: 2 }).form();
  world.migrate("k", 1);
  const [first, second] = world.shards;
  const hosts = [first.machines.find((each) => each !== first.leader), world.addGateway()];
  const admin = world.talk(second.leader);
  admin.ask(allowed);
  const subscribers = hosts.map((host) => subscriberOn(world, host, "__keyspace@0__:k"));
  const heals = hosts.map((host) =>
    world.cut(
      host,
      first.machines.filter((each) => each !== host),
    ),
  );
  const pushesAfter = (ms) => (world.whole.run(ms), subscribers.map((each) => each.takePushes()));
  return { admin, subscribers, pushesAfter, heal: () => heals.forEach((heal) => heal()) };
}

const notified = [["[message, __keyspace@0__:k, set]"], ["[message, __keyspace@0__:k, set]"]];

test.each(changes)(
  "after %s, a host that has not heard of it passes on nothing of another shard",
  (change) => {
    const { admin, heal, pushesAfter, subscribers } = cutOffSubscribers();
    admin.ask("SET k before");
    expect(pushesAfter(100)).toEqual(notified);
    expect(admin.ask(change, "SET k after").join()).not.toContain("-");
    expect(pushesAfter(1000)).toEqual([[], []]);
    heal();
    expect(pushesAfter(4000)).toEqual([[], []]);
    expect(subscribers.flatMap((each) => each.ask("PING"))).toEqual(["lost", "lost"]);
  },
);

test("after a change of another user, the notifications only wait for the catch-up", () => {
  const { admin, heal, pushesAfter } = cutOffSubscribers();
  expect(admin.ask("ACL SETUSER other", "SET k v")).toEqual(["OK", "OK"]);
  expect(pushesAfter(300)).toEqual([[], []]);
  heal();
  expect(pushesAfter(2500)).toEqual(notified);
});

test("a gateway that cannot catch up disconnects the subscribers whose messages it drops", () => {
  const { admin, pushesAfter, subscribers } = cutOffSubscribers();
  expect(admin.ask("ACL SETUSER other", "SET k v")).toEqual(["OK", "OK"]);
  expect(pushesAfter(3500)).toEqual([[], []]);
  expect(subscribers[1].ask("PING")).toEqual(["lost"]);
});

test("a gateway that reconnects does not deliver a message from the time when the user lacked the channel", () => {
  const world = new GatewayWorld({ settings }).form();
  const [{ leader, machines }] = world.shards;
  const admin = world.talk(leader);
  admin.ask(allowed);
  const gateway = world.addGateway();
  const subscriber = subscriberOn(world, gateway, "news");
  const heal = world.cut(gateway, machines);
  for (const { name } of machines) while (world.whole.network.breakOne(new Set([name, gateway.name])));
  for (const line of ["PUBLISH news before", changes[0], "PUBLISH news secret", allowed]) admin.ask(line);
  heal();
  world.whole.run(2000);
  expect([subscriber.takePushes(), subscriber.ask("PING")]).toEqual([["[message, news, before]"], ["lost"]]);
});

test.each(changes)(
  "a gateway that hangs while the next leader runs %s delivers no later message",
  (change) => {
    const world = new GatewayWorld({ settings }).form();
    const [shard] = world.shards;
    const old = shard.leader;
    world.talk(old).ask(allowed);
    const gateway = world.addGateway();
    const subscriber = subscriberOn(world, gateway, "news");
    gateway.freeze();
    expect(world.talk(old).ask("PUBLISH news before", "RAFT.TRANSFER_LEADER").at(-1)).toBe("OK");
    world.whole.run(100);
    const admin = world.talk(shard.leader);
    for (const line of [change, "PUBLISH news secret"]) admin.ask(line);
    world.whole.run(100);
    gateway.resume();
    world.whole.run(2000);
    expect([subscriber.takePushes(), subscriber.ask("PING")]).toEqual([
      ["[message, news, before]"],
      ["lost"],
    ]);
  },
);

test.each([
  [1, 200],
  [2, 700],
  [1, 4000],
  [2, 4000],
])(
  "a cross-shard transaction with a late part does not deliver to a user that it has changed (seed %d, %d ms)",
  (seed, lateMs) => {
    const world = new GatewayWorld({ seed, settings, shards: 2 }).form();
    world.migrate("k", 1);
    const { shards, whole } = world;
    const hosts = [...shards.map(({ leader }) => leader), world.addGateway()];
    const coordinator = world.addGateway();
    const admin = world.talk(coordinator);
    const digests = () => shards.map(({ leader }) => leader.process.node.keyspace.editions.usersDigest);
    for (const change of changes) {
      admin.ask(allowed);
      const channels = ["news", "__keyspace@0__:j", "__keyspace@0__:k"];
      const subscribers = hosts.flatMap((host) =>
        channels.map((channel) => subscriberOn(world, host, channel)),
      );
      const [before] = digests();
      admin.send("MULTI", change, "SET j v", "SET k v", "PUBLISH news secret", "EXEC");
      for (let left = 10_000; left > 0 && new Set(digests()).size === 1; left--) whole.run(0.02);
      coordinator.freeze();
      whole.run(200);
      expect(new Set(digests()).size).toBe(2);
      const ahead = shards.find((_, at) => digests()[at] !== before);
      world.talk(ahead.leader).send("PUBLISH news later");
      whole.run(lateMs - 200);
      coordinator.resume();
      expect(admin.ask().join()).not.toContain("-");
      whole.run(1000);
      expect(subscribers.flatMap((each) => each.takePushes())).toEqual([]);
    }
  },
);

test("a gateway gets another shard's notifications although a round trip takes more than half of election-timeout", () => {
  const world = new GatewayWorld({
    settings: { ...settings, "response-timeout": "3000" },
    shards: 2,
    machines: 1,
  }).form();
  world.migrate("k", 1);
  const { network } = world.whole;
  const admin = world.talk(world.shards[1].leader, allowed);
  const subscriber = subscriberOn(world, world.addGateway(), "__keyspace@0__:k");
  network.character = { ...network.character, delayMsMin: 300, delayMsMax: 300 };
  admin.ask("ACL SETUSER other", "SET k v");
  world.whole.run(4000);
  expect(subscriber.takePushes()).toEqual(notified[0]);
});

test("a gateway that hears late of earlier grants keeps the subscriber", () => {
  const world = new GatewayWorld({ settings, shards: 2 }).form();
  world.migrate("k", 1);
  const [first, second] = world.shards;
  const admin = world.talk(first.leader, "ACL SETUSER u on >p ~* +@all &news &old &shard");
  const gateway = world.addGateway();
  subscriberOn(world, gateway, "news").subscribe("shard", "SSUBSCRIBE");
  const heal = world.cut(gateway, second.machines);
  for (const { name } of second.machines) while (world.whole.network.breakOne(new Set([name, gateway.name])));
  admin.ask("ACL SETUSER u resetchannels &news &shard", "ACL SETUSER u &__keyspace@0__:k");
  const subscriber = subscriberOn(world, gateway, "__keyspace@0__:k");
  heal();
  world.whole.run(2000);
  admin.ask("SET k v");
  world.whole.run(100);
  expect([subscriber.takePushes(), subscriber.ask("PING")]).toEqual([notified[0], ["PONG"]]);
});

test("a gateway delivers the notifications that it holds for a shard that is removed meanwhile", () => {
  const world = new GatewayWorld({
    settings: { ...settings, "leader-wait-timeout": "60000" },
    shards: 2,
    machines: 1,
  }).form();
  world.migrate("k", 1);
  const [first, second] = world.shards;
  const gateway = world.addGateway();
  const admin = world.talk(first.leader, allowed);
  const subscriber = subscriberOn(world, gateway, "__keyspace@0__:k");
  const heal = world.cut(gateway, first.machines);
  expect(admin.ask("ACL SETUSER other", "SET k v")).toEqual(["OK", "OK"]);
  const [id] = admin.ask("CLUSTER MYID");
  const leaving = world.talk(second.leader);
  const slot = keySlot("k");
  expect(leaving.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE ${id}`)).toEqual(["OK"]);
  world.whole.run(1000);
  expect(leaving.ask("CLUSTER RESET")).toEqual(["OK"]);
  world.whole.run(1000);
  expect(subscriber.takePushes()).toEqual([]);
  heal();
  world.whole.run(4000);
  expect([subscriber.takePushes(), subscriber.ask("PING")]).toEqual([notified[0], ["PONG"]]);
});

/** How long a message to the second shard takes after a change of users on the first. */
function relayMsAfter(world, subscriber) {
  const { shards, whole } = world;
  const [admin, publisher] = [world.talk(shards[0].leader), world.talk(shards[0].leader)];
  const startMs = whole.time.nowMs;
  admin.send("ACL SETUSER other resetchannels &new");
  whole.run(20);
  publisher.send("PUBLISH news x");
  while (subscriber.takePushes().length === 0 && whole.time.nowMs < startMs + 20_000) whole.run(5);
  return whole.time.nowMs - startMs;
}

test("transactions that keep locking the other shard do not hold up the messages behind a change of users", () => {
  const world = new GatewayWorld({ settings, shards: 2, machines: 1, isWatched: false }).form();
  world.migrate("k", 1);
  const { leader } = world.shards[1];
  world.talk(leader, allowed);
  const subscriber = subscriberOn(world, leader, "news");
  for (const locker of [0, 1, 0, 1, 0, 1].map((at) => world.talk(world.shards[at].leader)))
    for (let count = 0; count < 300; count++) locker.send("MULTI", "SET j v", "DBSIZE", "EXEC");
  world.whole.run(20);
  expect(relayMsAfter(world, subscriber)).toBeLessThan(100);
});

test("the messages behind a change of users pass a leader that is cut off", () => {
  const world = new GatewayWorld({
    settings: { ...settings, "proxy-response-timeout": "10000" },
    shards: 2,
  }).form();
  const { leader, machines } = world.shards[1];
  world.talk(world.shards[0].leader, allowed);
  const subscriber = subscriberOn(
    world,
    machines.find((each) => each !== leader),
    "news",
  );
  world.talk(world.shards[0].leader).send("ACL SETUSER earlier");
  const { editions } = leader.process.node.keyspace;
  while (editions.of("user", "earlier") === undefined) world.whole.run(0.02);
  world.cut(
    leader,
    world.whole.running.filter((each) => each !== leader),
  );
  expect(relayMsAfter(world, subscriber)).toBeLessThan(6000);
});
