// On several shards, the commands of one connection take effect in their order, and messages count as writes.

import { expect, test } from "bun:test";
import { StandaloneWorld } from "../shards/standalone-world.ts";
import { compact, fill, receivedBy } from "../../jepsen/snapshot-scene.ts";

const notServed = "-CLUSTERDOWN Hash slot not served";
const earlierFailed = "-TRYAGAIN The command was not executed: an earlier command of its pipeline has failed";
const set = "EVAL \"return redis.call('SET', KEYS[1], 1)\" 1";
const codes = (replies) => replies.map((reply) => reply.split(" ")[0]);
const script = (key, text) => `EVAL "return redis.call('PUBLISH', 'news', '${text}')" 1 ${key}`;

/** Runs until the replies have come, and fails if the owner of `later` ever has it while that of `earlier` would not serve it. */
function expectOrder(world, talk, [earlierAt, earlier], [laterAt, later]) {
  const has = (machine, key) => world.keyspaceOf(machine).db(0).peek(key) !== undefined;
  const isLocked = () => world.keyspaceOf(earlierAt).shard.transactions.locks.has(earlier);
  world.whole.runUntil("the later write", () => has(laterAt, later));
  expect(has(earlierAt, earlier) || isLocked()).toBe(true);
  return talk.ask();
}

test("a later write waits for an earlier one on a slow shard, alone, after a script, and in a long pipeline", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1", "PING");
  const pipelines = [
    ["SET {b}1 v", "LPUSH {c}1 id"],
    [`${set} {b}2`, "LPUSH {c}2 id"],
    ["SET {b}3 v", "LPUSH {a}3 id"],
    ["SET {c}4 v", "SET {b}4 v", "SET {a}x v", "LPUSH {c}y id", "LPUSH {a}4 id"],
  ];
  for (const [at, pipeline] of pipelines.entries()) {
    const later = pipeline.at(-1).split(" ")[1];
    world.whole.network.cut("an1", "bn1");
    talk.send(...pipeline);
    world.whole.time.after(200, () => world.whole.network.heal());
    const replies = expectOrder(world, talk, ["bn1", `{b}${at + 1}`], [`${later[1]}n1`, later]);
    expect(replies.filter((reply) => reply.startsWith("-"))).toEqual([]);
  }
});

test("pipelines of several connections share transactions, and reply as Redis does", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const waiter = world.connect("bn1");
  waiter.send("BLPOP {b}queue 0");
  const talks = Array.from({ length: 8 }, () => world.connect("an1", "SET {b}warm 1", "SET {c}warm 1"));
  const before = world.commitsOf("an1");
  for (const [at, talk] of talks.entries())
    talk.send(
      `SET {b}${at} v`,
      `INCR {c}${at}`,
      `INCR {b}${at}`,
      "MULTI",
      `INCR {a}${at}`,
      `GET {a}${at}`,
      "EXEC",
      "RPUSH {b}queue x",
      "DEL {b}queue",
    );
  const replies = talks.map((talk) => talk.ask());
  const notAnInteger = "-ERR value is not an integer or out of range";
  for (const each of replies)
    expect(each.slice(0, -1)).toEqual(["OK", "1", notAnInteger, "OK", "QUEUED", "QUEUED", "[1, 1]", "1"]);
  // The blocked client is served between two commands, so one DEL finds nothing.
  expect(waiter.ask()).toEqual(["[{b}queue, x]"]);
  expect(replies.filter((each) => each.at(-1) === "0")).toHaveLength(1);
  expect(world.commitsOf("an1") - before).toBeWithin(1, talks.length);
});

test("a pipeline goes on after it has served a blocked read, which only one node runs", () => {
  const world = new StandaloneWorld([1, 1]);
  const reader = world.connect("bn1");
  reader.send("XREAD BLOCK 0 STREAMS {b}stream $");
  const talk = world.connect("an1", "GET {b}k");
  const replies = talk.ask("INCR {b}k", "INCR {a}k", "XADD {b}stream 1-1 f v", "INCR {a}k", "INCR {b}k");
  expect([replies, world.commitsOf("an1")]).toEqual([["1", "1", "1-1", "2", "2"], 1]);
  expect(reader.ask()).toEqual(["[[{b}stream, [[1-1, [f, v]]]]]"]);
});

test("a command that is refused for memory, permissions or size fails alone", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1", "SETRANGE {b}large 9000000 x", "ACL SETUSER app on nopass ~*1 +@all");
  const before = world.commitsOf("an1");
  const lengths = talk.ask("SET {c}1 v", "STRLEN {b}large", "SET {c}1 v", "STRLEN {b}large");
  expect(lengths).toEqual(["OK", "9000001", "OK", "9000001"]);
  expect(world.commitsOf("an1")).toBe(before);
  world.connect("bn1", "RAFT.CONFIG SET maxmemory 1mb");
  world.whole.run(300);
  expect(codes(talk.ask("SET {c}1 v", "SET {b}1 v", "SET {a}1 v", "DEL {b}large"))).toEqual([
    "OK",
    "-OOM",
    "OK",
    "1",
  ]);
  const restricted = world.connect("an1", "AUTH app any");
  expect(codes(restricted.ask("SET {c}1 v", "SET {b}2 v", "SET {a}1 v", "GET {c}1"))).toEqual([
    "OK",
    "-NOPERM",
    "OK",
    "v",
  ]);
});

test("a shard checks each pipelined command with the rules of its own user, which the client's node may lack", () => {
  const world = new StandaloneWorld([3, 1, 1]);
  const { leader, machines } = world.shards[0];
  const follower = machines.find((machine) => machine !== leader).name;
  const admin = world.connect("bn1", "ACL SETUSER app on nopass ~* +@all");
  const talks = ["PING", "PING", "AUTH app any"].map((first) =>
    world.connect(follower, first, "MGET {b}k {c}k"),
  );
  world.whole.network.cut(leader.name, follower);
  admin.ask("ACL SETUSER app resetkeys ~{c}*");
  // The second and third wait for the transaction of the first, which waits for a slow disk.
  const slow = world.whole.machine("cn1");
  slow.diskSpeed = { ...slow.diskSpeed, syncMsMin: 15, backgroundMsMax: 16, loopMsMax: 16 };
  for (const talk of talks) {
    talk.send(...["b", "c", "b", "c", "b"].map((tag) => `SET {${tag}}k v`));
    world.whole.run(2);
  }
  const deniedCounts = talks.map((talk) => codes(talk.ask()).filter((code) => code === "-NOPERM").length);
  expect(deniedCounts).toEqual([0, 0, 3]);
});

test("DEBUG does not take a key of another shard for a missing one", () => {
  const talk = new StandaloneWorld([1, 1]).connect("an1", "MSET {a}k v {b}k v");
  const replies = talk.ask("DEBUG OBJECT {b}k", "DEBUG DIGEST-VALUE {a}k {b}k", "DEBUG OBJECT {a}k");
  expect(replies.map((reply) => reply.includes("belongs to another shard"))).toEqual([true, true, false]);
});

test("writes behind one that found no shard are not executed, and the next pipeline is", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1", "SET {c}k old");
  world.whole.machine("bn1").kill();
  world.whole.run(100);
  const replies = talk.ask("SET {b}payload v", "LPUSH {c}queue id", "GET {c}k", "PING", "LPUSH {a}queue id");
  expect(replies).toEqual([notServed, earlierFailed, "old", "PONG", earlierFailed]);
  expect(talk.ask("LPUSH {c}queue id", "LPUSH {a}queue id")).toEqual(["1", "1"]);
});

test("a script's own error does not stop the writes behind it", () => {
  const talk = new StandaloneWorld([1, 1]).connect("an1");
  for (const error of [
    "THROTTLED slow down",
    "TIMEOUT of a job",
    "TRYAGAIN later",
    "CLUSTERDOWN x",
    "MISCONF x",
  ])
    for (const tag of ["a", "b"])
      expect(
        talk.ask(`EVAL "return redis.error_reply('${error}')" 1 {${tag}}k`, "SET {a}k v", "SET {b}k v"),
      ).toEqual([`-${error}`, "OK", "OK"]);
});

test("a script whose own error looks like a redirection runs once", () => {
  const talk = new StandaloneWorld([1, 1]).connect("an1");
  const errors = [
    "MOVED 1 an1:6379",
    "TRYAGAIN slot 1 is busy",
    "NOSCRIPT No matching script. Please use EVAL.",
  ];
  for (const error of errors)
    for (const keys of ["1 {a}n", "1 {b}n", "2 {a}n {b}n"]) {
      const text = `for _, key in ipairs(KEYS) do redis.call('INCR', key) end return redis.error_reply('${error}')`;
      expect(talk.ask(`EVAL "${text}" ${keys}`)).toEqual([`-ERR Script was executed and returned: ${error}`]);
    }
  expect(talk.ask("GET {a}n", "GET {b}n")).toEqual(["6", "6"]);
});

/** Sends ten writes and `last`, and resets the connection at the first reply. */
function sendAndReset(world, last) {
  const client = world.whole.connect("an1");
  const calls = [..."ababababab"].flatMap((tag) => [["INCR", `{${tag}}n`], ["PING"]]);
  const reset = () => world.whole.network.breakOne(new Set(["an1", client.host]));
  for (const args of [...calls, last])
    client.send(args, (reply) => reply !== null && world.whole.time.after(0, reset));
  world.whole.run(1000);
  expect(client.isOver).toBe(true);
}

test("a pipeline whose connection is reset after the first reply is executed to its end", () => {
  const world = new StandaloneWorld([1, 1]);
  sendAndReset(world, ["SUBSCRIBE", "news"]);
  expect(world.connect("an1").ask("GET {a}n", "GET {b}n")).toEqual(["5", "5"]);
  expect(world.connect("an1").ask("CLIENT LIST")[0]).not.toContain("cmd=subscribe");
});

test.each(["{a}queue", "{b}queue"])(
  "a blocking pop of %s at the end of such a pipeline loses no element",
  (key) => {
    const world = new StandaloneWorld([1, 1]);
    world.connect("an1", `RPUSH ${key} x`);
    sendAndReset(world, ["BLPOP", key, "0"]);
    expect(world.connect("an1").ask("GET {b}n", `LLEN ${key}`)).toEqual(["5", "1"]);
  },
);

test("MSETEX whose condition fails still refuses an expiry time that overflows", () => {
  const talk = new StandaloneWorld([1, 1]).connect("an1", "SET {a}k old");
  for (const condition of ["XX", "NX"]) {
    const line = `MSETEX 2 {a}k new {b}k new ${condition} PX`;
    expect(talk.ask(`${line} 9223372036854775807`, `${line} 1000`)).toEqual([
      "-ERR invalid expire time in 'msetex' command",
      "0",
    ]);
  }
  expect(talk.ask("GET {a}k", "EXISTS {b}k")).toEqual(["old", "0"]);
});

test("a shard that hangs holds up the pipelines that do not use it only briefly", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const [affected, other] = [0, 1].map(() => world.connect("an1", "SET {b}k 0", "SET {c}k 0"));
  world.whole.network.cut("cn1", "an1");
  affected.send(...["a", "b", "a", "c", "b", "a"].map((tag) => `INCR {${tag}}k`));
  world.whole.run(5);
  const startMs = world.whole.time.nowMs;
  const replies = other.ask(...["b", "a", "b", "a", "b"].map((tag) => `INCR {${tag}}other`));
  expect(replies).toEqual(["1", "1", "2", "2", "3"]);
  expect(world.whole.time.nowMs - startMs).toBeLessThan(300);
});

test("the commands of a client that has gone are still executed", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const client = world.whole.connect("an1");
  for (const key of ["{b}1", "{c}1"])
    client.send(["EVAL", "return redis.call('SET', KEYS[1], 1)", "1", key], () => undefined);
  world.whole.runUntil("the first", () => world.keyspaceOf("bn1").db(0).size === 1);
  client.close();
  world.whole.run(200);
  expect(world.connect("cn1").ask("GET {c}1")).toEqual(["1"]);
});

test("a shard at the previous feature level keeps the order without transactions", () => {
  const world = new StandaloneWorld([1, 1, 1], { levels: [undefined, 14] });
  const talk = world.connect("an1", "PING");
  world.whole.network.cut("an1", "bn1");
  talk.send("SET {c}0 v", "SET {b}1 v", "SET {a}1 v", "SET {c}1 v");
  world.whole.time.after(200, () => world.whole.network.heal());
  expect(expectOrder(world, talk, ["bn1", "{b}1"], ["cn1", "{c}1"])).toEqual(["OK", "OK", "OK", "OK"]);
  const counts = world.connect("an1").ask("INCR {c}n", "INCR {b}n", "INCR {a}n", "INCR {c}n");
  expect([counts, world.commitsOf("an1")]).toEqual([["1", "1", "1", "2"], 0]);
});

const textsOf = (talk) => talk.takePushes().map((push) => /(\w+)\]$/.exec(push)[1]);

function subscriberAt(world, machine) {
  const subscriber = world.connect(machine, "HELLO 3");
  subscriber.subscribe("news");
  return subscriber;
}

test("a connection's messages arrive in order, wherever they are published", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const subscribers = ["an1", "bn1", "cn1"].map((machine) => subscriberAt(world, machine));
  world.whole.network.cut("bn1", "cn1");
  world.whole.time.after(200, () => world.whole.network.heal());
  world
    .connect("an1")
    .ask(
      ...[script("{b}k", "1"), "PUBLISH news 2", script("{c}k", "3")],
      ...["MULTI", "SET {b}k v", "SET {c}k v", "PUBLISH news 4", "EXEC"],
      ...["SET {b}k v", "PUBLISH news 5", "SET {c}k v", "PUBLISH news 6", "SET {b}k v", script("{b}k", "7")],
    );
  world.whole.run(100);
  for (const subscriber of subscribers) expect(textsOf(subscriber).join("")).toBe("1234567");
});

test("a subscriber that sees a write has the messages from before it", () => {
  const world = new StandaloneWorld([1, 1, 3]);
  const follower = world.shards[2].machines.find((machine) => machine !== world.shards[2].leader).name;
  const subscriber = subscriberAt(world, follower);
  const publisher = world.connect("an1", "SET {b}k 0", "SET {c}k 0");
  subscriber.ask("GET {a}k", "GET {b}k");
  const pipelines = [
    ["PUBLISH news 1", "SET {a}k 1"],
    ["SET {b}x v", "PUBLISH news 2", "SET {c}x v", "SET {a}k 2"],
  ];
  for (const [at, pipeline] of pipelines.entries()) {
    world.whole.network.cut(world.shards[2].leader.name, follower);
    world.whole.time.after(100, () => world.whole.network.heal());
    publisher.send(...pipeline);
    while (subscriber.ask("GET {a}k")[0] !== String(at + 1));
    expect(textsOf(subscriber)).toEqual([String(at + 1)]);
    publisher.ask();
  }
});

test("a write waits until the other shards have the message before it", () => {
  const world = new StandaloneWorld([1, 1]);
  const publisher = world.connect("an1", "PUBLISH news 1");
  world.whole.network.cut("an1", "bn1");
  publisher.send("PUBLISH news 2", "SET {a}k v");
  world.whole.run(100);
  expect(world.connect("an1").ask("EXISTS {a}k")).toEqual(["0"]);
  world.whole.network.heal();
  expect(publisher.ask()).toEqual(["0", "OK"]);
});

test("the next leader relays what a dead one has not, and nothing twice", () => {
  const world = new StandaloneWorld([3, 1]);
  const [source] = world.shards;
  const { leader } = source;
  const subscriber = subscriberAt(world, "bn1");
  const publisher = world.connect(
    source.machines.find((machine) => machine !== leader).name,
    "PUBLISH news 1",
  );
  world.whole.network.cut(leader.name, "bn1");
  publisher.send("PUBLISH news 2");
  world.whole.run(50);
  leader.kill();
  expect(publisher.ask("PUBLISH news 3")).toEqual(["1", "1"]);
  world.whole.network.heal();
  world.whole.run(100);
  expect(textsOf(subscriber)).toEqual(["1", "2", "3"]);
});

test("PUBLISH does not wait for a shard that is down", () => {
  const world = new StandaloneWorld([1, 1]);
  const publisher = world.connect("an1", "PING");
  world.whole.machine("bn1").kill();
  const startMs = world.whole.time.nowMs;
  for (let count = 0; count < 20; count++) expect(publisher.ask("PUBLISH news text")).toEqual(["0"]);
  expect(world.whole.time.nowMs - startMs).toBeLessThan(1000);
});

test("KEYS shows one moment of all shards", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const reader = world.connect("an1", "KEYS *");
  world.whole.network.cut("an1", "cn1");
  reader.send("KEYS *");
  world.whole.run(5);
  const writer = world.connect("bn1");
  writer.send("SET {b}first v", "SET {c}second v");
  world.whole.run(100);
  world.whole.network.heal();
  expect(["[]", "[{b}first]", "[{b}first, {c}second]", "[{c}second, {b}first]"]).toContain(reader.ask()[0]);
});

test("a subscriber is disconnected when its node skips messages by a snapshot", () => {
  const world = new StandaloneWorld([3], {
    settings: { "log-segment-size": "4kb", "log-max-file-size": "0" },
  });
  const { leader, machines } = world.shards[0];
  const follower = machines.find((machine) => machine !== leader).name;
  const subscribers = [follower, leader.name].map((at) => subscriberAt(world, at));
  for (const { name } of machines) {
    world.whole.network.cut(name, follower);
    world.whole.network.cut(follower, name);
  }
  world.whole.run(2000);
  world.connect(leader.name, "PUBLISH news 1");
  fill(world.shards[0], "key", 200);
  compact(world.shards[0], leader.name);
  world.whole.network.heal();
  world.shards[0].settle();
  expect(receivedBy(world.whole.machine(follower))).toBe(1);
  expect(subscribers.map((talk) => talk.ask("PING")[0])).toEqual(["lost", "PONG"]);
});

test("a subscriber is disconnected when another shard could not keep the messages for it", () => {
  const world = new StandaloneWorld([3, 1]);
  const { leader } = world.shards[0];
  const subscriber = subscriberAt(world, "bn1");
  world.whole.network.cut(leader.name, "bn1");
  world.connect(leader.name, `EVAL "for i = 1, 10001 do redis.call('PUBLISH', 'other', i) end" 0`);
  leader.kill();
  world.whole.run(2000);
  expect(subscriber.ask("PING")).toEqual(["lost"]);
});

test.each([
  { isRelayed: false, reply: "lost" },
  { isRelayed: true, reply: "PONG" },
])("after the source has restarted from a snapshot, a subscriber gets %j", ({ isRelayed, reply }) => {
  const world = new StandaloneWorld([1, 1]);
  const subscriber = subscriberAt(world, "bn1");
  if (!isRelayed) world.whole.network.cut("an1", "bn1");
  world.connect("an1", "PUBLISH news 1", "SAVE");
  world.whole.machine("an1").kill();
  world.whole.machine("an1").start();
  world.whole.network.heal();
  world.whole.run(3000);
  world.connect("an1", "PUBLISH news 2");
  expect(subscriber.ask("PING")).toEqual([reply]);
  if (isRelayed) expect(textsOf(subscriber)).toEqual(["1", "2"]);
});
