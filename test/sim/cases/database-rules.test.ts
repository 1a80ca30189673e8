// Users that are restricted to databases, on each way to the data that Valkey does not have: followers, shards, gateways, indexes, feeds.

import { describe, expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { lazily } from "../../../src/base/lazily.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

const noDatabase = "-NOPERM No permissions to access database";
const tags = ["near", "far"];
const setup = [
  "ACL SETUSER one on >x ~* &* +@all db=1,2",
  "ACL SETUSER zero on >x ~* &* +@all db=0,1",
  "ACL SETUSER split on >x ~* +@all db=1 (~* +@read +select db=0)",
  "CHANGEFEED CREATE changes VALUES",
  ...dataOf(0),
  ...dataOf(1),
];

function dataOf(dbIndex: number): string[] {
  return [
    `SELECT ${dbIndex}`,
    `FT.CREATE index${dbIndex} PREFIX 1 doc: SCHEMA t TAG`,
    `FT.ALIASADD alias${dbIndex} index${dbIndex}`,
    `FT.SUGADD words word${dbIndex} 1`,
    ...tags.flatMap((tag) => [
      `SET {${tag}} value${dbIndex}`,
      `HSET doc:{${tag}} t value${dbIndex}`,
      `RPUSH list{${tag}} value${dbIndex}`,
      `TS.ADD series${dbIndex}{${tag}} 1 1 LABELS a b`,
    ]),
  ];
}

function prepared(shards: number): GatewayWorld {
  const world = new GatewayWorld({ shards, settings: { "follower-mode": "standalone" } }).form();
  if (shards > 1) world.migrate("far", 1);
  world.addGateway();
  // A gateway of 0.17 ignores the rules that it does not know.
  const { logins } = world.addGateway({ featureLevel: 17 }).serving.gateway;
  const follow = logins.follow.bind(logins);
  logins.follow = (view) =>
    follow({
      ...view,
      users: view.users.map((user) => ({ ...user, text: user.text.replace(/ (db=[\d,]+|resetdbs)/g, "") })),
    });
  expect(
    world
      .talk({ name: "an1" })
      .ask(...setup)
      .filter((reply) => reply.startsWith("-")),
  ).toEqual([]);
  world.whole.run(500);
  return world;
}

const oneShard = lazily(() => prepared(1));
const twoShards = lazily(() => prepared(2));

/** Those of `lines` that are not refused for lack of permission, with their replies. */
function permitted(talk: Talk, lines: readonly string[]): string[] {
  const replies = lines.map((line) => `${line}: ${talk.ask(line)[0]}`);
  return replies.filter((reply) => !/: -(NOPERM|ERR ACL failure)/.test(reply));
}

const onSelected = [
  ...[
    "GET {near}",
    "GET {far}",
    "MGET {near} {far}",
    "MSET {near} x {far} x",
    "RENAME {near} {far}",
    "WATCH {far}",
  ],
  ...[
    "DBSIZE",
    "KEYS *",
    "SCAN 0",
    "RANDOMKEY",
    "FLUSHDB",
    "BLPOP list{near} list{far} 1",
    "SORT list{far} GET *",
  ],
  ...["LMOVE list{near} list{far} LEFT LEFT", "MOVE {far} 1", "COPY {near} {far} DB 1 REPLACE", "DUMP {far}"],
  ...["EVAL 'return 1' 0", "EVAL 'return 1' 2 {near} {far}", "MEMORY USAGE {far}", "OBJECT ENCODING {far}"],
  ...[
    "DEBUG OBJECT {near}",
    "DEBUG DIGEST-VALUE {near}",
    "DEBUG POPULATE 1",
    "FT.SUGGET words w",
    "FT._LIST",
  ],
  ...["TS.MGET FILTER a=b", "TS.QUERYINDEX a=b", "TS.MRANGE - + FILTER a=b", "FT.CREATE new SCHEMA t TAG"],
];
const onIndexOfZero = [
  ...[
    "FT.SEARCH index0 *",
    "FT.SEARCH alias0 *",
    "FT.AGGREGATE index0 * LOAD * WITHCURSOR",
    "FT.INFO index0",
  ],
  ...[
    "FT.TAGVALS index0 t",
    "FT.DROPINDEX index0 DD",
    "FT.ALTER index0 SCHEMA ADD n NUMERIC",
    "FT.SYNDUMP index0",
  ],
  ...[
    "FT.ALIASADD mine index0",
    "FT.ALIASDEL alias0",
    "FT.SPELLCHECK index0 value",
    "FT.SYNUPDATE index0 g a",
  ],
];
const onOthers = [
  ...[
    "FLUSHALL",
    "SWAPDB 0 1",
    "MOVE {far} 0",
    "COPY {near} {far} REPLACE DB 0",
    "COPY {far} {far}2 DB 2 DB 0",
  ],
  ...["CHANGEFEED CREATE mine", "CHANGEFEED DROP changes", "DEBUG DIGEST"],
  `EVAL "redis.call('select', 0) return redis.call('get', '{far}')" 1 {near}`,
];

describe.each([
  ["a leader", oneShard, "an1"],
  ["a follower", oneShard, "an2"],
  ["a gateway that ignores the rules", oneShard, "g2"],
  ["a follower of one of two shards", twoShards, "an2"],
  ["a gateway of two shards", twoShards, "g1"],
  ["a gateway of two shards that ignores the rules", twoShards, "g2"],
] as const)("on %s", (_, worldOf, name) => {
  const as = (user: string, ...first: string[]): Talk => worldOf().talk({ name }, `AUTH ${user} x`, ...first);
  const admin = (...lines: string[]): string[] =>
    worldOf()
      .talk({ name })
      .ask(...lines);
  const expectUnchanged = (): void =>
    expect(admin("MGET {near} {far}", "FT.SEARCH alias0 * LIMIT 0 0")).toEqual(["[value0, value0]", "[2]"]);

  test("a new connection cannot use database 0", () => {
    expect(permitted(as("one"), [...onSelected, ...onIndexOfZero])).toEqual([]);
    const pipeline = as("one").ask("SET {near} x", "SET {far} x", "GET {near}", "GET {far}");
    expect(pipeline.filter((reply) => !reply.startsWith("-NOPERM"))).toEqual([]);
    expectUnchanged();
  });

  test("no command in the user's database reaches another", () => {
    expect(permitted(as("one", "SELECT 1"), [...onOthers, ...onIndexOfZero])).toEqual([]);
    for (const keys of [["{near}"], tags.map((tag) => `{${tag}}`)]) {
      const lines = keys.map((key) => `SET ${key} x GET`);
      const replies = as("one", "SELECT 1")
        .ask("MULTI", "SELECT 0", ...lines, "EXEC")
        .join();
      expect([replies.includes("NOPERM"), replies.includes("value0")]).toEqual([true, false]);
    }
    expectUnchanged();
  });

  test("the user's databases work as for any user", () => {
    const one = as("one", "SELECT 1");
    const undeclared = `EVAL "return redis.call('get', '{far}')" 1 {near}`;
    admin(undeclared);
    expect(one.ask("MGET {near} {far}", undeclared, "FT._LIST", "FT.SUGGET words w")).toEqual([
      ...["[value1, value1]", "value1", "[index1]", "[word1]"],
    ]);
    expect(one.ask("TS.QUERYINDEX a=b", "FT.SEARCH alias1 * LIMIT 0 0", "DBSIZE")).toEqual([
      ...["[series1{far}, series1{near}]", "[2]", "9"],
    ]);
    const lines = [
      ...[
        "COPY {near} {far} DB 2",
        "SELECT 2",
        "WATCH {near} {far}",
        "MULTI",
        "RENAME {far} {near}",
        "KEYS *",
        "EXEC",
      ],
      ...[
        "RPUSH l{far} a",
        "BLMOVE l{far} l{near} LEFT LEFT 1",
        "BLPOP l{far} l{near} 1",
        "SCAN 0",
        "RANDOMKEY",
      ],
      ...["FT.CREATE own SCHEMA t TAG", "FT.DROPINDEX own DD", "FUNCTION FLUSH", "PUBLISH c m", "FLUSHDB"],
    ];
    expect(one.ask(...lines).filter((reply) => /(^|[[ ])-[A-Z]/.test(reply))).toEqual([]);
  });

  test("each database has the commands of its own selector", () => {
    expect(as("split").ask("MGET {near} {far}")).toEqual(["[value0, value0]"]);
    expect(permitted(as("split"), ["MSET {near} x {far} x", "RENAME {near} {far}"])).toEqual([]);
    const split = as("split", "SELECT 1");
    expect(split.ask("FT.SEARCH index0 * LIMIT 0 0")).toEqual(["[2]"]);
    expect(permitted(split, ["FT.DROPINDEX index0 DD", "COPY {near} {far} DB 0 REPLACE"])).toEqual([]);
    expectUnchanged();
  });

  test("the streams of a feed need all databases", () => {
    const streams = admin("KEYS changes*")[0]!.slice(1, -1).split(", ");
    const lines = streams.flatMap((key) => [
      ...[`XRANGE ${key} - +`, `XREAD STREAMS ${key} 0`, `DUMP ${key}`, `COPY ${key} {far}copy`],
      ...[
        `RENAME ${key} {near}copy`,
        `MOVE ${key} 1`,
        `EVAL "return redis.call('xrange', '${key}', '-', '+')" 0`,
      ],
    ]);
    const zero = as("zero");
    expect(permitted(zero, [...lines, "SWAPDB 0 1", "CHANGEFEED CREATE mine"])).toEqual([]);
    expect(zero.ask("CHANGEFEED LIST", "GET {far}", "SELECT 1", "XLEN changes")).toEqual([
      "[]",
      "value0",
      "OK",
      "0",
    ]);
    expect(admin(`XRANGE ${streams[0]} - +`)[0]).toContain("value1");
  });

  test.each([["w{far}"], ["w{near} w{far}"]])("a client that is blocked on %s loses its database", (keys) => {
    admin("ACL SETUSER waiter reset on >x ~* +@all db=3");
    const waiter = as("waiter", "SELECT 3");
    waiter.send(`BLPOP ${keys} 0`);
    worldOf().whole.run(200);
    admin("ACL SETUSER waiter db=4", "SELECT 3", "RPUSH w{far} a");
    expect(waiter.ask()[0]).toStartWith("-NOPERM ");
    expect(admin("SELECT 3", "LPOP w{far}")).toEqual(["OK", "a"]);
  });

  // The rows of a cursor are on the gateway, so only that can refuse them.
  if (name !== "g2")
    test("a cursor ends with the permission for its index's database", () => {
      admin("ACL SETUSER reader reset on >x ~* +@all db=0,1");
      const reader = as("reader", "SELECT 1");
      const id = /(\d+)\]$/.exec(reader.ask("FT.AGGREGATE index0 * LOAD * WITHCURSOR COUNT 1")[0]!)![1];
      admin("ACL SETUSER reader db=1");
      expect(permitted(reader, ["GET {near}", `FT.CURSOR READ index0 ${id}`])).toEqual([
        "GET {near}: value1",
      ]);
    });

  test("ACL LOG and DRYRUN have the denials that only the leader finds", () => {
    admin("ACL LOG RESET");
    as("one", "SELECT 1", `EVAL "return redis.call('select', 0)" 1 {near}`);
    const reason = name === "g2" ? "key" : "database";
    expect(admin("ACL LOG")[0]).toContain(`${reason}, context, lua, object, 0, username, one`);
    expect(
      admin("SELECT 1", "ACL DRYRUN one FT.SEARCH index0 *", "ACL DRYRUN one FT.SEARCH index1 *"),
    ).toEqual([...["OK", "User one has no permissions to access the keys of the 'index0' index", "OK"]]);
  });
});

test("what exports or moves the data of all databases needs them all", () => {
  const one = oneShard().talk({ name: "an1" }, "AUTH one x");
  const lines = [
    ...[
      "SYNC",
      "PSYNC ? -1",
      "RAFT.SNAPSHOT CREATE RDB",
      "RAFT.DEBUG EXEC GET k",
      "RAFT.QUERY c 2 default FT.SEARCH index0 *",
    ],
    ...["CLUSTER GETKEYSINSLOT 0 1", "CLUSTER COUNTKEYSINSLOT 0", "CLUSTER PINDB 3", "CLUSTER PINPREFIX a"],
    ...["CLUSTER MIGRATION IMPORT 0 1", "MIGRATE an2 6379 k 0 100"],
  ];
  expect(one.ask(...lines)).toEqual(lines.map(() => noDatabase));
  expect(
    one.ask("CLUSTER PINDB 2", "CLUSTER UNPINDB 2", "SELECT 1", "CLUSTER COUNTKEYSINSLOT 0").join(),
  ).toBe("OK,OK,OK,0");
});

test("a write that is logged before the change of its user is applied is refused on all replicas", () => {
  const world = oneShard();
  const admin = world.talk({ name: "an1" }, "ACL SETUSER late on >x ~* +@all db=5");
  const late = world.talk({ name: "an1" }, "AUTH late x", "SELECT 5");
  const heal = world.cut({ name: "an1" }, [{ name: "an2" }, { name: "an3" }]);
  admin.send("ACL SETUSER late db=6");
  world.whole.run(10);
  late.send("SET k v");
  world.whole.run(10);
  heal();
  expect(late.ask()).toEqual([noDatabase]);
  world.whole.run(200);
  expect(world.shards[0]!.machines.map(({ process }) => process.node.keyspace.db(5).size)).toEqual([0, 0, 0]);
});

test("with the user default in a pinned database, the cluster goes on and drops temporary indexes", () => {
  const world = new GatewayWorld({
    shards: 2,
    machines: 1,
    settings: { "follower-mode": "standalone" },
  }).form();
  const client = world.talk({ name: "an1" }, "CLUSTER PINDB 2", "ACL SETUSER admin on >x ~* &* +@all");
  world.migrate("far", 1);
  expect(client.ask("ACL SETUSER default db=2", "MSET {near} 1 {far} 1")).toEqual(["OK", noDatabase]);
  for (const name of ["an1", "bn1", world.addGateway().name]) {
    const script = `EVAL "redis.call('set', 'a', 1) return redis.call('dbsize')" 0`;
    expect(world.talk({ name }).ask("KEYS *", "SELECT 2", script, "KEYS *")).toEqual([
      noDatabase,
      "OK",
      "1",
      "[a]",
    ]);
  }

  const single = new GatewayWorld({ machines: 1 }).form();
  const admin = single.talk(
    { name: "an1" },
    "ACL SETUSER admin on >x ~* &* +@all",
    "ACL SETUSER default db=0",
  );
  admin.ask("AUTH admin x", "SELECT 1", "FT.CREATE short TEMPORARY 1 SCHEMA t TAG");
  expect(admin.ask("FT._LIST")).toEqual(["[short]"]);
  single.whole.run(3000);
  expect(admin.ask("FT._LIST")).toEqual(["[]"]);
});

test("a witness knows the rules", () => {
  const world = new GatewayWorld({ hasWitness: true }).form();
  world.talk({ name: "an1" }, "ACL SETUSER one on >x ~* +@all db=1");
  expect(world.talk({ name: "an3" }).ask("AUTH one x", "SELECT 2", "SELECT 1")).toEqual([
    "OK",
    noDatabase,
    "OK",
  ]);
});

function shardsAt(...levels: number[]) {
  const world = new VirtualWorld({ seed: 1, machines: 0 });
  const shards = levels.map((level, seed) => {
    const settings = { "follower-mode": "standalone", "max-feature-level": String(level) };
    const shard = new VirtualWorld({ seed, machines: 1, settings, within: { world, prefix: "ab"[seed]! } });
    shard.formCluster();
    return shard;
  });
  const release = (name: string): void => {
    new Talk(world, name).ask("CONFIG SET max-feature-level 0");
    world.run(3000);
  };
  return { world, shards, release, mover: new MoveMaker(shards, new SeededRandom(1), []) };
}

describe("below feature level 18", () => {
  test("every rule about databases is refused", () => {
    const { world, release } = shardsAt(17);
    const admin = new Talk(world, "an1");
    for (const rules of ["db=1", "alldbs", "resetdbs", "db=1 reset", "(+get db=1)", `'("db=1")'`])
      expect(admin.ask(`ACL SETUSER u ${rules}`)[0]).toContain(
        "needs feature level 18, and the cluster runs at 17",
      );
    expect(admin.ask("ACL USERS", "ACL SETUSER u ~db=1 (&alldbs)")).toEqual(["[default]", "OK"]);
    release("an1");
    expect(admin.ask("ACL SETUSER u db=1")).toEqual(["OK"]);
  });

  test("they are refused while another shard is below it", () => {
    const { world, mover, release } = shardsAt(18, 17);
    mover.uniteWithFirst();
    world.run(1000);
    const admin = new Talk(world, "an1");
    expect(admin.ask("ACL SETUSER u db=1")[0]).toContain("needs feature level 18 on all shards");
    release("bn1");
    expect(admin.ask("ACL SETUSER u db=1")).toEqual(["OK"]);
    expect(new Talk(world, "bn1").ask("ACL LIST")[0]).toContain("db=1");
  });

  test("a shard that joins gets neither such a user nor slots until its level has risen", () => {
    const { world, shards, mover, release } = shardsAt(18, 17);
    const admin = new Talk(world, "an1", "ACL SETUSER u on >x ~* +@all db=1");
    mover.uniteWithFirst();
    mover.move(shards[0], shards[1], [keySlot("far")]);
    expect(admin.ask("ACL SETUSER u >y")[0]).toStartWith("-TIMEOUT ");
    world.run(3000);
    const joined = new Talk(world, "bn1");
    const hasSlot = (): boolean => shards[1]!.leader.process.node.keyspace.shard.table.isOwn(keySlot("far"));
    expect([joined.ask("ACL USERS"), hasSlot()]).toEqual([["[default]"], false]);
    release("bn1");
    world.runUntil("the shard has its slot", hasSlot);
    expect(joined.ask("AUTH u y", "GET {far}")).toEqual(["OK", noDatabase]);
  });
});
