// What a follower's clients are told does not wait for the next heartbeat, and comes in Redis' order.

import { expect, test } from "bun:test";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

/** Heartbeats and ticks are 100 ms apart, and a write takes about 3 ms. */
const settings = {
  "follower-mode": "standalone",
  "election-timeout": "1000",
  "request-timeout": "200",
  "periodic-interval": "100",
  "notify-keyspace-events": "KA",
};
const promptMs = 20;

function clusterOf(machines = 3) {
  const world = new VirtualWorld({ seed: 1, machines, settings });
  world.formCluster();
  return world;
}

test("nothing on a follower of a quiet cluster waits for a heartbeat", () => {
  const world = clusterOf();
  // A slow delivery would take longer than `promptMs`.
  world.network.character = { ...world.network.character, slowEvery: 0 };
  const writer = new Talk(world, "n1");
  const listener = new Talk(world, "n2", "HELLO 3", "CLIENT TRACKING ON BCAST PREFIX cached");
  const stale = new Talk(world, "n3", "READONLY");
  const hears = () => world.runUntil("a push", () => listener.takePushes().length > 0);
  const steps = {
    subscribe: (round) => listener.subscribe(`__keyspace@0__:k${round}`),
    notification: (round) => writer.ask(`SET k${round} 1`) && hears(),
    invalidation: () => writer.ask("INCR cached") && hears(),
    "stale read": (round) => {
      writer.ask(`SET r ${round}`);
      while (stale.ask("GET r")[0] !== String(round));
    },
    unsubscribe: (round) => listener.subscribe(`__keyspace@0__:k${round}`, "UNSUBSCRIBE"),
  };
  for (let round = 0; round < 3; round++)
    for (const [name, step] of Object.entries(steps)) {
      world.run(310);
      const startMs = world.time.nowMs;
      step(round);
      expect({ name, isPrompt: world.time.nowMs - startMs <= promptMs }).toEqual({ name, isPrompt: true });
    }
});

/** The pushes that a tracking client has got when the PING behind its write is answered. */
function pushesBeforePong(world, target, { tracking, key, write }) {
  const client = world.connect(target);
  for (const line of ["HELLO 3", `CLIENT TRACKING ON ${tracking}`.trim(), `GET ${key}`])
    client.send(line.split(" "), () => undefined);
  world.runUntil("the read", () => client.openCount === 0);
  world.run(50);
  client.pushes.length = 0;
  let pushes = null;
  for (const args of write) client.send(args, () => undefined);
  client.send(["PING"], () => (pushes = client.pushes.map(textOf)));
  world.runUntil("the PING", () => pushes !== null);
  client.close();
  return pushes;
}

function expectOwnInvalidations(world, target, key) {
  const set = ["SET", key, "1"];
  const writes = [[set], [["MULTI"], set, ["EXEC"]], [["EVAL", "redis.call('set', KEYS[1], 1)", "1", key]]];
  for (const tracking of ["", "BCAST"])
    for (const write of writes) {
      const pushes = pushesBeforePong(world, target, { tracking, key, write });
      expect(pushes, `${target} ${tracking} ${write}`).toContain(`[invalidate, [${key}]]`);
    }
}

test("a tracking client gets the invalidation for its own write before its next reply", () => {
  const world = clusterOf();
  for (const target of ["n1", "n2"]) expectOwnInvalidations(world, target, "k");
});

test("it does for the keys of every shard", () => {
  const { world } = new ThreeShards();
  for (const target of ["an1", "an2"])
    for (const key of ["{a}", "{b}"]) expectOwnInvalidations(world, target, key);
});

function inResp3(world, target) {
  const client = world.connect(target);
  client.send(["HELLO", "3"], () => undefined);
  world.runUntil("HELLO", () => client.openCount === 0);
  return client;
}

/** Two clients of one node: `line` arrives right after the other has sent `change`. */
function rightAfter(world, target, changes) {
  const subscriber = inResp3(world, target);
  const talk = new Talk(world, target);
  const { subscriptions } = world.machine(target).process.server.messaging;
  return changes.map(([change, kind, count, line]) => {
    subscriber.send(change.split(" "), null);
    while (subscriptions.count(kind) !== count) world.run(0.01);
    return talk.ask(line).join();
  });
}

test("a node counts its own subscribers before their commands are confirmed", () => {
  const changes = [
    ["SUBSCRIBE c", "channel", 1, "PUBSUB NUMSUB c"],
    ["PSUBSCRIBE c*", "pattern", 1, "PUBSUB NUMPAT"],
    ["PUNSUBSCRIBE c*", "pattern", 0, "PUBLISH c m"],
    ["UNSUBSCRIBE c", "channel", 0, "PUBSUB CHANNELS"],
  ];
  const { world: sharded } = new ThreeShards();
  for (const [world, target] of [
    [clusterOf(1), "n1"],
    [clusterOf(), "n2"],
    [sharded, "an2"],
  ])
    expect(rightAfter(world, target, changes)).toEqual(["[c, 1]", "1", "1", "[]"]);
});

test("a PUBLISH counts changes that are made while an earlier report is under way", () => {
  const world = clusterOf();
  const [one, other] = [inResp3(world, "n1"), inResp3(world, "n1")];
  const talk = new Talk(world, "n1");
  const heals = ["n2", "n3"].map((name) => world.network.cut(name, "n1"));
  for (const client of [one, other]) {
    client.send(["SUBSCRIBE", "c"], null);
    world.run(5);
  }
  talk.send("PUBLISH c m");
  world.run(5);
  for (const heal of heals) heal();
  expect(talk.ask()).toEqual(["2"]);
});
