// Forwarding over links that are slow or stay cut: each client has its own flow control, and nothing waits for a repair.

import { describe, expect, test } from "bun:test";
import { featureLevel } from "../../../src/base/version.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { textOf } from "../world/virtual-client.ts";
import { usualNetwork } from "../world/virtual-network.ts";
import { long, longest } from "../../support/long-tests.ts";

const large = "0123456789abcdef".repeat(100_000);
/** At 4 Mbit/s, `large` takes 3.2 seconds. */
const timeouts = { "proxy-response-timeout": "1000" };

/** A gateway, or a node of another shard, that reaches the leader of the key `{a}large` at 4 Mbit/s. */
function behindSlowLine(kind, options = {}, value = large) {
  const settings = { ...timeouts, "follower-mode": "standalone" };
  const world = new GatewayWorld({ shards: kind === "gateway" ? 1 : 2, settings }).form();
  const { whole, shards } = world;
  if (kind !== "gateway") world.migrate("a", 0);
  const origin = kind === "gateway" ? world.addGateway({ settings: timeouts, ...options }) : shards[1].leader;
  const { leader } = shards[0];
  whole.expectCall(leader.name, ["SET", "{a}large", value], /OK/);
  whole.network.character = { ...usualNetwork, pipeBytes: 4 * 1024 * 1024 };
  for (const { name } of shards[0].machines) {
    whole.network.throttle(name, origin.name, 4);
    whole.network.throttle(origin.name, name, 4);
  }
  return { world, whole, origin, leader, hits: () => leader.process.node.keyspace.counters.hits };
}

/** Sends a command on a new connection. The result gets the reply as its `text`. */
function begin(whole, { name }, ...args) {
  const call = { client: whole.connect(name), text: null };
  call.client.send(args, (reply) => (call.text = reply === null ? "closed" : textOf(reply)));
  return call;
}

/** Sends a command again after each reply. */
function repeat(whole, { name }, ...args) {
  const client = whole.connect(name);
  const waits = { sentMs: whole.time.nowMs, longestMs: 0 };
  const send = () => {
    waits.longestMs = Math.max(waits.longestMs, whole.time.nowMs - waits.sentMs);
    waits.sentMs = whole.time.nowMs;
    client.send(args, (reply) => reply?.kind === "bulk" && send());
  };
  send();
  return waits;
}

function timeOf(whole, run) {
  const startMs = whole.time.nowMs;
  run();
  return whole.time.nowMs - startMs;
}

describe.each(["gateway", "node of another shard"])("a %s behind a slow line", (kind) => {
  long(
    test.each([
      ["GET", [], large],
      ["SET", [large], "OK"],
    ]),
  )("gets the reply to a large %s, and small commands pass it", (name, values, expected) => {
    const { world, whole, origin, hits } = behindSlowLine(kind);
    const other = world.talk(origin, "SET {a}small 0");
    const before = hits();
    const call = begin(whole, origin, name, "{a}large", ...values);
    whole.run(500);
    for (let count = 1; count <= 5; count++)
      expect(timeOf(whole, () => expect(other.ask("INCR {a}small")).toEqual([String(count)]))).toBeLessThan(
        300,
      );
    expect(call.text).toBeNull();
    whole.runUntil("the large command is answered", () => call.text !== null, 4000);
    expect(call.text === expected).toBeTrue();
    expect(hits() - before).toBe(name === "GET" ? 1 : 0);
  });

  (kind === "gateway" ? test : longest(test))("gives each client its share", () => {
    const { whole, origin, leader } = behindSlowLine(kind, {}, "");
    whole.expectCall(leader.name, ["MSET", "{a}3", "x".repeat(3000), "{a}10", "x".repeat(10_000)], /OK/);
    const small = Array.from({ length: 40 }, () => repeat(whole, origin, "GET", "{a}3"));
    whole.run(500);
    const larger = repeat(whole, origin, "GET", "{a}10");
    whole.run(2500);
    // A round of all 41 takes 260 ms.
    for (const { longestMs, sentMs } of [larger, ...small])
      expect(Math.max(longestMs, whole.time.nowMs - sentMs)).toBeLessThan(900);
  });

  // Until the reply is written to it, such a client cannot be told from one that has only ended its input.
  test("repeats a large read once for a client that has gone, and then forgets the client", () => {
    const { world, whole, origin, leader, hits } = behindSlowLine(kind);
    const before = hits();
    const call = begin(whole, origin, "GET", "{a}large");
    whole.run(500);
    expect(world.talk(origin).ask("CLIENT LIST")[0]).toContain("cmd=get");
    call.client.close();
    whole.run(50);
    while (whole.network.breakOne(new Set([origin.name, leader.name])));
    expect(world.talk(origin).ask("SET {a}small 1")).toEqual(["OK"]);
    whole.run(5000);
    expect(hits() - before).toBe(2);
    expect(world.talk(origin).ask("CLIENT LIST")[0]).not.toContain("cmd=get");
  });
});

test("a gateway of feature level 17 gets a large reply over a slow line", () => {
  const { whole, origin, hits } = behindSlowLine("gateway", { featureLevel: featureLevel - 1 });
  const before = hits();
  expect(textOf(whole.call(origin.name, ["GET", "{a}large"])) === large).toBeTrue();
  expect(hits() - before).toBe(1);
});

test("a subscriber's reply follows a large message that was published before, and other replies pass it", () => {
  const { world, whole, origin, leader } = behindSlowLine("gateway");
  const [subscriber, other] = [world.talk(origin, "HELLO 3"), world.talk(origin)];
  subscriber.subscribe("news");
  whole.expectCall(leader.name, ["PUBLISH", "news", large], /1/);
  whole.expectCall(leader.name, ["SET", "published", "yes"], /OK/);
  expect(timeOf(whole, () => expect(other.ask("GET published")).toEqual(["yes"]))).toBeLessThan(300);
  expect(subscriber.ask("GET published")).toEqual(["yes"]);
  expect(subscriber.takePushes()).toHaveLength(1);
});

describe.each(["gateway", "follower", "node of another shard"])(
  "a %s whose leader is cut off from the others",
  (kind) => {
    test("answers the open commands after one election", () => {
      const isFollower = kind === "follower";
      const layout = { shards: kind.startsWith("node") ? 2 : 1, machines: isFollower ? 5 : 3 };
      const world = new GatewayWorld({ ...layout, settings: { standalone: "yes" } }).form();
      const { whole, shards } = world;
      if (shards.length > 1) world.migrate("a", 0);
      const { leader, machines } = shards[0];
      const others = machines.filter((machine) => machine !== leader);
      const origin = kind === "gateway" ? world.addGateway() : (shards[1]?.leader ?? others[0]);
      const pop = begin(whole, origin, "BLPOP", "{a}queue", "0");
      whole.run(200);
      world.cut(
        leader,
        others.filter((machine) => machine !== origin),
      );
      const write = begin(whole, origin, "INCR", "{a}counter");
      whole.runUntil("the write is answered", () => write.text !== null, 5 * 300);
      expect(write.text).toBe("1");
      expect(world.talk(origin).ask("RPUSH {a}queue job")).toEqual(["1"]);
      whole.runUntil("the pop is answered", () => pop.text !== null, 500);
      expect(pop.text).toBe("[{a}queue, job]");
    });
  },
);

test.each([true, false])("a witness relays for a gateway that was started before the cut: %p", (isEarly) => {
  const world = new GatewayWorld({ hasWitness: true }).form();
  const { leader, machines } = world.shards[0];
  const follower = machines.find((machine) => machine !== leader && !machine.isWitness);
  const early = isEarly ? world.addGateway() : null;
  world.cut(leader, [follower, { name: "g1" }]);
  const gateway = early ?? world.addGateway({ seeds: [follower] });
  expect(world.talk(gateway).ask("INCR counter", "GET counter")).toEqual(["1", "1"]);
  expect(gateway.serving.gateway.links.home.leader.isRelayed).toBeTrue();
});

test("small reads that together take longer than proxy-response-timeout on their line are answered", () => {
  const world = new GatewayWorld().form();
  const gateway = world.addGateway({ settings: { "proxy-response-timeout": "300" } });
  const reader = world.talk(gateway);
  for (const { name } of world.shards[0].machines) world.whole.network.throttle(gateway.name, name, 0.1);
  reader.send(...Array.from({ length: 40 }, () => `GET ${"k".repeat(200)}`));
  world.whole.run(10_000);
  expect(reader.takeReplies()).toEqual(Array(40).fill("(nil)"));
});
