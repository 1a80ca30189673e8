// Scripts and transactions that reach further keys of other shards after they have written: they take effect once and whole, or not at all.

import { expect, test } from "bun:test";
import { levelSettingOf } from "../../../src/shard-state/remote-levels.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";
import { long } from "../../support/long-tests.ts";

const newWorld = () => new StandaloneWorld([1, 1, 1]);
const script = (body, ...keys) => `EVAL "${body.replaceAll(/\s+/g, " ")}" ${keys.length} ${keys.join(" ")}`;
const retriesOf = (world) => world.whole.machine("an1").process.node.crossShard.counts.retries;

function worldWithSlowSyncs() {
  const world = newWorld();
  for (const machine of world.whole.machines)
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 3, backgroundMsMax: 3.1, loopMsMax: 3.1 };
  return world;
}

test("a scheduler moves each due job to its queue", () => {
  const talk = newWorld().connect("an1", "ZADD {a}schedule 1 b 2 c 3 a 99 later");
  const body = `for _, job in ipairs(redis.call('ZRANGEBYSCORE', KEYS[1], 0, 10)) do
    redis.call('ZREM', KEYS[1], job) redis.call('LPUSH', 'queue:{' .. job .. '}', job) end`;
  talk.ask(script(body, "{a}schedule"));
  expect(talk.ask("LLEN queue:{a}", "LLEN queue:{b}", "LLEN queue:{c}", "ZRANGE {a}schedule 0 -1")).toEqual([
    ..."111",
    "[later]",
  ]);
});

const increment = (tag, other) =>
  script(`redis.call('INCR', KEYS[1]) return redis.call('INCR', '{${other}}other')`, `{${tag}}own`);

test("a transaction of scripts on different shards commits all of them, wherever one reaches further", () => {
  const talk = newWorld().connect("bn1");
  for (const others of ["abc", "bbc", "acc", "aba"])
    expect(
      talk.ask("MULTI", ...[..."abc"].map((tag, at) => increment(tag, others[at])), "EXEC").at(-1),
    ).toMatch(/^\[\d, \d, \d\]$/);
  expect(talk.ask("MGET {a}own {b}own {c}own {a}other {b}other {c}other")).toEqual(["[4, 4, 4, 4, 4, 4]"]);
});

const each = (step) =>
  script(
    `local sum = 0 for i = 1, 10000 do local key = '{' .. ({'a', 'b', 'c'})[i % 3 + 1] .. '}' .. i ${step} end return sum`,
  );

long(test)("10,000 undeclared keys take a few rounds", () => {
  const world = newWorld();
  const talk = world.connect("an1");
  expect(talk.ask(each("redis.call('SET', key, i)"), each("sum = sum + redis.call('GET', key)"))).toEqual([
    "0",
    "50005000",
  ]);
  expect(retriesOf(world)).toBeLessThan(10);
});

test("key names from the time and from random numbers", () => {
  const world = worldWithSlowSyncs();
  const talk = world.connect("an1", "SADD {a}pool 1 2 3 4 5 6 7 8 9");
  const body =
    "redis.call('SET', '{b}' .. table.concat(redis.call('TIME')), 1) redis.call('SET', '{c}' .. redis.call('SPOP', KEYS[1]), 1)";
  expect(talk.ask(script(body, "{a}pool"), "DBSIZE", "SCARD {a}pool")).toEqual(["(nil)", "3", "8"]);
});

test("a rollback wakes no blocked client, and fails no WATCH", () => {
  const world = newWorld();
  const talk = world.connect(
    "an1",
    "SET {a}watched 1",
    "SETRANGE {b}big 17000000 x",
    "SETRANGE {c}big 17000000 x",
  );
  const watcher = world.connect("an1", "WATCH {a}watched {a}missing");
  const blocked = world.connect("an1");
  blocked.send("BLPOP {a}queue 1");
  world.whole.run(10);
  const body = `redis.call('INCR', KEYS[1]) redis.call('SET', '{a}missing', 1) redis.call('RPUSH', '{a}queue', 1)
    return redis.call('STRLEN', '{b}big') + redis.call('STRLEN', '{c}big')`;
  expect(talk.ask(script(body, "{a}watched"))[0]).toContain("more than 16 MB");
  expect([blocked.ask(), watcher.ask("MULTI", "MGET {a}watched {a}missing", "EXEC").at(-1)]).toEqual([
    ["(nil)"],
    "[[1, (nil)]]",
  ]);
});

test("commands on all keys cover all shards, and a pattern inside a pinned prefix needs no lock", () => {
  const world = newWorld();
  const talk = world.connect(
    "an1",
    "MSET {a}k 1 {b}k 2 {c}k 3",
    "CLUSTER PINPREFIX job:",
    "MSET job:1 1 job:2 2",
  );
  const commitsBefore = world.commitsOf("an1");
  expect(
    talk.ask(script("return #redis.call('KEYS', 'job:*') + #redis.call('SCAN', 0, 'MATCH', 'job:*')[2]")),
  ).toEqual(["4"]);
  expect(world.commitsOf("an1")).toBe(commitsBefore);
  const body = `redis.call('DEL', '{b}k') local before = {redis.call('DBSIZE'), #redis.call('KEYS', '*k')}
    redis.call('FLUSHDB') redis.call('SET', '{c}new', 1) return {before, redis.call('RANDOMKEY'), redis.call('DBSIZE')}`;
  expect(talk.ask(script(body), "KEYS *")).toEqual(["[[4, 2], {c}new, 1]", "[{c}new]"]);
});

test("a script does not add to a shard that is out of memory", () => {
  const talk = newWorld().connect("an1", "SETRANGE {b}big 200000 x", "SETRANGE {a}big 1000 x");
  talk.ask("SET {b}small 1", "CONFIG SET maxmemory 100kb");
  for (const call of [
    script("return redis.call('SET', '{b}new', 1)", "{a}big"),
    script("return redis.call('SET', KEYS[2], 1)", "{a}big", "{b}new"),
  ])
    expect(talk.ask(call, "EXISTS {b}new")).toEqual([expect.stringContaining("OOM "), "0"]);
  expect(talk.ask(script("return redis.call('DEL', '{b}small')", "{a}big"))).toEqual(["1"]);
});

test("the pin that is proposed with one shard covers every key of the script", () => {
  const world = new StandaloneWorld([1]);
  const talk = world.connect("an1");
  talk.ask(script("redis.call('SET', 'mail:1', 1) redis.call('SET', 'mail_count', 1)"));
  expect(talk.ask("INFO cluster")[0]).toContain("cluster_unpinned_prefix0:prefix=mail,");
});

test("clients that block on several shards keep their places among those that block on one", () => {
  const world = newWorld();
  const lines = [
    "BLPOP {a}q {b}q 0",
    "BLPOP {b}q 0",
    "BLPOP {c}q {b}q 0",
    "BLPOP {b}q 0",
    "BLPOP {b}q {a}q 0",
  ];
  const talks = lines.map((line, at) => {
    const talk = world.connect(`${"abc"[at % 3]}n1`);
    talk.send(line);
    // Longer than the interval at which such a command looks at its keys.
    world.whole.run(1400);
    return talk;
  });
  const producer = world.connect("an1", "RPUSH {b}q 0 1 2 3 4 5");
  expect(producer.ask("LPOP {b}q")).toEqual(["5"]);
  expect(talks.map((talk) => talk.ask()[0])).toEqual(talks.map((_, at) => `[{b}q, ${at}]`));
  world.whole.run(100);
  expect(["an1", "bn1", "cn1"].map((name) => world.keyspaceOf(name).waiters.count)).toEqual([0, 0, 0]);
});

test("an element is not lost with a client that disconnects while it is served", () => {
  const world = worldWithSlowSyncs();
  const producer = world.connect("bn1");
  /** Returns the time from the push to the reply, if the client has stayed for that. */
  const serve = (closeAfterMs) => {
    const client = world.whole.connect("an1");
    client.send(["BLPOP", "{a}q", "{b}q", "0"], () => undefined);
    world.whole.run(50);
    const startMs = world.whole.time.nowMs;
    producer.send("RPUSH {b}q job");
    while (client.openCount > 0 && world.whole.time.nowMs - startMs < closeAfterMs) world.whole.run(0.1);
    client.close();
    return world.whole.time.nowMs - startMs;
  };
  // A reply that is on its way when the client leaves is lost in Redis too. A simulated node also notices nothing during its last sync.
  const lastMs = serve(Infinity) - 2 - 3.1;
  expect(lastMs).toBeGreaterThan(4);
  for (let delayMs = 0; delayMs < lastMs; delayMs += 0.5) {
    serve(delayMs);
    world.whole.run(100);
    expect([delayMs, producer.ask("LPOP {b}q").at(-1)]).toEqual([delayMs, "job"]);
  }
});

test("a script waits for the feature level of a shard that has just been added", () => {
  const world = newWorld();
  const { settings, shard } = world.keyspaceOf("an1");
  const name = levelSettingOf([...shard.remoteShards.keys()][1]);
  const before = [...settings];
  settings.delete(name);
  const talk = world.connect("an1");
  talk.send(script("redis.call('INCR', KEYS[1]) return redis.call('INCR', '{c}n')", "{a}n", "{b}n"));
  world.whole.run(50);
  // The order of the settings is part of the state's digest.
  settings.clear();
  for (const [key, text] of before) settings.set(key, text);
  expect(talk.ask("GET {a}n")).toEqual(["1", "1"]);
});

test("scripts on one key have their own values in a change feed", () => {
  const world = worldWithSlowSyncs();
  const talks = [0, 1, 2, 3].map(() => world.connect("an1"));
  talks[0].ask("CHANGEFEED CREATE {a}feed MATCH *text VALUES", `SET {a}large ${"x".repeat(100)}`);
  for (const talk of talks)
    talk.send(script("return redis.call('APPEND', KEYS[2], 'y')", "{a}large", "{b}text"));
  expect(talks.flatMap((talk) => talk.ask()).toSorted()).toEqual(["1", "2", "3", "4"]);
  world.whole.run(100);
  const { feeds } = world.keyspaceOf("bn1");
  const [{ key }] = feeds.streamsOf(feeds.get("{a}feed"));
  const [entries] = talks[0].ask(`XRANGE "${key}" - +`);
  expect(entries.match(/"y+"/g)).toEqual(['"y"', '"yy"', '"yyy"', '"yyyy"']);
});
