// A subscriber gets no message that is published after its user has lost the channel, whichever way the message takes.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { textOf } from "../world/virtual-client.ts";
import { Talk } from "./talk.ts";

const settings = { standalone: "yes", "election-timeout": "1000", "notify-keyspace-events": "KEA" };
const allowed = "ACL SETUSER u on >p ~* &* +@all";
const changes = ["ACL SETUSER u resetchannels", "ACL DELUSER u"];

function subscriberOn(world, host, channel) {
  const subscriber = new Talk(world.whole, host.name, "HELLO 3 AUTH u p");
  subscriber.subscribe(channel);
  return subscriber;
}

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

const secret = "__keyspace@0__:secret";

/** What `act` returns for a new subscriber on each node of the first shard, and on a gateway. */
function onEveryHost(shards, act) {
  const world = new GatewayWorld({ settings, shards, isWatched: false }).form();
  const [{ leader, machines }] = world.shards;
  const admin = world.talk(leader);
  const results = [...machines, world.addGateway()].map((host) => {
    admin.ask(allowed);
    const subscriber = subscriberOn(world, host, secret);
    subscriber.subscribe("other");
    const reply = act(subscriber).at(-1);
    world.whole.run(300);
    return [
      reply,
      subscriber.takePushes().filter((push) => push.startsWith("[message")),
      subscriber.ask("PING")[0],
    ];
  });
  return [...new Set(results.map((each) => JSON.stringify(each)))].map((each) => JSON.parse(each));
}

const keepsOther = "ACL SETUSER u resetchannels &other";

test.each([1, 2])("with %d shards, a transaction may unsubscribe and then give up the channel", (shards) => {
  const results = onEveryHost(shards, (subscriber) =>
    subscriber.ask("MULTI", "SET k v", `UNSUBSCRIBE ${secret}`, keepsOther, "EXEC"),
  );
  expect(results).toEqual([[`[OK, [unsubscribe, ${secret}, 1], OK]`, [], "PONG"]]);
});

test.each([1, 2])(
  "with %d shards, a transaction that keeps a lost channel is answered and closed",
  (shards) => {
    const results = onEveryHost(shards, (subscriber) =>
      subscriber.ask("MULTI", "UNSUBSCRIBE other", keepsOther, "SET secret v", allowed, "EXEC"),
    );
    expect(results).toEqual([[expect.stringMatching(/OK\]$/), [], "lost"]]);
  },
);

test.each([
  [changes[0], "OK"],
  [changes[1], "1"],
])("with several shards, the user's own %s is answered before the connection closes", (change, reply) => {
  expect(onEveryHost(2, (subscriber) => subscriber.ask(change))).toEqual([[reply, [], "lost"]]);
});

test.each([1, 2])("with %d shards, a transaction that deletes its own user is answered", (shards) => {
  const results = onEveryHost(shards, (subscriber) => subscriber.ask("MULTI", "SET k v", changes[1], "EXEC"));
  expect(results).toEqual([["[OK, 1]", [], "lost"]]);
});

test.each([1, 2])("with %d shards, a transaction may subscribe again after a loss and a grant", (shards) => {
  const results = onEveryHost(shards, (subscriber) =>
    subscriber.ask("MULTI", `UNSUBSCRIBE ${secret}`, keepsOther, allowed, `SUBSCRIBE ${secret}`, "EXEC"),
  );
  expect(results).toEqual([[expect.stringContaining("OK, OK"), [], "PONG"]]);
});

test.each([
  [1, "PING"],
  [2, "PING"],
  [1, `ACL SETUSER u resetchannels &${secret}`],
  [2, `ACL SETUSER u resetchannels &${secret}`],
])("with %d shards, a transaction gets its own message before UNSUBSCRIBE and %s", (shards, last) => {
  const results = onEveryHost(shards, (subscriber) =>
    subscriber.ask("MULTI", "PUBLISH other own", "UNSUBSCRIBE other", last, "EXEC"),
  );
  expect(results).toEqual([[expect.stringMatching(/^\[1, /), ["[message, other, own]"], "PONG"]]);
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
