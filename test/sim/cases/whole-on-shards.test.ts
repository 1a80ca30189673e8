// Operations on two shards, of which one meets a limit or loses its leader: they run on both shards or on neither, and the reply says which.

import { expect, test } from "bun:test";
import { errors } from "../../../src/resp/errors.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";

const megabyte = 2 ** 20;

/** {a} is in the first shard, and {b} in the second. `talk` is a connection to a gateway. */
function siteOf(machines, settings = {}) {
  const world = new GatewayWorld({
    shards: 2,
    machines,
    settings: { standalone: "yes", ...settings },
  }).form();
  world.migrate("b", 1);
  const gateway = world.addGateway();
  return { world, whole: world.whole, gateway, talk: world.talk(gateway) };
}

/** Other programs take all but `bytes` of the machine's memory. */
function leave({ memory, process }, bytes) {
  Object.assign(memory, { limitBytes: 64 * megabyte, otherBytes: 0 });
  process.server.memoryBudget.measure();
  memory.otherBytes = process.server.memoryBudget.spareBytes - bytes;
  process.server.memoryBudget.measure();
}

const samplesOf = (key, count, timeAt) =>
  Array.from({ length: count }, (_, at) => `${key} ${timeAt(at)} 1`).join(" ");

test.each(["ab", "ba"])(
  "a pipelined TS.MADD whose share exceeds the budget stores nothing: %s",
  ([one, other]) => {
    const { gateway, talk } = siteOf(1);
    const [small, large] = [`{${one}}s`, `{${other}}s`];
    talk.ask(`TS.CREATE ${small}`, `TS.CREATE ${large} CHUNK_SIZE 65536`);
    talk.ask(`TS.MADD ${samplesOf(large, 20_000, (at) => 2 * at)}`);
    const { counts } = gateway.serving.gateway.coordinator;
    const { commits } = counts;
    const fitting = (time) => `TS.MADD ${small} ${time} 1 ${large} ${time} 1`;
    expect(talk.ask(fitting(50_000), fitting(50_001), fitting(50_002))).toHaveLength(3);
    expect(counts.commits - commits).toBeLessThan(3);

    const tooMuch = `TS.MADD ${small} 60000 1 ${samplesOf(large, 1000, (at) => 2 * at + 1)}`;
    const replies = talk.ask(
      "INCR {a}n",
      "INCR {b}n",
      fitting(50_003),
      tooMuch,
      fitting(50_004),
      "INCR {a}n",
    );
    expect(replies.map((reply) => reply.slice(0, 14))).toEqual([
      "1",
      "1",
      "[50003, 50003]",
      expect.stringMatching(/^-ERR /),
      "[50004, 50004]",
      "2",
    ]);
    expect(talk.ask(`TS.GET ${small}`, `TS.RANGE ${large} 1 1`)).toEqual(["[50004, 1]", "[]"]);
  },
);

/** It runs on the first shard, which has the larger value. */
const moveJob = (key, bytes) =>
  `EVAL "redis.call('lpop', KEYS[1]) redis.call('strlen', KEYS[2]) return redis.call('setrange', KEYS[3], ARGV[1], 'x')" 3 {a}jobs {a}text ${key} ${bytes - 1}`;

function siteWithJobs(settings) {
  const site = siteOf(1, settings);
  site.talk.ask(`RPUSH {a}jobs ${"job ".repeat(500)}`, "SETRANGE {a}text 1000000 x");
  return site;
}

test.each(["0", "1gb"])(
  "a script adds little to a shard whose machine is full, with maxmemory %s",
  (maxmemory) => {
    const site = siteWithJobs({ maxmemory });
    const { talk } = site;
    fillSecondShard(site);
    const outOfMemory = `-${errors.outOfMemory}`;
    expect(talk.ask("SET {b}k v", moveJob("{b}k", megabyte), "LLEN {a}jobs", "EXISTS {b}k")).toEqual([
      outOfMemory,
      outOfMemory,
      "500",
      "0",
    ]);
    let count = 0;
    while (count < 400 && talk.ask(moveJob(`{b}${count}`, 50_000))[0] !== outOfMemory) count++;
    expect(count).toBeWithin(1, 100);
    expect(talk.ask("LLEN {a}jobs", moveJob("{b}small", 100))).toEqual([`${500 - count}`, "100"]);
  },
);

/** The machine of the second shard is full. */
function fillSecondShard({ whole, world }) {
  const { leader } = world.shards[1];
  leave(leader, 20 * megabyte);
  whole.run(500);
  leave(leader, leader.process.node.member.memory.keptBytes - 100_000);
  whole.run(500);
}

/** It runs on the first shard, and stores 200 kB in `key` after the call `first`. */
const store = (first, old, key) =>
  `EVAL "local v = redis.call('get', KEYS[1]) redis.call('lpop', KEYS[2]) redis.call(${first}) return redis.call('set', KEYS[4], v:sub(1, 200000))" 4 {a}text {a}jobs ${old} ${key}`;

test("a script stays if it leaves a full shard no larger, although the removed values do not travel", () => {
  const site = siteWithJobs();
  const { talk } = site;
  talk.ask(...["1", "2", "3"].map((name) => `SETRANGE {b}${name} 300000 x`), "SET {b}small x");
  fillSecondShard(site);
  const outOfMemory = `-${errors.outOfMemory}`;
  expect(
    talk.ask(
      store("'del', KEYS[3]", "{b}1", "{b}new"),
      store("'exists', KEYS[3]", "{b}2", "{b}2"),
      store("'exists', KEYS[3]", "{b}3", "{b}other"),
      store("'del', KEYS[3]", "{b}small", "{b}other"),
      "LLEN {a}jobs",
      store("'flushall'", "{b}small", "{b}other"),
    ),
  ).toEqual(["OK", "OK", outOfMemory, outOfMemory, "498", "OK"]);
});

const replace = (bytes) =>
  `EVAL "redis.call('lpop', KEYS[1]) return redis.call('set', KEYS[3], redis.call('getrange', KEYS[2], 1, ${bytes}))" 3 {a}jobs {a}text {b}k`;

test("a full shard gets no large value back, even if it has become smaller", () => {
  const site = siteWithJobs();
  const { talk } = site;
  talk.ask(`SET {a}text ${"x".repeat(8 * megabyte)}`, `SETRANGE {b}k ${7 * megabyte} x`);
  fillSecondShard(site);
  expect(talk.ask(replace(6 * megabyte), "LLEN {a}jobs", replace(400_000), "STRLEN {b}k")).toEqual([
    `-${errors.outOfMemory}`,
    "500",
    "OK",
    "400000",
  ]);
});

test.each(["expiry", "cross-shard pops"])("the feed of a full shard stops growing under %s", (cause) => {
  const site = siteWithJobs();
  const { talk, whole, world } = site;
  const name = `{b}${"q".repeat(2000)}`;
  const count = 200;
  talk.ask(`RPUSH ${name} ${"job ".repeat(2 * count)}`, "CHANGEFEED CREATE feed MATCH {b}q*");
  talk.ask(...Array.from({ length: count }, () => `LPOP ${name}`));
  if (cause === "expiry") talk.ask(...Array.from({ length: count }, (_, at) => `SET ${name}${at} 1 EX 5`));
  fillSecondShard(site);
  const { leader } = world.shards[1];
  const { keyspace, member } = leader.process.node;
  leave(leader, member.memory.keptBytes / 2);
  whole.run(500);
  const { cursor } = keyspace.feeds.get("feed");
  const lengthOf = () => Number(talk.ask(`XLEN ${cursor.key}`)[0]);
  const [length, sequence] = [lengthOf(), cursor.sequence];
  if (cause === "expiry") whole.run(6000);
  else for (let left = count; left > 0; left--) talk.ask("MULTI", "LPOP {a}jobs", `LPOP ${name}`, "EXEC");
  whole.run(100);
  expect(cursor.sequence - sequence).toBeGreaterThanOrEqual(count);
  expect(lengthOf()).toBeWithin(0.9 * length, length + 10);
});

/** It runs on the second shard, which has the larger value. */
const popAnd = (calls) =>
  `EVAL "redis.call('lpop', KEYS[1]) redis.call('strlen', KEYS[2]) ${calls} return 1" 5 {b}jobs {b}text {a}text {a}k {b}k`;

const storeIn = (key) =>
  `local x = ('x'):rep(800000) redis.call('set', ${key}, x) redis.call('append', ${key}, x)`;

test("the full shard that runs a script is charged for its own keys only", () => {
  const site = siteOf(1);
  const { talk } = site;
  talk.ask(
    `RPUSH {b}jobs ${"job ".repeat(500)}`,
    "SETRANGE {b}text 6000000 x",
    `SET {a}text ${"x".repeat(2 * megabyte)}`,
  );
  fillSecondShard(site);
  const outOfMemory = `-${errors.outOfMemory}`;
  expect(
    talk.ask(
      "SET {b}k v",
      popAnd("redis.call('strlen', KEYS[3])"),
      popAnd(storeIn("KEYS[4]")),
      popAnd(storeIn("KEYS[5]")),
      "LLEN {b}jobs",
    ),
  ).toEqual([outOfMemory, "1", "1", outOfMemory, "498"]);
});

test("small reads work on a node that is using its reserve", () => {
  const { talk, whole, world } = siteOf(1);
  talk.ask(
    "XADD {a}s 1-1 f v",
    "RPUSH {a}l 2 1",
    "SADD {a}x 1 2",
    "ZADD {a}z 1 a",
    "HSET {a}h f v",
    "SET {a}t abc",
  );
  talk.ask("JSON.SET {a}j $ [1]", "TS.ADD {a}ts 1 1", "GEOADD {a}g 1 1 a");
  const reads = [
    ...["XRANGE {a}s - +", "XREAD STREAMS {a}s 0", "SORT_RO {a}l", "SUNION {a}x {a}y", "ZUNION 2 {a}z {a}x"],
    ...["HRANDFIELD {a}h -3", "LCS {a}t {a}t", "JSON.GET {a}j $..*", "TS.RANGE {a}ts - +", "KEYS {a}t*"],
    ...["GEOSEARCH {a}g FROMMEMBER a BYRADIUS 1 km", "SUNION {a}x {b}y", "DUMP {a}l"],
    `EVAL_RO "return redis.call('xrange', KEYS[1], '-', '+')" 1 {a}s`,
  ];
  const commands = [...reads, "MULTI", ...reads.slice(0, 9), "EXEC"];
  const expected = talk.ask(...commands);
  leave(world.shards[0].leader, -megabyte);
  whole.run(500);
  expect(talk.ask(...commands)).toEqual(expected);
});

test("a script adds no more to another shard than that has left", () => {
  const { talk, whole, world } = siteWithJobs();
  leave(world.shards[1].leader, 12 * megabyte);
  whole.run(500);
  expect(talk.ask(moveJob("{b}k", 14 * megabyte), moveJob("{b}k", megabyte), "LLEN {a}jobs")).toEqual([
    `-${errors.outOfMemory}`,
    `${megabyte}`,
    "499",
  ]);
});

test("a script that has started may add to a shard that is only above maxmemory", () => {
  const { talk } = siteWithJobs({ maxmemory: "2mb" });
  talk.ask("SETRANGE {b}text 1500000 x", "SETRANGE {b}more 1500000 x");
  expect(talk.ask("SET {b}k v", moveJob("{b}k", megabyte))).toEqual([
    `-${errors.outOfMemory}`,
    `${megabyte}`,
  ]);
});

/** The first shard has a list of 18 MB, whose reply no replica keeps. */
function siteWithLargeList() {
  const site = siteOf(3);
  for (let count = 0; count < 6; count++) site.talk.ask(`RPUSH {a}jobs ${"j".repeat(3 * megabyte)}`);
  site.talk.ask("SETRANGE {b}text 3000000 x");
  return site;
}

const script = "redis.call('rename', KEYS[2], KEYS[3]) return redis.call('lpop', KEYS[1], 6)";
const largePops = {
  script: [`EVAL "${script}" 3 {a}jobs {b}text {a}text`],
  transaction: ["MULTI", "DEL {b}text", "LPOP {a}jobs 6", "EXEC"],
};

test.each([
  ["script", "leader", true],
  ["script", "link", true],
  ["script", "leader", false],
  ["transaction", "leader", true],
  ["transaction", "link", false],
])(
  "a %s with a large reply gets no error when its %s is lost after the commit; short of memory: %p",
  (kind, lost, isShort) => {
    const { gateway, talk, whole, world } = siteWithLargeList();
    const { leader, machines } = world.shards[0];
    whole.network.throttle(leader.name, gateway.name, 200);
    talk.send(...largePops[kind]);
    whole.runUntil("the pop", () => leader.process.node.keyspace.db(0).peek("{a}jobs") === undefined);
    whole.run(100);
    if (isShort) for (const machine of machines) leave(machine, megabyte);
    if (lost === "leader") leader.kill();
    else while (whole.network.breakOne(new Set([leader.name, gateway.name])));
    expect(talk.ask().at(-1).slice(0, 100)).toBe("lost");
    whole.run(5000);
    expect(world.talk(gateway).ask("EXISTS {a}jobs", "EXISTS {b}text")).toEqual(["0", "0"]);
  },
);

const isPrepared = ({ process }) => process.node.keyspace.shard.transactions.prepared.size > 0;
const spin = "for i = 1, 1e7 do end return redis.call('incr', KEYS[1])";

test.each([
  ["maxmemory 1kb", (key) => `CMS.INITBYDIM ${key} 1000 2`, "OK"],
  ["script-max-steps 10000000", (key) => `EVAL "${spin}" 1 ${key}`, "1"],
])("a transaction stays whole if %s is set after its parts were tried", (setting, commandOn, reply) => {
  const { gateway, talk, whole, world } = siteOf(1, { "response-timeout": "5000" });
  const leaders = world.shards.map(({ leader }) => leader);
  talk.send("MULTI", commandOn("{a}k"), commandOn("{b}k"), "EXEC");
  for (const areBothPrepared of [true, false])
    for (let left = 5000; left > 0 && leaders.every(isPrepared) !== areBothPrepared; left--) whole.run(0.02);
  const participant = leaders.find(isPrepared);
  const heals = [gateway, ...leaders].map(({ name }) => whole.network.cut(name, participant.name));
  const [name, value] = setting.split(" ");
  const { limits } = participant.process.node.keyspace;
  world.talk(participant).send(`CONFIG SET ${name} ${value}`);
  whole.runUntil("the limit", () => participant.process.node.keyspace.limits !== limits);
  expect(isPrepared(participant)).toBe(true);
  for (const heal of heals) heal();
  expect(talk.ask().at(-1)).toBe(`[${reply}, ${reply}]`);
});

/** Runs a transaction whose home is prepared late, so that the other shard's key expires after the trial of its commands. */
function withExpiryAfterTrial(linesFor, ttl = "PX 130") {
  const { gateway, talk, whole, world } = siteOf(1, {
    "election-timeout": "1000",
    "response-timeout": "5000",
  });
  const [home, other] = world.shards.map(({ leader }) => leader);
  talk.ask("MSET {a}warm 1 {b}warm 1");
  whole.run(1000);
  talk.ask(`SET {b}k 5 ${ttl}`);
  const heals = [other, home].map(({ name }) => whole.network.cut(gateway.name, name));
  talk.send(
    "MULTI",
    "SET {a}k v",
    ...linesFor(Math.floor(other.process.node.keyspace.clockMs) + 130),
    "EXEC",
  );
  // The coordinator gives the second shard twice as long as the first has taken.
  whole.run(100);
  heals[0]();
  whole.run(60);
  expect([isPrepared(home), isPrepared(other)]).toEqual([false, true]);
  heals[1]();
  const reply = talk.ask().at(-1).slice(0, 10);
  return [reply, ...talk.ask("EXISTS {a}k"), gateway.serving.gateway.coordinator.counts.retries];
}

const tooLarge = "BF.RESERVE {b}k 0.001 1000000000";
const withFieldExpiry = (atMs) =>
  `DEL {b}k, HSET {b}k f 1 g 1, HPEXPIREAT {b}k ${atMs} FIELDS 1 f, HPERSIST {b}k FIELDS 1 f, HDEL {b}k g, ${tooLarge}`.split(
    ", ",
  );
const withOwnExpiry = (atMs) => [`PEXPIREAT {b}k ${atMs}`, tooLarge, "PERSIST {b}k"];

test("a key that expires after the trial of its part lets no limit split the transaction", () => {
  expect(withExpiryAfterTrial(() => [tooLarge])).toEqual(["-EXECABORT", "0", 0]);
});

test("nor does an expiry time that the part sets and removes by itself", () => {
  expect(withExpiryAfterTrial(withOwnExpiry, "")).toEqual(["-EXECABORT", "0", 0]);
});

test("nor does a field that expires", () => {
  expect(withExpiryAfterTrial(withFieldExpiry, "")).toEqual(["-EXECABORT", "0", 0]);
});

test("if the part fits without that key too, the transaction is not prepared again", () => {
  expect(withExpiryAfterTrial(() => ["INCR {b}k"])).toEqual(["[OK, 1]", "1", 0]);
});
