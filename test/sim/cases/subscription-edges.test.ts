// Which messages and invalidations a client gets around the start and the end of its subscription, where they take another way than its
// replies.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

const channel = "__keyspace@0__:{b}k";

function worldOf(shards: number, events = "KA") {
  const settings = { standalone: "yes", "notify-keyspace-events": events };
  const world = new GatewayWorld({ shards, settings }).form();
  if (shards > 1) world.migrate("b", 1);
  const { leader, machines } = world.shards[0];
  const hostOf = (role: string) =>
    role === "gateway"
      ? world.addGateway()
      : machines.find((each) => (each === leader) === (role === "leader"));
  return { world, whole: world.whole, leader, hostOf };
}

/** What `machines` send to `host` arrives after `delayMs`. */
function delay({ network, time }, machines, host, delayMs: number): void {
  for (const { name } of machines) time.after(delayMs, network.cut(name, host.name));
}

/** A client in RESP3, with all that it has received. */
function subscriberOf(whole, host, ...channels: string[]) {
  const client = whole.connect(host.name);
  const received: string[] = [];
  const send = (...lines: string[]) => lines.forEach((line) => client.send(line.split(" "), null));
  client.listener = (reply) => received.push(reply === null ? "closed" : textOf(reply));
  send("HELLO 3", ...channels.map((name) => `SUBSCRIBE ${name}`));
  whole.run(500);
  received.length = 0;
  return { client, received, send };
}

test.each(["leader", "gateway"])("UNSUBSCRIBE on a %s waits for another shard's notification", (role) => {
  const { world, whole, hostOf } = worldOf(2);
  const host = hostOf(role);
  const { received, send } = subscriberOf(whole, host, channel);
  delay(whole, world.shards[1].machines, host, 40);
  world.talk(world.shards[1].leader, "SET {b}k 1");
  send(`UNSUBSCRIBE ${channel}`);
  whole.run(500);
  expect(received).toEqual([`[message, ${channel}, set]`, `[unsubscribe, ${channel}, 0]`]);
});

test("SUBSCRIBE does not get another shard's notification of an earlier write", () => {
  const { world, whole, leader } = worldOf(2);
  subscriberOf(whole, leader, "__keyspace@0__:other");
  const { received, send } = subscriberOf(whole, leader);
  delay(whole, world.shards[1].machines, leader, 40);
  world.talk(world.shards[1].leader, "SET {b}k 1");
  send(`SUBSCRIBE ${channel}`);
  whole.run(500);
  expect(received).toEqual([`[subscribe, ${channel}, 1]`]);
});

test("a subscription to notifications outlasts a stall of the whole other shard", () => {
  const { world, whole, leader } = worldOf(2);
  const { received, send } = subscriberOf(whole, leader);
  delay(whole, world.shards[1].machines, leader, 1500);
  send(`SUBSCRIBE ${channel}`);
  whole.run(4000);
  world.talk(world.shards[1].leader, "SET {b}k 1");
  whole.run(500);
  expect(received).toEqual([`[subscribe, ${channel}, 1]`, `[message, ${channel}, set]`]);
});

test.each([
  ["RESET", ["RESET"]],
  ["QUIT", ["OK", "closed"]],
  ["the end of its input", ["closed"]],
])("a subscriber on a follower that lags gets an acknowledged message before %s", (end, replies) => {
  const { world, whole, leader, hostOf } = worldOf(1);
  const follower = hostOf("follower");
  const { client, received, send } = subscriberOf(whole, follower, "news");
  delay(whole, [leader], follower, 40);
  world.talk(leader, "PUBLISH news first");
  if (replies[0] === end || end === "QUIT") send(end);
  else client.endInput();
  whole.run(500);
  expect(received).toEqual(["[message, news, first]", ...replies]);
});

test.each(["follower", "gateway"])(
  "a pipeline on a %s gets its own invalidation before the next reply",
  (role) => {
    const { whole, hostOf } = worldOf(1);
    const { received, send } = subscriberOf(whole, hostOf(role));
    for (let round = 1; round <= 10; round++) {
      send("CLIENT TRACKING ON", "GET k");
      whole.run(100);
      received.length = 0;
      send(`SET k ${round}`, "INCR other");
      whole.run(100);
      expect(received).toEqual(["OK", "[invalidate, [k]]", String(round)]);
    }
  },
);

test("a write on several shards causes no keymiss", () => {
  const { world, whole, leader } = worldOf(2, "Em");
  const { received } = subscriberOf(whole, leader, "__keyevent@0__:keymiss");
  world.talk(
    leader,
    "MSETNX {a}1 v {b}1 v",
    "RPUSH {a}jobs one",
    "LMOVE {a}jobs {b}done LEFT LEFT",
    "GET {a}none",
  );
  whole.run(1000);
  expect(received).toEqual(["[message, __keyevent@0__:keymiss, {a}none]"]);
});

test("UNSUBSCRIBE waits for the part of an acknowledged write that a slow shard has yet to run", () => {
  const { world, whole, leader } = worldOf(2);
  const { received, send } = subscriberOf(whole, leader, channel, "__keyspace@0__:{a}k");
  for (const machine of whole.machines)
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 20, backgroundMsMax: 21, loopMsMax: 21 };
  world.talk(leader, "MSET {a}k 1 {b}k 1");
  send("UNSUBSCRIBE");
  whole.run(1000);
  expect(received.map((text) => /\w+/.exec(text)[0])).toEqual([
    "message",
    "message",
    "unsubscribe",
    "unsubscribe",
  ]);
});

test("many subscribers of notifications share their connections to another shard", () => {
  const { world, whole, leader } = worldOf(2);
  subscriberOf(whole, leader, channel);
  const clientCount = () =>
    world.shards[1].machines.reduce((sum, { process }) => sum + process.server.clientCount, 0);
  const countBefore = clientCount();
  for (let left = 50; left > 0; left--)
    whole.time.after(left / 5, () =>
      whole.connect(leader.name).send(["SUBSCRIBE", channel], () => undefined),
    );
  whole.run(500);
  expect(clientCount() - countBefore).toBeLessThanOrEqual(1);
});

test.each(["leader", "gateway"])("other subscribers on a %s do not wait for a silent shard", (role) => {
  const { world, whole, hostOf } = worldOf(2);
  const host = hostOf(role);
  subscriberOf(whole, host, channel);
  const { received, send } = subscriberOf(whole, host, "news");
  world.cut(host, world.shards[1].machines);
  send("QUIT");
  whole.run(50);
  expect(received).toEqual(["OK", "closed"]);
});

test("changes of subscriptions in a transaction wait for the earlier messages too", () => {
  const { world, whole, leader, hostOf } = worldOf(1);
  const follower = hostOf("follower");
  const { received, send } = subscriberOf(whole, follower, "old");
  delay(whole, [leader], follower, 40);
  world.talk(leader, "PUBLISH old last", "PUBLISH new early");
  send("MULTI", "UNSUBSCRIBE old", "SUBSCRIBE new", "EXEC");
  whole.run(500);
  expect(received.filter((text) => text.startsWith("[message"))).toEqual(["[message, old, last]"]);
});

test.each([0, 1, 2])(
  "node %d of another shard may hang while subscriptions to its notifications change",
  (at) => {
    const { world, whole, leader } = worldOf(2);
    const [leaving, coming] = [subscriberOf(whole, leader, channel), subscriberOf(whole, leader)];
    const { machines } = world.shards[1];
    if (machines[at] === world.shards[1].leader) world.talk(machines[at], "RAFT.TRANSFER_LEADER");
    whole.run(500);
    machines[at].process.standStill(10_000);
    world.talk(world.shards[1].leader, "SET {b}k 1");
    leaving.send(`UNSUBSCRIBE ${channel}`);
    coming.send(`SUBSCRIBE ${channel}`);
    whole.run(8000);
    expect(leaving.received).toEqual([`[message, ${channel}, set]`, `[unsubscribe, ${channel}, 0]`]);
    expect(coming.received).toEqual([`[subscribe, ${channel}, 1]`]);
  },
);

test("UNSUBSCRIBE does not use a catch-up that began before it arrived", () => {
  const settings = { "election-timeout": "4000", "follower-mode": "proxy" };
  const world = new VirtualWorld({ seed: 1, machines: 3, settings });
  world.formCluster();
  const follower = world.machines.find((each) => each !== world.leader);
  const [other, subscriber] = [world.connect(follower.name), world.connect(follower.name)];
  for (const client of [other, subscriber]) {
    client.send(["HELLO", "3"], () => undefined);
    client.send(["SUBSCRIBE", "news"], null);
  }
  world.run(200);
  follower.disk.capacityBytes = 0;
  const hasRefused = () =>
    follower.process.node.member.raft.lastIndex < world.leader.process.node.member.raft.lastIndex;
  for (; !hasRefused(); world.run(20)) world.call(world.leader.name, ["SET", "large", "x".repeat(30_000)]);
  world.call(world.leader.name, ["PUBLISH", "news", "first"]);
  // The PUBLISH begins a catch-up because of the other client, and starts when that one has timed out.
  other.send(["UNSUBSCRIBE", "news"], null);
  world.run(100);
  subscriber.send(["PUBLISH", "elsewhere", "x"], () => undefined);
  world.run(1950);
  subscriber.send(["UNSUBSCRIBE", "news"], null);
  world.run(200);
  follower.disk.capacityBytes = Infinity;
  world.run(2500);
  expect(subscriber.pushes.slice(1).map(textOf)).toEqual([
    "[message, news, first]",
    "[unsubscribe, news, 0]",
  ]);
});
