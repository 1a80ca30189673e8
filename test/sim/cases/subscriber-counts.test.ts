// Subscribers are counted across the cluster: by PUBLISH, also in a script, and by PUBSUB for clients that are no cluster clients.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { ChosenFaults } from "../faults/chosen-faults.ts";
import { testHistories } from "../histories.ts";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { sized } from "../../support/long-tests.ts";

function clusterOf(settings = {}, seed = 5) {
  const world = new VirtualWorld({
    seed,
    machines: 3,
    settings: { "follower-mode": "standalone", ...settings },
  });
  world.formCluster();
  return world;
}

/** Sends one command and returns the next reply or message. */
function ask(world, client, command) {
  let answer;
  client.send(command.split(" "), (reply) => (answer = reply === null ? "lost" : textOf(reply)));
  world.runUntil(command, () => answer !== undefined);
  return answer;
}

/** A client that has subscribed, and collects up to ten messages. */
function subscriber(world, target, command) {
  const client = world.connect(target);
  ask(world, client, command);
  const messages = [];
  for (let left = 10; left > 0; left--) client.expect((message) => message && messages.push(textOf(message)));
  return { client, messages };
}

const call = (world, target, command) => textOf(world.call(target, command.split(" ")));

test("a subscription counts on every node as soon as it is confirmed", () => {
  const world = clusterOf();
  const names = ["n1", "n2", "n3"];
  for (const [at, target] of names.entries()) {
    subscriber(world, target, "SUBSCRIBE news");
    for (const name of names) expect(call(world, name, "PUBSUB NUMSUB news")).toBe(`[news, ${at + 1}]`);
  }
  subscriber(world, "n2", "PSUBSCRIBE n*");
  subscriber(world, "n3", "SSUBSCRIBE news");
  for (const name of names) {
    expect(call(world, name, "PUBLISH news x")).toBe("4");
    expect(call(world, name, "SPUBLISH news x")).toBe("1");
    expect(call(world, name, "PUBSUB CHANNELS")).toBe("[news]");
    expect(call(world, name, "PUBSUB NUMPAT")).toBe("1");
  }
  const client = world.connect("n3");
  ask(world, client, "SUBSCRIBE other");
  ask(world, client, "UNSUBSCRIBE");
  expect(call(world, "n1", "PUBLISH other x")).toBe("0");
});

test("a script that stops when nobody listens delivers all its messages", () => {
  const world = clusterOf();
  const { messages } = subscriber(world, "n3", "SUBSCRIBE gone");
  const script =
    "for i=1,5 do if redis.call('PUBLISH','gone',i)==0 then return end end " +
    "return redis.call('SET','n',redis.call('PUBSUB','NUMSUB','gone')[2])";
  world.expectCall("n2", ["EVAL", script, "0"], /^OK$/);
  world.settle();
  expect(messages).toEqual([1, 2, 3, 4, 5].map((number) => `[message, gone, ${number}]`));
  expect(call(world, "n1", "GET n")).toBe("1");
});

test("a cluster client is told of one node's subscribers", () => {
  const world = clusterOf();
  for (const target of ["n1", "n2", "n2"]) subscriber(world, target, "SUBSCRIBE news");
  const client = world.connect("n2");
  ask(world, client, "CLUSTER SLOTS");
  expect(ask(world, client, "PUBSUB NUMSUB news")).toBe("[news, 2]");
  world.expectCall("n1", ["CONFIG", "SET", "follower-mode", "redirect"], /^OK$/);
  expect(call(world, "n1", "PUBSUB NUMSUB news")).toBe("[news, 1]");
});

test("the subscribers of a killed leader stop counting, and one can subscribe without a leader", () => {
  const world = clusterOf();
  subscriber(world, "n1", "SUBSCRIBE news");
  world.machine("n1").kill();
  world.run(1000);
  expect(call(world, "n2", "PUBSUB NUMSUB news")).toBe("[news, 0]");
  world.machine("n2").kill();
  world.run(3000);
  const startMs = world.time.nowMs;
  subscriber(world, "n3", "SUBSCRIBE news");
  expect(world.time.nowMs - startMs).toBeLessThan(100);
  world.settle();
  world.run(500);
  expect(call(world, "n1", "PUBSUB NUMSUB news")).toBe("[news, 1]");
});

testHistories(
  "the counts are right again after kills, partitions and snapshots",
  sized({ quick: 1, long: 6 }),
  (seed) => {
    const random = new SeededRandom(seed);
    const world = clusterOf({ "log-segment-size": "16kb", "log-max-file-size": "2kb" }, seed);
    const subscribers = [];
    let isChanging = true;
    const step = () => {
      if (!isChanging) return;
      const channel = `c${random.below(4)}`;
      const client = world.connect(`n${1 + random.below(3)}`);
      client.send(["SUBSCRIBE", channel], () => undefined);
      subscribers.push({ client, channel });
      if (random.below(2) === 0) subscribers[random.below(subscribers.length)].client.close();
      world.time.after(random.below(60), step);
    };
    step();
    const faults = new ChosenFaults(world, ["kill", "isolate", "transfer"]);
    faults.run(5000, 1000);
    faults.end();
    world.run(300);
    isChanging = false;
    world.settle();
    world.run(3000);
    for (const name of ["c0", "c1", "c2", "c3"]) {
      const count = subscribers.filter(({ client, channel }) => channel === name && !client.isOver).length;
      expect(call(world, "n2", `PUBSUB NUMSUB ${name}`)).toBe(`[${name}, ${count}]`);
    }
    return {
      snapshots: world.running.filter(({ process }) => process.node.raftStatus().snapshot.lastIndex > 0)
        .length,
    };
  },
);
