// What a client of one server relies on, on several shards: definitions that count everywhere, scripts that never see a part of the keys,
// and transactions and WATCH across migrations.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { searchErrors } from "../../../src/resp/search-errors.ts";
import { isLevelSetting } from "../../../src/shard-state/remote-levels.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";

const library = (version) =>
  `FUNCTION LOAD REPLACE "#!lua name=l\\nredis.register_function('version', function() return ${version} end)"`;

test.each(["standalone", "proxy"])("in %s mode, a loaded function runs on every shard", (mode) => {
  const world = new StandaloneWorld([1, 1], { settings: { "follower-mode": mode } });
  const talk = world.connect("an1", library(1));
  world.whole.network.cut("an1", "bn1");
  world.whole.time.after(200, () => world.whole.network.heal());
  talk.ask(library(2));
  expect(world.connect("bn1").ask("FCALL version 1 {b}k")).toEqual(["2"]);
  talk.ask("FUNCTION FLUSH");
  expect(world.connect("bn1").ask("FCALL version 1 {b}k")).toEqual(["-ERR Function not found"]);
});

test("a changed user counts on every shard, or the reply says that it does not", () => {
  const world = new StandaloneWorld([1, 1]);
  const talk = world.connect("an1", "ACL SETUSER app on nopass ~* +@all");
  const app = world.connect("bn1", "AUTH app any");
  world.whole.network.cut("an1", "bn1");
  world.whole.time.after(700, () => world.whole.network.heal());
  expect(talk.ask("ACL SETUSER app -get")).toEqual(["OK"]);
  expect(app.ask("GET {b}k")[0]).toStartWith("-NOPERM");
  expect(talk.ask("MULTI", "ACL SETUSER app +get", "EXEC").at(-1)).toBe("[OK]");
  expect(app.ask("GET {b}k")[0]).not.toStartWith("-");
  world.whole.machine("bn1").kill();
  expect(talk.ask("ACL DELUSER app", "ACL USERS")).toEqual([
    expect.stringMatching(/^-TIMEOUT The users were changed, but a shard did not answer/),
    "[default]",
  ]);
});

test("a query does not ask for an upgrade when a shard is down whose feature level has not arrived", () => {
  const world = new StandaloneWorld([1, 1]);
  const talk = world.connect("an1", "FT.CREATE i SCHEMA n NUMERIC");
  world.whole.machine("bn1").kill();
  world.whole.run(100);
  const { settings } = world.whole.machine("an1").process.node.member.replica.stateMachine.keyspace;
  expect(settings.delete(settings.keys().find(isLevelSetting))).toBe(true);
  expect(talk.ask("FT.SEARCH i *")).toEqual([`-${searchErrors.shardSilent}`]);
});

test("at feature level 15, a script cannot use all keys, unless they are on its shard or its client is a cluster client", () => {
  const world = new StandaloneWorld([3, 1], { levels: [15, 15] });
  const follower = world.shards[0].machines.find((machine) => machine !== world.shards[0].leader).name;
  const talk = world.connect(follower, "CLUSTER PINDB 3", "MSET {a}k 1 {b}k 2");
  const refused = expect.stringMatching(/^-ERR Script attempted to use all keys with/);
  for (const call of ["'KEYS', '*'", "'SCAN', 0", "'DBSIZE'", "'RANDOMKEY'", "'FLUSHDB'", "'FLUSHALL'"])
    for (const keys of ["0", "1 {a}k", "1 {b}k"])
      expect(talk.ask(`EVAL "return redis.call(${call})" ${keys}`)).toEqual([refused]);
  const count = `"return redis.call('DBSIZE')"`;
  expect(talk.ask(`EVAL_RO ${count} 0`, `EVAL_RO ${count} 1 {b}k`)).toEqual([refused, refused]);
  expect(talk.ask("MULTI", "GET {a}k", `EVAL ${count} 1 {b}k`, "EXEC").at(-1)).toContain("use all keys");
  expect(talk.ask("DBSIZE", "SELECT 3", "SET k v", `EVAL ${count} 0`)).toEqual(["2", "OK", "OK", "1"]);
  expect(talk.ask(`EVAL "return redis.call('FLUSHALL')" 0`)).toEqual([refused]);
  expect(world.connect("bn1", "CLUSTER SLOTS").ask(`EVAL ${count} 0`)).toEqual(["1"]);
  world.migrate("b", 0);
  expect(world.connect(follower).ask(`EVAL ${count} 0`)).toEqual(["2"]);
});

test("MULTI waits for the handover of its slot", () => {
  const world = new StandaloneWorld([1, 1]);
  const talk = world.connect("an1", "SET {a}k 0");
  world.beginMigration("a", 1);
  const { outgoingMigrations } = world.keyspaceOf("an1").shard;
  while (![...outgoingMigrations.values()].some(({ stage }) => stage === "fenced")) world.whole.run(0.05);
  world.whole.network.cut("an1", "bn1");
  world.whole.time.after(100, () => world.whole.network.heal());
  expect(talk.ask("MULTI", "INCR {a}k", "EXEC")).toEqual(["OK", "QUEUED", "[1]"]);
});

const increment = ["MULTI", "INCR {a}count", "EXEC"];
const hasRun = (talk) =>
  talk
    .ask(...increment)
    .at(-1)
    .startsWith("[");

test("WATCH of a missing key works through the proxy, a failover and a snapshot", () => {
  const world = new StandaloneWorld([1, 3]);
  const shard = world.shards[1];
  const [changed, unchanged] = ["{b}changed", "{b}unchanged"].map((key) =>
    world.connect("an1", `WATCH ${key}`),
  );
  world.connect("an1", "SET {b}changed 1", "DEL {b}changed", "SET {b}other 1", "DEL {b}other");
  for (const machine of shard.machines) {
    world.connect(machine.name, "SAVE");
    machine.kill();
    machine.start();
    shard.settle();
  }
  expect([hasRun(changed), hasRun(unchanged)]).toEqual([false, true]);
});

test("WATCH fails after its key has migrated, even if the key has the same version there", () => {
  const world = new StandaloneWorld([1, 1]);
  const talk = world.connect("an1", "SET {a}k 1");
  const versionAt = (machine) => world.keyspaceOf(machine).db(0).peek("{a}k").version;
  const [existing, missing] = ["{a}k", "{a}missing"].map((key) => world.connect("an1", `WATCH ${key}`));
  const watchedVersion = versionAt("an1");
  talk.ask("SET {a}k 2", "SET {a}missing 1", "DEL {a}missing");
  world.migrate("a", 1);
  expect(versionAt("bn1")).toBe(watchedVersion);
  expect([hasRun(existing), hasRun(missing)]).toEqual([false, false]);
});

test("WATCH notices a key that a script on another shard has created and removed", () => {
  const world = new StandaloneWorld([1, 1]);
  const script = `"for _, key in ipairs(KEYS) do redis.call('SET', key, 1) redis.call('DEL', key) end"`;
  const watchers = ["{a}k", "{b}k"].map((key) => world.connect("an1", `WATCH ${key}`));
  world.connect("an1", `EVAL ${script} 2 {a}k {b}k`);
  expect(watchers.map(hasRun)).toEqual([false, false]);
});

test("WATCH works with a shard at the previous feature level", () => {
  const world = new StandaloneWorld([1, 1], { levels: [undefined, 14] });
  const [changed, unchanged] = ["{b}k", "{b}other"].map((key) => world.connect("an1", `WATCH {a}k ${key}`));
  world.connect("an1", "SET {b}k 1");
  expect([hasRun(changed), hasRun(unchanged)]).toEqual([false, true]);
});

test("a read of all shards that is under way when a leader dies finds the next leader", () => {
  const world = new StandaloneWorld([1, 3, 1]);
  world.connect("an1", "MSET {a}k 1 {b}k 1 {c}k 1");
  for (let delayMs = 0; delayMs < 2; delayMs += 0.25) {
    const { leader } = world.shards[1];
    const talks = ["an1", "cn1"].map((name) => world.connect(name, "DBSIZE"));
    for (const talk of talks) talk.send("DBSIZE");
    world.whole.run(delayMs);
    leader.kill();
    expect(talks.flatMap((talk) => talk.ask())).toEqual(["3", "3"]);
    leader.start();
    world.whole.run(500);
  }
});

// A transaction that gathers the key on its former shard stores it again. The walk that frees the slot then does not find what it has seen.
test.each([
  { missCount: 1, isLeft: false },
  { missCount: Infinity, isLeft: true },
])(
  "a key that is missed when its slot is freed does not come back with the slot: %j",
  ({ missCount, isLeft }) => {
    const world = new StandaloneWorld([1, 1]);
    const talk = world.connect("an1", "SET {g}k old");
    const keyspace = world.keyspaceOf("an1");
    const database = keyspace.db(0);
    const bySlot = database.bySlot.bind(database);
    let left = missCount;
    database.bySlot = (pins) => {
      const index = bySlot(pins);
      const entryOf = index.entryOf.bind(index);
      index.entryOf = (handle) =>
        !keyspace.shard.table.isOwn(keySlot("g")) && left-- > 0 ? undefined : entryOf(handle);
      return index;
    };
    world.migrate("g", 1);
    database.bySlot = bySlot;
    expect(database.peek("{g}k") !== undefined).toBe(isLeft);
    expect(talk.ask("DEL {g}k")).toEqual(["1"]);
    world.migrate("g", 0);
    expect(talk.ask("EXISTS {g}k")).toEqual(["0"]);
  },
);

test("XREADGROUP on several shards names a missing ID", () => {
  const talk = new StandaloneWorld([1, 1]).connect("an1");
  expect(talk.ask("XREADGROUP GROUP g c STREAMS {a}x {b}x {a}y 0 0")[0]).toStartWith("-ERR Unbalanced");
});

test("an offset beyond the longest string gets Redis' error, also on a key that travels", () => {
  const talk = new StandaloneWorld([1, 1]).connect("an1", `SET {a}large ${"x".repeat(2000)}`);
  const replyTo = (call) => talk.ask(`EVAL "return redis.pcall(unpack(ARGV))" 2 {a}large {b}k ${call}`)[0];
  expect(replyTo("SETRANGE {b}k 536870912 x")).toStartWith("-ERR string exceeds maximum allowed size");
  expect(replyTo("SETBIT {b}k 4294967296 1")).toStartWith("-ERR bit offset is not an integer");
  expect(replyTo("BITFIELD {b}k SET u8 4294967296 1")).toStartWith("-ERR bit offset is not an integer");
  expect(replyTo("SETRANGE {b}k 536870911 x")).toContain("more than 16 MB of values between shards");
});

test("a TEMPORARY index is refused on several shards, and no shard has it", () => {
  const world = new StandaloneWorld([1, 1]);
  const [reply] = world.connect("an1").ask("FT.CREATE i TEMPORARY 5 SCHEMA n NUMERIC");
  expect(reply).toContain("TEMPORARY with several shards");
  for (const name of ["an1", "bn1"]) expect(world.connect(name).ask("FT._LIST")).toEqual(["[]"]);
});
