// Commands on several shards: what they refuse, what they count, and what subscribers and caches hear of them.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { lazily } from "../../../src/base/lazily.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { crossShardErrors } from "../../../src/resp/cross-shard-errors.ts";
import { standaloneErrors } from "../../../src/resp/standalone-errors.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

/** For the tests that cause no fault. Forming the shards takes longer than any of them. */
const shared = lazily(() => new StandaloneWorld([1, 1]));
const atLevel15 = lazily(() => new StandaloneWorld([1, 1], { levels: [15, 15] }));
const fill = (tag, count) =>
  `EVAL "for i = 1, ${count} do redis.call('SET', KEYS[1] .. i, 1) end" 1 {${tag}}`;

test("keys of several slots on one shard take one log entry", () => {
  const world = shared();
  const talk = world.connect("an1", "PING");
  world.whole.run(500);
  const lastIndex = () => Number(/current_index:(\d+)/.exec(talk.ask("INFO raft")[0])[1]);
  const before = lastIndex();
  expect(talk.ask("MSET {x}k 1 {y}k 2")).toEqual(["OK"]);
  expect(lastIndex() - before).toBe(1);
});

test.each([
  ["XREADGROUP g c STREAMS {a}s {b}s 0 0", "-ERR syntax error"],
  ["XREADGROUP NOACK STREAMS {a}s {b}s 0 0", "-ERR Missing GROUP option for XREADGROUP"],
])("%s gets the error of Redis", (command, error) => {
  expect(shared().connect("an1").ask(command)).toEqual([error]);
});

test("at feature level 15, where values travel, commands on all keys are refused, and after a write also undeclared keys", () => {
  const talk = atLevel15().connect("an1", "SET {a}k v");
  const script = (body) => talk.ask(`EVAL "${body}" 2 {a}k {b}k`)[0];
  expect(talk.ask("MULTI", "RENAME {a}k {b}k", "DBSIZE", "EXEC").at(-1)).toBe(
    `-${crossShardErrors.needsAllKeys}`,
  );
  expect(script("return redis.call('DBSIZE')")).toMatch(/^-ERR .* all keys/);
  const readElsewhere = "redis.call('SELECT', 1) return redis.call('MGET', unpack(KEYS))";
  expect(script(readElsewhere)).toBe("[(nil), (nil)]");
  expect(script(`redis.call('SET', KEYS[1], 'v') ${readElsewhere}`)).toContain("is not declared");
  expect(talk.ask("MGET {a}k {b}k")).toEqual(["[v, (nil)]"]);
});

test("at feature level 15, SORT inside MULTI or a script refuses patterns without the hash tag of its key", () => {
  const talk = atLevel15().connect("an1", "RPUSH {a}ids 1", "MSET {a}1 near {b}1 far");
  const inMulti = (pattern) => talk.ask("MULTI", `SORT {a}ids GET ${pattern}`, "EXEC").at(-1);
  expect([inMulti("{a}*"), inMulti("{b}*")]).toEqual([
    "[[near]]",
    expect.stringContaining("-ERR GET option"),
  ]);
  expect(talk.ask(`EVAL "return redis.call('SORT', KEYS[1], 'GET', '{b}*')" 1 {a}ids`)[0]).toStartWith(
    "-ERR GET option",
  );
});

test("XREAD waits on all its shards", () => {
  const world = shared();
  const [reader, writer] = [0, 1].map(() => world.connect("an1", "PING"));
  reader.send("XREAD BLOCK 0 STREAMS {a}stream {b}stream $ $");
  world.whole.run(100);
  const startMs = world.whole.time.nowMs;
  writer.ask("XADD {b}stream 1-1 f v");
  expect(reader.ask()).toEqual(["[[{b}stream, [[1-1, [f, v]]]]]"]);
  expect(world.whole.time.nowMs - startMs).toBeLessThan(200);
});

test("DBSIZE counts a key once whose slot migrates between the answers of two shards", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1", "SET {b}k v", "DBSIZE");
  world.whole.network.cut("an1", "cn1");
  talk.send("DBSIZE");
  world.whole.run(5);
  world.beginMigration("b", 2);
  world.whole.runUntil("the handover", () => world.keyspaceOf("cn1").shard.table.isOwn(keySlot("b")));
  world.whole.network.heal();
  expect(talk.ask()).toEqual(["1"]);
});

test("RANDOMKEY chooses a shard by its size, and SCAN returns a large slot in about 32 steps", () => {
  const talk = shared().connect("an1", "SELECT 2", "SET {a}k v", fill("b", 200));
  const drawn = talk.ask(...Array.from({ length: 12 }, () => "RANDOMKEY"));
  expect(drawn.filter((key) => key === "{a}k").length).toBeLessThan(2);
  let [cursor, stepCount] = ["0", 0];
  do {
    cursor = /\d+/.exec(talk.ask(`SCAN ${cursor} COUNT 1`)[0])[0];
    expect(Number(cursor)).toBeLessThan(2 ** 46);
    stepCount++;
  } while (cursor !== "0");
  expect(stepCount).toBeWithin(30, 40);
});

test("SSUBSCRIBE to the channel of another shard is refused", () => {
  const talk = shared().connect("an1");
  expect(talk.ask("SSUBSCRIBE {b}news")).toEqual([`-${standaloneErrors.otherShardChannel}`]);
});

test("CONFIG SET changes every shard, and RAFT.CONFIG SET one", () => {
  const talks = ["an1", "bn1"].map((name) => shared().connect(name));
  const policies = () => talks.map((talk) => talk.ask("CONFIG GET maxmemory-policy")[0].slice(19, -1));
  talks[0].ask("CONFIG SET maxmemory-policy allkeys-lru");
  expect(policies()).toEqual(["allkeys-lru", "allkeys-lru"]);
  talks[0].ask("RAFT.CONFIG SET maxmemory-policy noeviction");
  expect(policies()).toEqual(["noeviction", "allkeys-lru"]);
});

test("a command on several shards is refused while one of them is below feature level 12", () => {
  const settings = { "follower-mode": "standalone" };
  const world = new VirtualWorld({ seed: 1, machines: 0 });
  const shards = ["a", "b"].map(
    (prefix, seed) => new VirtualWorld({ seed, machines: 1, settings, within: { world, prefix } }),
  );
  shards[1].machines[0].featureLevel = 11;
  for (const shard of shards) shard.formCluster();
  const mover = new MoveMaker(shards, new SeededRandom(1), []);
  mover.uniteWithFirst();
  mover.move(shards[0], shards[1], [keySlot("b")]);
  const { table } = shards[0].leader.process.node.keyspace.shard;
  world.runUntil("the migration", () => !table.isOwn(keySlot("b")));
  const talk = new Talk(world, "an1");
  expect(talk.ask("MSET {a}k v {b}k v", "GET {a}k")).toEqual([`-${crossShardErrors.shardTooOld}`, "(nil)"]);
});

/** Two shards, and a subscriber on the first to the notifications of `events`. */
function notifiedWorld(sizes, ...events) {
  const world = new StandaloneWorld(sizes);
  const subscriber = world.connect("an1", "HELLO 3", "CONFIG SET notify-keyspace-events EA");
  for (const event of events) subscriber.subscribe(`__keyevent@0__:${event}`);
  const keysHeard = () => subscriber.takePushes().map((push) => /(\S+)\]$/.exec(push)[1]);
  return { world, subscriber, keysHeard };
}

test("a command whose values travel sends each notification once", () => {
  const { world, keysHeard } = notifiedWorld([1, 1], "rename_from", "rename_to", "del");
  world.connect("bn1", "SET {a}k v", "RENAME {a}k {b}k", "RENAME {b}k {a}k");
  world.whole.run(100);
  expect(keysHeard().sort()).toEqual(["{a}k", "{a}k", "{b}k", "{b}k"]);
});

test("a subscription to notifications is confirmed when any node of the other shard has answered", () => {
  const world = new StandaloneWorld([1, 3]);
  const subscriber = world.connect("an1", "HELLO 3", "CONFIG SET notify-keyspace-events EA");
  for (const name of ["bn1", "bn2"]) world.whole.network.cut(name, "an1");
  subscriber.subscribe("__keyevent@0__:set");
  world.connect("bn1", "SET {b}k v");
  world.whole.run(3000);
  expect(subscriber.takePushes()).toEqual([expect.stringContaining("{b}k")]);
});

test("a subscriber that was confirmed while another shard was unreachable is disconnected, because it has missed notifications", () => {
  const world = new StandaloneWorld([1, 1]);
  const subscriber = world.connect("an1", "HELLO 3", "CONFIG SET notify-keyspace-events EA");
  const heal = world.whole.network.cut("bn1", "an1");
  subscriber.subscribe("__keyevent@0__:set");
  world.connect("bn1", "SET {b}k v");
  heal();
  world.whole.run(3000);
  expect(subscriber.ask("PING")).toEqual(["lost"]);
});

test("a subscriber stays connected after an outage of another shard if notifications are off", () => {
  const world = new StandaloneWorld([1, 1]);
  const subscriber = world.connect("an1", "HELLO 3");
  const heal = world.whole.network.cut("bn1", "an1");
  subscriber.subscribe("__keyevent@0__:set");
  heal();
  world.whole.run(3000);
  expect(subscriber.ask("PING")).toEqual(["PONG"]);
});

test("a subscriber is disconnected if a snapshot has replaced a notification that changed no data", () => {
  const { world, subscriber } = notifiedWorld([1, 1], "ltrim");
  const [machine] = world.shards[1].machines;
  const writer = world.connect("bn1", "RPUSH {b}l 1");
  world.whole.run(100);
  const heal = world.whole.network.cut("bn1", "an1");
  writer.ask("LTRIM {b}l 0 -1", "SAVE");
  machine.kill();
  heal();
  machine.start();
  world.whole.run(5000);
  expect(subscriber.ask("PING")).toEqual(["lost"]);
});

test("a missing key is invalidated when its slot leaves a node that tracks only its own shard", () => {
  const world = new StandaloneWorld([1, 1], { settings: { "follower-mode": "proxy" } });
  const cache = world.connect("an1", "HELLO 3", "CLIENT TRACKING ON", "GET {a}k");
  world.migrate("a", 1);
  world.whole.run(100);
  expect(cache.takePushes()).toEqual(["[invalidate, [{a}k]]"]);
});

test("notifications of another shard arrive once and in order when the polled node dies", () => {
  const { world, subscriber, keysHeard } = notifiedWorld([1, 3], "set");
  const writer = world.connect("an1");
  for (const [at, machine] of world.shards[1].machines.entries()) {
    writer.ask(`SET {b}before${at} v`);
    world.whole.run(50);
    world.whole.network.cut(machine.name, "an1");
    world.connect(machine.name, `SET {b}unheard${at} v`);
    machine.kill();
    world.whole.network.heal();
    machine.start();
    world.shards[1].settle();
  }
  world.whole.run(200);
  expect(keysHeard()).toEqual([0, 1, 2].flatMap((at) => [`{b}before${at}`, `{b}unheard${at}`]));
  expect(subscriber.ask("PING")).toEqual(["PONG"]);
});

test.each([
  { isHeard: false, reply: "lost" },
  { isHeard: true, reply: "PONG" },
])(
  "after another shard has restarted from a snapshot, a subscriber to notifications gets %j",
  ({ isHeard, reply }) => {
    const { world, subscriber, keysHeard } = notifiedWorld([1, 1], "set");
    if (!isHeard) world.whole.network.cut("bn1", "an1");
    // The first answers the poll that is under way.
    for (const key of ["{b}first", "{b}second"]) {
      world.connect("bn1", `SET ${key} v`);
      world.whole.run(50);
    }
    world.connect("bn1", "SAVE");
    world.whole.machine("bn1").kill();
    world.whole.machine("bn1").start();
    world.whole.network.heal();
    world.whole.run(1000);
    expect([subscriber.ask("PING")[0], keysHeard().includes("{b}second")]).toEqual([reply, isHeard]);
  },
);

test("a cache keeps no key of a shard that is not heard", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1", "HELLO 3", "CLIENT TRACKING ON", "GET {b}k", "PING");
  expect(talk.takePushes()).toEqual([]);
  world.whole.machine("cn1").kill();
  world.whole.run(100);
  expect(talk.takePushes()).toEqual(["[invalidate, [{b}k]]"]);
  talk.ask("GET {a}k", "GET {b}k", "PING");
  expect(talk.takePushes()).toEqual(["[invalidate, [{b}k]]"]);
});
