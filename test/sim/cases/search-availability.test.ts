// Search through restarts and failovers: index files, followers that answer for their leader, long queries, and settings.

import { expect, test } from "bun:test";
import { storedName } from "../../../src/search/index-names.ts";
import { indexesOf } from "../../../src/search/indexes.ts";
import { dataPath } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

const count = 'FT.SEARCH i "@n:[0 +inf]" LIMIT 0 0';
const directory = `${dataPath}/node/indexes`;

/** With 300 documents, which every node has saved. */
function newWorld(settings = {}) {
  const world = new VirtualWorld({
    seed: 1,
    machines: 3,
    settings: { "follower-mode": "proxy", ...settings },
  });
  world.formCluster();
  new Talk(world, "n1").ask(
    "FT.CREATE i PREFIX 1 k SCHEMA n NUMERIC",
    `EVAL "for n = 1, 300 do redis.call('HSET', 'k' .. n, 'n', n, 'other', 'old') end" 0`,
  );
  world.run(500);
  return world;
}

const indexOn = (world, name, index = "i") =>
  indexesOf(world.machine(name).process.node.keyspace).named(index);

/** Keeps the node's index from being built, as if that took very long. */
function stall(world, name, index = "i") {
  indexOn(world, name, index).awaitsContents = true;
  indexesOf(world.machine(name).process.node.keyspace).working.add(indexOn(world, name, index));
}

test("after a restart, only the keys that have changed since the file are indexed", () => {
  const world = newWorld();
  world.machine("n3").kill();
  new Talk(world, "n1").ask("DEL k1 k2", "HSET k3 n -1", "HSET k301 n 1");
  for (const name of ["n1", "n2"]) world.machine(name).kill();
  world.settle();
  for (const name of ["n1", "n2", "n3"]) {
    expect(new Talk(world, name).ask(count)).toEqual(["[298]"]);
    world.run(100);
    expect([indexOn(world, name).isCurrent, indexOn(world, name).changeCount]).toEqual([true, 4]);
  }
  new Talk(world, "n1").ask("FT.DROPINDEX i");
  world.run(500);
  expect(world.machine("n3").disk.list(directory)).toEqual([]);
});

test.each([
  ["corrupt", (file) => file.write(Uint8Array.of(7, 7), file.sizeBytes - 100)],
  ["another node's", (file, other) => file.write(other, 0)],
])("an index is built again if its file is %s", (_, change) => {
  const world = newWorld();
  const { disk } = world.machine("n3");
  const path = `${directory}/${disk.list(directory)[0]}`;
  const file = disk.open(path);
  change(file, world.machine("n2").disk.read(path));
  file.sync();
  file.close();
  world.machine("n3").kill();
  world.settle();
  world.run(100);
  expect([indexOn(world, "n3").changeCount, indexOn(world, "n3").contents.keys.size]).toEqual([300, 300]);
});

test("a follower answers for a leader that is still building, with the client's protocol and permissions", () => {
  const world = newWorld();
  new Talk(world, "n1").ask("ACL SETUSER ann on nopass ~other:* +@all");
  for (const name of ["n1", "n2"]) stall(world, name);
  for (const [at, name] of ["n1", "n2"].entries()) {
    const talk = new Talk(world, name);
    expect(talk.ask(`DEL k${at + 1}`, count, "PING")).toEqual(["1", `[${299 - at}]`, "PONG"]);
    expect(talk.ask("HELLO 3", count)[1]).toContain("total_results");
    expect(talk.ask("FT.AGGREGATE i * LOAD 1 n WITHCURSOR COUNT 1")[0]).toContain("extra_attributes");
    expect(talk.ask("AUTH ann x", count)[1]).toStartWith("-NOPERM");
  }
  stall(world, "n3");
  expect(new Talk(world, "n2").ask(count)[0]).toStartWith("-TRYAGAIN the index i is still being built");
});

test("a follower answers for its leader in the client's database", () => {
  const world = newWorld();
  new Talk(world, "n1").ask("SELECT 3", "FT.CREATE i PREFIX 1 k SCHEMA n NUMERIC", "HSET k1 n 1");
  world.run(500);
  for (const name of ["n1", "n2"]) stall(world, name, storedName(3, "i"));
  for (const name of ["n1", "n2"]) expect(new Talk(world, name, "SELECT 3").ask(count)).toEqual(["[1]"]);
  stall(world, "n3", storedName(3, "i"));
  expect(new Talk(world, "n1", "SELECT 3").ask(count)[0]).toStartWith("-TRYAGAIN the index i");
  expect(new Talk(world, "n1").ask(count)).toEqual(["[300]"]);
});

test.each([
  ["n2", "n3"],
  ["n3", "n2"],
])("leadership goes to the node with a complete index, not to %s", (building, complete) => {
  const world = newWorld();
  stall(world, building);
  world.run(10_000);
  expect(new Talk(world, "n1").ask("RAFT.TRANSFER_LEADER")).toEqual(["OK"]);
  world.run(500);
  expect(world.leader.name).toBe(complete);
});

test.each([["n1"], ["n2"], ["n3", "READONLY"]].map((talk) => [talk]))(
  "other clients are served during a query on %j, and its own later commands wait",
  (talker) => {
    const world = newWorld();
    const [reader, writer] = [new Talk(world, ...talker), new Talk(world, "n1")];
    const { queries } = world.machine(talker[0]).process.node.member.replica.reads;
    reader.send("FT.AGGREGATE i * LOAD 1 other GROUPBY 1 @other REDUCE COUNT 0 AS c", "PING", "EXISTS k1");
    world.runUntil("a running query", () => queries.slices.count === 1);
    expect([...writer.ask("HSET k300 other new", "DEL k299"), queries.slices.count]).toEqual(["0", "1", 1]);
    expect(reader.ask()).toEqual(["[1, [other, old, c, 300]]", "PONG", "1"]);
  },
);

test("a cursor reads the documents as they were, when its pages are read", () => {
  const world = newWorld();
  const talk = new Talk(world, "n2");
  const [first] = talk.ask("FT.AGGREGATE i * LOAD 1 other SORTBY 2 @n ASC MAX 3 WITHCURSOR COUNT 1");
  const read = `FT.CURSOR READ i ${/(\d+)\]$/.exec(first)[1]}`;
  expect(talk.ask("HSET k2 other new", "DEL k3", read)[2]).toContain("[other, old, n, 2]");
  expect(talk.ask("FT.INFO i")[0]).toContain("index_total, 1]");
  expect(talk.ask(read, read, read)).toEqual([
    expect.stringContaining("[300, [other, old, n, 3]]"),
    "[[0], 0]",
    expect.stringContaining("Cursor not found"),
  ]);
});

test("the default dialect and timeout are set on all nodes, and in strict mode settings without effect are refused", () => {
  const world = newWorld();
  const [second, third] = ["n2", "n3"].map((name) => new Talk(world, name));
  const query = "FT.SEARCH i @n>=$p PARAMS 2 p 300 NOCONTENT";
  const ofUnknownField = "FT.SEARCH i @unknown:{a}";
  expect(third.ask(ofUnknownField)).toEqual(["[0]"]);
  expect(second.ask("CONFIG SET search-default-dialect 2", "FT.CONFIG SET timeout 700")).toEqual([
    "OK",
    "OK",
  ]);
  expect(third.ask(ofUnknownField)[0]).toContain("Unknown field");
  expect(
    third.ask(query, "CONFIG GET search-timeout", "FT.CONFIG GET DEFAULT_DIALECT", "FT.CONFIG GET minprefix"),
  ).toEqual(["[1, k300]", "[search-timeout, 700]", "[[DEFAULT_DIALECT, 2]]", "[[MINPREFIX, 1]]"]);
  const scored = "FT.SEARCH i * SCORER BM25STD.TANH WITHSCORES NOCONTENT LIMIT 0 1";
  const [byArgument] = third.ask(`${scored} BM25STD_TANH_FACTOR 9`);
  expect(third.ask(scored)).not.toEqual([byArgument]);
  second.ask(
    "FT.CONFIG SET BM25STD_TANH_FACTOR 9",
    "FT.CONFIG SET MAXSEARCHRESULTS -1",
    "FT.CONFIG SET MAXAGGREGATERESULTS 2",
  );
  expect(
    third.ask(
      scored,
      "FT.CONFIG GET MAXSEARCHRESULTS",
      "FT.SEARCH i @n>=300 NOCONTENT LIMIT 0 2000000",
      "FT.AGGREGATE i * LIMIT 0 3",
    ),
  ).toEqual([
    byArgument,
    "[[MAXSEARCHRESULTS, unlimited]]",
    "[1, k300]",
    "-SEARCH_LIMIT_OVER LIMIT exceeds maximum of 2",
  ]);
  expect(third.ask("FT.AGGREGATE i * LOAD 1 @n")[0].match(/\[n, /g)).toHaveLength(2);
  second.ask("FT.CONFIG SET MAXSEARCHRESULTS 3");
  const pages = ["", "LIMIT 2 3", "LIMIT 3 3"].map((limit) => `FT.SEARCH i @n>=296 NOCONTENT ${limit}`);
  expect(third.ask(...pages)).toEqual(["[5, k296, k297, k298]", "[5, k298]", "[5]"]);
  second.ask("FT.CREATE words PREFIX 1 w SCHEMA t TEXT", "HSET w t fox");
  expect(third.ask("FT.SEARCH words f* NOCONTENT")).toEqual(["[1, w]"]);
  second.ask("FT.CONFIG SET MINPREFIX 2");
  expect(third.ask("FT.SEARCH words f* NOCONTENT")).toEqual(["[0]"]);
  const modules = [
    "CONFIG SET search-on-timeout return",
    "CONFIG SET search-other 1",
    "CONFIG SET bf-error-rate 0.5",
  ];
  expect(third.ask(...modules, "CONFIG GET search-on-timeout")).toEqual([
    "OK",
    "OK",
    "OK",
    "[search-on-timeout, fail]",
  ]);
  second.ask("FT.CREATE lists ON JSON SCHEMA $[*] AS n NUMERIC", "JSON.SET lists $ [[1],[2]]");
  expect(third.ask("FT.SEARCH lists * NOCONTENT")).toEqual(["[1, lists]"]);
  second.ask("CONFIG SET strict-redis-modules yes");
  expect(third.ask("FT.SEARCH lists * NOCONTENT")).toEqual(["[0]"]);
  const refused = [
    "FT.CONFIG SET _NUMERIC_COMPRESS true",
    "CONFIG SET search-nonsense 1",
    "FT.CONFIG SET NONSENSE 1",
    "FT.CONFIG SET DEFAULT_DIALECT 9",
    "CONFIG SET bf-error-rate 0.5",
  ];
  expect(third.ask(...refused).map((reply) => reply.slice(0, 4))).toEqual(refused.map(() => "-ERR"));
});

test("SKIPINITIALSCAN leaves out the same keys on every node, also after a restart, and DD keeps them", () => {
  const world = newWorld({ "log-segment-size": "4kb", "log-max-file-size": "4kb" });
  const create = "FT.CREATE new PREFIX 1 k SKIPINITIALSCAN SCHEMA n NUMERIC";
  const query = "FT.SEARCH new * NOCONTENT SORTBY n";
  new Talk(world, "n1").ask(
    create,
    "HSET k1 n 1",
    "FT.DROPINDEX new",
    create,
    "HSET k7 n 7",
    "HSET k301 n 301",
    "SAVE",
  );
  for (const name of ["n1", "n2", "n3"]) world.machine(name).kill();
  world.settle();
  for (const name of ["n1", "n2", "n3"]) expect(new Talk(world, name).ask(query)).toEqual(["[2, k7, k301]"]);
  expect(new Talk(world, "n2").ask("FT.DROPINDEX new DD", "DBSIZE")).toEqual(["OK", "299"]);
});

test("a TEMPORARY index is dropped with its documents once no node has used it for its time", () => {
  const world = newWorld();
  const talk = new Talk(world, "n2");
  talk.ask("FT.CREATE short PREFIX 1 t: TEMPORARY 2 SCHEMA n NUMERIC", "HSET t:1 n 1");
  for (const use of ["FT.SEARCH short *", "HSET t:2 n 2", "FT.AGGREGATE short *"]) {
    world.run(1500);
    talk.ask(use);
  }
  world.run(1900);
  expect(talk.ask("EXISTS t:1 t:2", "FT._LIST")).toEqual(["2", "[i, short]"]);
  world.run(1000);
  expect(talk.ask("EXISTS t:1 t:2", "FT._LIST", "DBSIZE")).toEqual(["0", "[i]", "300"]);
});
