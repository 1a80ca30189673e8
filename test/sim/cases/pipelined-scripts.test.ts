// Scripts in a pipeline over several shards share a transaction, and give the results of running one after the other on one server.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { sha1Hex } from "../../../src/script/script-engine.ts";
import { long, sized } from "../../support/long-tests.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";

const incr = "return redis.call('INCR', KEYS[1])";
const get = "return redis.call('GET', KEYS[1])";
const library = `#!lua name=counters\\nredis.register_function('incr', function(KEYS) ${incr} end)
  redis.register_function{function_name='get', callback=function(KEYS) ${get} end, flags={'no-writes'}}`;
const definitions = [`SCRIPT LOAD "${incr}"`, `SCRIPT LOAD "${get}"`, `FUNCTION LOAD "${library}"`];

/** One of three keys, each on another shard. */
const keyAt = (at) => `{${"abc"[at % 3]}}n`;
const pipelineOf = (count, lineOf) => Array.from({ length: count }, (_, at) => lineOf(keyAt(at), at)).flat();
const increments = (count) => pipelineOf(count, (key) => `EVAL "${incr}" 1 ${key}`);
/** The replies to `count` increments of new keys. */
const counted = (count) => pipelineOf(count, (_, at) => String(Math.floor(at / 3) + 1));
const publish = (key, text) => `EVAL "return redis.call('PUBLISH', 'news', ARGV[1])" 1 ${key} ${text}`;
const around = (...lines) => [...increments(20), ...lines, ...increments(20)];

/** Makes the node wait until the next pipeline has arrived as a whole. */
function held(talk) {
  talk.send("BLPOP {a}nothing 0.02");
  return talk;
}

/** The replies to a pipeline that arrives as a whole. */
const together = (talk, lines) =>
  held(talk)
    .ask(...lines)
    .slice(1);

/** Each step of a transaction takes 60 ms from now on. */
function slowDown(world) {
  for (const machine of world.whole.machines)
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 60, backgroundMsMax: 61, loopMsMax: 61 };
  // The first slow sync blocks its node.
  world.connect("an1", "DEL {a}nothing");
}

/** What `work` returns, and how many entries it adds to the logs of all shards. */
function withEntries({ shards }, work) {
  const count = () =>
    shards.reduce((sum, { leader }) => sum + leader.process.node.member.replica.stateMachine.appliedIndex, 0);
  const before = count();
  const result = work();
  return [result, count() - before];
}

/** Runs the pipeline and then `after` on three shards, and compares the replies with those of one. Returns the commits of the pipeline. */
function expectAsOneServer(lines, { first = [], after = [], settings = {} } = {}) {
  const [one, three] = [[1], [1, 1, 1]].map((sizes) => {
    const world = new StandaloneWorld(sizes, { settings });
    const talk = world.connect("an1");
    for (const line of first) talk.ask(line);
    const commits = () => (sizes.length === 1 ? 0 : world.commitsOf("an1"));
    const before = commits();
    const replies = together(talk, lines);
    return {
      commits: commits() - before,
      replies: [...replies, ...talk.ask("MGET {a}n {b}n {c}n", ...after)],
    };
  });
  expect(three.replies).toEqual(one.replies);
  return three.commits;
}

long(test)("300 scripts take a few log entries through a leader, a follower and a gateway", () => {
  const world = new GatewayWorld({ shards: 3, settings: { standalone: "yes" } }).form();
  for (const [at, tag] of [..."abc"].entries()) world.migrate(tag, at);
  const { leader, machines } = world.shards[0];
  const follower = machines.find((machine) => machine !== leader);
  const forms = [`EVALSHA ${sha1Hex(incr)}`, `EVAL "${incr}"`, "FCALL incr"];
  world.talk(leader, ...definitions, "ACL SETUSER app on >p ~{* +@all -@admin");
  const gateway = world.addGateway();
  for (const target of [leader, follower, gateway])
    for (const form of sized({ quick: forms.slice(0, 1), long: forms })) {
      const talk = world.talk(target, "AUTH app p");
      talk.ask("DEL {a}n {b}n {c}n");
      const lines = pipelineOf(300, (key) => `${form} 1 ${key}`);
      const [replies, entryCount] = withEntries(world, () => talk.ask(...lines));
      expect(replies).toEqual(counted(300));
      expect(entryCount).toBeLessThan(30);
    }
});

test("scripts that only read share two round trips, and take no locks", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1", ...definitions, "MSET {a}n a {b}n b {c}n c");
  const { counts } = world.whole.machine("an1").process.node.crossShard;
  for (const form of [`EVALSHA_RO ${sha1Hex(get)}`, `EVAL_RO "${get}"`, "FCALL_RO get"]) {
    const lines = pipelineOf(60, (key) => `${form} 1 ${key}`);
    talk.ask(...lines.slice(0, 3));
    const { commits, reads } = counts;
    expect(together(talk, lines)).toEqual(pipelineOf(60, (key) => key[1]));
    expect([counts.commits - commits, counts.reads - reads]).toEqual([0, 1]);
  }
});

test("scripts with several keys, plain commands and MULTI share one transaction", () => {
  const move = "return redis.call('RPUSH', KEYS[2], redis.call('INCR', KEYS[1]))";
  const lines = pipelineOf(12, (key) => [
    `EVAL "${move}" 2 ${key} ${key}list`,
    `INCRBY ${key} 10`,
    `EVAL_RO "${get}" 1 ${key}`,
    "MULTI",
    `EVAL "${incr}" 1 ${key}`,
    `LRANGE ${key}list 0 -1`,
    "EXEC",
    "PUBLISH news hello",
  ]);
  expect(expectAsOneServer(lines)).toBe(1);
});

test("a script that fails keeps its writes, and the commands behind it run", () => {
  const lines = around(
    `EVAL "redis.call('INCR', KEYS[1]) redis.call('LPUSH', KEYS[1], 1)" 1 {b}n`,
    `EVAL "redis.call('INCR', KEYS[1]) error('no')" 1 {c}n`,
    `EVAL "not Lua" 1 {a}n`,
    `EVAL_RO "${incr}" 1 {b}n`,
    "FCALL missing 1 {c}n",
  );
  expect(expectAsOneServer(lines)).toBe(1);
});

long(test)("EVALSHA gets NOSCRIPT until an EVAL on any shard has brought the script", () => {
  const text = "return redis.call('INCRBY', KEYS[1], 100)";
  const calls = pipelineOf(12, (key) => `EVALSHA ${sha1Hex(text)} 1 ${key}`);
  expectAsOneServer(around(...calls, `EVAL "${text}" 1 {b}n`, ...calls, "SCRIPT FLUSH", ...calls));
});

test("a script that one shard has dropped is copied there again", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const lines = pipelineOf(30, (key) => `EVALSHA ${sha1Hex(incr)} 1 ${key}`);
  const talk = world.connect("an1", `EVAL "${incr}" 1 {a}k`, ...lines, "DEL {a}n {b}n {c}n");
  world.connect("bn1", `EVAL "${incr}" 1 {b}k`, "RAFT.CONFIG SET follower-mode proxy", "SCRIPT FLUSH");
  expect(world.keyspaceOf("bn1").definitions.count("script")).toBe(0);
  expect(together(talk, lines)).toEqual(counted(30));
});

const needs = [
  ["a key of its shard", "redis.call('INCR', '{b}other')"],
  ["a key that the pipeline has locked", "redis.call('INCRBY', '{b}n', 100)"],
  ["a key of another shard", "redis.call('INCRBY', '{c}n', 100)"],
  ["a key of another shard, and catches errors", "redis.pcall('INCRBY', '{c}n', 100)"],
  ["another database", "redis.call('SELECT', 1) redis.call('SET', KEYS[1], 100)"],
  ["all keys", "redis.call('SET', KEYS[1], redis.call('DBSIZE'))"],
  ["a millisecond", "for i = 1, 1e6 do end"],
];

test.each(sized({ quick: needs.slice(1, 3), long: needs }))(
  "a script that uses %s runs once, in its place",
  (_, more) => {
    const script = `EVAL "redis.call('INCR', KEYS[1]) ${more} return 1" 1 {b}own`;
    expect(expectAsOneServer(around(script), { after: ["MGET {b}own {b}other"] })).toBeGreaterThan(1);
  },
);

long(test)("a read-only script gets the undeclared key of another shard", () => {
  const lines = pipelineOf(
    30,
    (key, at) => `EVAL_RO "${at === 20 ? "return redis.call('GET', '{a}n')" : get}" 1 ${key}`,
  );
  expectAsOneServer(lines, { first: ["MSET {a}n a {b}n b {c}n c"] });
});

long(test)("scripts that never pass their trial cost few entries more than without transactions", () => {
  const [old, current] = [[17, 17, 17], []].map((levels) => {
    const world = new StandaloneWorld([1, 1, 1], { levels });
    // Each has a text of its own, so that the node cannot know it.
    const lines = pipelineOf(
      90,
      (key, at) => `EVAL "return redis.call('INCR', '${key}x') -- ${at}" 1 ${key}`,
    );
    const [replies, entryCount] = withEntries(world, () => world.connect("an1").ask(...lines));
    expect(replies).toEqual(counted(90));
    return entryCount;
  });
  expect(current).toBeLessThan(1.15 * old);
});

test("the messages of scripts arrive once and in their order on all shards", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const subscribers = ["an1", "bn1", "cn1"].map((name) => world.connect(name, "HELLO 3"));
  for (const subscriber of subscribers) subscriber.subscribe("news");
  const lines = [
    ...around(publish("{b}n", 1), publish("{c}n", 2)),
    "PUBLISH news 3",
    ...around(publish("{a}n", 4)),
  ];
  together(world.connect("an1"), lines);
  world.whole.run(100);
  for (const subscriber of subscribers)
    expect(subscriber.takePushes()).toEqual([1, 2, 3, 4].map((text) => `[message, news, ${text}]`));
});

long(test)("a trial sends no notification", () => {
  const world = new StandaloneWorld([1, 1, 1], { settings: { "notify-keyspace-events": "KA" } });
  const subscriber = world.connect("bn1", "HELLO 3");
  subscriber.subscribe("__keyspace@0__:{b}n");
  together(world.connect("an1"), increments(30));
  expect([subscriber.takePushes().length, world.commitsOf("an1")]).toEqual([10, 1]);
});

test.each(["EVAL", "EVAL_RO"])("the time of %s does not go back from shard to shard", (name) => {
  const world = new StandaloneWorld([1, 1, 1]);
  const now = "local time = redis.call('TIME') return time[1] * 1e6 + time[2]";
  const times = together(
    world.connect("an1"),
    pipelineOf(30, (key) => `${name} "${now}" 1 ${key}`),
  );
  expect([new Set(times).size, world.commitsOf("an1")]).toEqual([1, 1]);
});

test("a key that expires between the trial and the commit exists for the whole transaction", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  slowDown(world);
  const talk = world.connect("an1", "SET {b}lease 1 PX 200");
  const { revision } = world.keyspaceOf("bn1");
  const check = "return redis.call('GET', KEYS[1]) or redis.call('GET', '{c}n')";
  held(talk).send(...around(`EVAL "${check}" 1 {b}lease`));
  world.whole.runUntil("the trial", () => world.keyspaceOf("bn1").revision > revision);
  expect([talk.ask()[21], world.commitsOf("an1"), talk.ask("GET {b}lease")]).toEqual(["1", 1, ["(nil)"]]);
});

long(test)("each script has random numbers of its own, which are those of its trial", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1");
  const draws = together(
    talk,
    pipelineOf(30, (key) => `EVAL "return math.random(1e9)" 1 ${key}`),
  );
  expect(new Set(draws).size).toBe(30);
  for (let round = 0; round < 10; round++) {
    const text = `if math.random(30) == 1 then redis.call('INCR', '{a}rare') end ${incr} -- ${round}`;
    talk.ask("DEL {a}n {b}n {c}n");
    expect(
      together(
        talk,
        pipelineOf(30, (key) => `EVAL "${text}" 1 ${key}`),
      ),
    ).toEqual(counted(30));
    world.whole.run(500);
  }
});

long(test)(
  "each script has its own limit on steps, and a transaction ends when its scripts have done too much",
  () => {
    const busy = pipelineOf(40, () => [
      `EVAL "for i = 1, 180000 do end ${incr}" 1 {b}n`,
      `EVAL "${incr}" 1 {a}n`,
    ]);
    expect(expectAsOneServer(busy)).toBe(2);
    const endless = `EVAL "redis.call('INCR', KEYS[1]) while true do end" 1 {b}n`;
    expectAsOneServer(around(endless, endless), { settings: { "script-max-steps": "10000000" } });
  },
);

test("a blocked client is served before the next script", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const worker = world.connect("bn1");
  worker.send("BLPOP {b}queue 0");
  world.whole.run(20);
  const push = `EVAL "return redis.call('RPUSH', KEYS[1], 'job')" 1 {b}queue`;
  const count = `EVAL "return redis.call('LPOP', KEYS[1]) or redis.call('GET', '{c}n')" 1 {b}queue`;
  expect(together(world.connect("an1"), around(push, count)).slice(20, 22)).toEqual(["1", "6"]);
  expect(worker.ask()).toEqual(["[{b}queue, job]"]);
});

test("a script that finds no memory fails alone, also if the pipeline has used it up", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  world.connect("bn1", "RAFT.CONFIG SET maxmemory 1mb");
  world.whole.run(300);
  const fill = `EVAL "return redis.call('SETRANGE', KEYS[1], 2e6, 'x')" 1 {b}large`;
  const careful = `EVAL "if redis.pcall('SET', KEYS[1], 1).err then return redis.call('GET', '{c}n') end" 1 {b}k`;
  const replies = together(world.connect("an1"), [...increments(30), fill, careful, ...increments(3)]);
  expect(replies.slice(30).map((reply) => reply.split(" ")[0])).toEqual([
    "2000001",
    "10",
    "11",
    "-OOM",
    "11",
  ]);
});

long(test)("a script's call that is denied fails as on one server, and is in ACL LOG once", () => {
  const first = ["ACL SETUSER app on nopass ~* +@all -set", "AUTH app any"];
  const lines = around(`EVAL "redis.call('INCR', KEYS[1]) redis.call('SET', KEYS[1], 0)" 1 {b}n`);
  expect(expectAsOneServer(lines, { first })).toBe(2);
  const talk = new StandaloneWorld([1, 1, 1]).connect("an1", ...first);
  const log = together(talk, [...lines, "ACL LOG"]).at(-1);
  expect(log).toMatch(/^\[\[count, 1, reason, command, context, lua, object, set, /);
});

long(test)("a tracking client is told of the keys that its scripts have read", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1", "HELLO 3", "CLIENT TRACKING ON");
  together(
    talk,
    pipelineOf(30, (key) => `EVAL_RO "${get}" 1 ${key}`),
  );
  world.connect("bn1", "SET {b}n 1");
  world.whole.run(100);
  expect(talk.takePushes()).toEqual(["[invalidate, [{b}n]]"]);
});

test("a script that leaves its keys only after its trial gets an error, and changes nothing", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1", "SET {b}own old", "SET {b}other old");
  const other = world.connect("bn1", "RAFT.CONFIG SET maxmemory 1mb");
  world.whole.run(300);
  const { revision } = world.keyspaceOf("bn1");
  const text =
    "if redis.pcall('SET', KEYS[1], 1).err then redis.call('DEL', KEYS[1]) redis.call('DEL', '{b}other') end";
  slowDown(world);
  held(talk).send(...increments(20), `EVAL "${text}" 1 {b}own`);
  world.whole.runUntil("the trial", () => world.keyspaceOf("bn1").revision > revision);
  other.ask("SETRANGE {b}large 2000000 x");
  expect(talk.ask().at(-1)).toStartWith("-ERR The script was not executed");
  expect(talk.ask("MGET {b}own {b}other")).toEqual(["[old, old]"]);
});

test("a single script passes the locks of a pipeline, unless they are on its hash tag", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  slowDown(world);
  const [pipeline, otherTag, sameTag] = [0, 1, 2].map(() => world.connect("an1"));
  held(pipeline).send(...increments(30));
  world.whole.runUntil("the locks", () => !world.keyspaceOf("an1").shard.transactions.locks.isEmpty);
  sameTag.send(`EVAL "return redis.call('GET', '{a}n')" 1 {a}other`);
  expect([otherTag.ask(`EVAL "${incr}" 1 {x}n`), pipeline.takeReplies().slice(1)]).toEqual([["1"], []]);
  expect([sameTag.ask(), pipeline.ask(), world.commitsOf("an1")]).toEqual([["10"], counted(30), 1]);
});

test("nodes stop using transactions for short pipelines on the same keys, and keep them for long ones", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const names = ["an1", "bn1", "cn1"];
  const talks = names.map((name) => world.connect(name));
  const total = () => names.reduce((sum, name) => sum + world.commitsOf(name), 0);
  const commitsFor = (count) => {
    const before = total();
    for (const talk of talks) held(talk).send(...increments(count));
    for (const talk of talks) talk.ask();
    return total() - before;
  };
  const commits = Array.from({ length: 6 }, () => commitsFor(9));
  expect([commits[0], commits.at(-1), commitsFor(60)]).toEqual([3, 0, 3]);
});

test("while a shard has feature level 17, scripts join no transaction", () => {
  const world = new StandaloneWorld([1, 1, 1], { levels: [18, 17, 18] });
  expect([together(world.connect("an1"), increments(30)), world.commitsOf("an1")]).toEqual([counted(30), 0]);
});

test.each(sized({ quick: ["commit"], long: ["locks", "trial", "commit"] }))(
  "each script runs once if a leader dies after the %s",
  (step) => {
    const world = new StandaloneWorld([1, 3, 1], { settings: { standalone: "yes" } });
    const { leader } = world.shards[1];
    const keyspace = world.keyspaceOf(leader.name);
    const { revision } = keyspace;
    const talk = world.connect("an1");
    held(talk).send(...increments(30));
    const hasReached = {
      locks: () => !keyspace.shard.transactions.locks.isEmpty,
      trial: () => keyspace.revision > revision,
      commit: () => world.keyspaceOf("an1").shard.transactions.decisions.size > 0,
    };
    world.whole.runUntil(step, hasReached[step]);
    leader.kill();
    expect([talk.ask().slice(1), talk.ask("MGET {a}n {b}n {c}n")]).toEqual([counted(30), ["[10, 10, 10]"]]);
  },
);

long(test)("pipelines of scripts go on while a slot migrates", () => {
  const world = new StandaloneWorld([1, 1, 1]);
  const talk = world.connect("an1");
  const replies = [];
  world.beginMigration("b", 2);
  while (world.mover.ownerOf(keySlot("b")) !== world.shards[2] || replies.length < 300)
    replies.push(...talk.ask(...increments(30)));
  expect(replies).toEqual(counted(replies.length));
});
