// Indexes on three shards, compared with one shard that has the same documents. The checks share the two clusters.

import { expect } from "bun:test";
import { createClient } from "redis";
import { SeededRandom } from "../../../src/base/random.ts";
import {
  asExpected,
  definitions,
  randomAggregation,
  randomDocuments,
  writesOf,
} from "../../search/random-aggregations.ts";
import { pick } from "../../search/random-writes.ts";
import { Cluster } from "../../support/cluster.ts";
import { longest, sized } from "../../support/long-tests.ts";
import { pythonWithRedis, redisPy } from "../../support/redis-py.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

const seed = Number(process.env["SEED"] ?? 1);
const isLong = sized({ quick: false, long: true });
const flags = ["--election-timeout", "500"];

longest(scenario)(`three shards answer as one (SEED=${seed})`, async (place) => {
  const [shards, single] = await Promise.all([
    StandaloneShards.form(place, [1, 3, 1], { flags }),
    Cluster.form(place, sized({ quick: 1, long: 3 }), { flags: ["--follower-mode", "proxy"] }),
  ]);
  const random = new SeededRandom(seed);
  const documents = randomDocuments(random, 120);
  const clients = await Promise.all(shards.nodes.map((node) => node.connect()));
  const one = await single.nodes.at(-1).connect();
  const site = { place, shards, random, documents, clients, one };
  for (const client of [one, clients[2]])
    await client.askAll([definitions[0], ...documents.flatMap(writesOf), definitions[1]]);
  await compares(site, sized({ quick: 4, long: 300 }));
  await comparesNearest(site);
  await changesDefinitions(site);
  await checksPermissions(site);
  for (const node of [single.nodes.at(-1), shards.nodes[3]]) await readsCursors(node, documents);
  await worksInOtherModes(site);
  await comparesWhileMigrating(site);
  if (isLong) await reachesNewShard(site);
  await survivesFailures(site);
});

scenario(
  "JSON documents go only to shards that can store them; a flush drops indexes on all",
  async (place) => {
    const shards = await StandaloneShards.form(place, [1, 1], { flags: ["--max-feature-level", "13"] });
    const [newer, older] = shards.nodes;
    await raise(newer);
    const [document, large, target] = [shards.keyOn(0, "a"), shards.keyOn(1, "large"), shards.keyOn(1, "b")];
    await newer.ask("JSON.SET", document, "$", JSON.stringify("x".repeat(300_000)));
    await newer.ask("SET", large, "x".repeat(600_000));
    const payload = await newer.ask("DUMP", document);
    // The shard with the larger values runs the script, so each of the two does once.
    const script = (body, ...keys) => [
      "EVAL",
      `return redis.call(${body})`,
      String(keys.length),
      ...keys,
      payload,
    ];
    const calls = [
      ["COPY", document, target, "REPLACE"],
      script("'COPY', KEYS[1], KEYS[2], 'REPLACE'", document, target, large),
      script("'JSON.SET', KEYS[2], '$', '1'", document, target),
      script("'RESTORE', KEYS[2], 0, ARGV[1], 'REPLACE'", document, target),
    ];
    for (const call of calls) expect(await newer.ask(...call)).toContain("upgrade all shards");
    expect(await older.ask("EXISTS", target)).toBe(0);
    await raise(older);
    await until("a document arrives", async () => (await newer.ask(...calls[0])) === 1);
    for (const call of calls) expect([1, "OK"]).toContain(await newer.ask(...call));

    expect(await newer.ask("FT.CREATE", "i", "SCHEMA", "t", "TEXT")).toBe("OK");
    expect(await older.ask("FLUSHALL")).toBe("OK");
    expect(await newer.ask("FT._LIST")).toEqual([]);
    expect(await newer.ask("FT.CREATE", "i", "SCHEMA", "n", "NUMERIC")).toBe("OK");

    // The same holds for the types of level 15.
    await raise(newer, "15");
    await newer.ask("BF.INSERT", document, "ITEMS", "a");
    expect(await newer.ask(...calls[0])).toContain("a Bloom filter cannot go to a shard");
    await raise(older, "15");
    await until("a filter arrives", async () => (await newer.ask(...calls[0])) === 1);
    expect(await older.ask("BF.MEXISTS", target, "a", "b")).toEqual([1, 0]);
  },
);

async function raise(node, level = "14") {
  await node.ask("CONFIG", "SET", "max-feature-level", level);
  await until("the level has risen", async () => (await node.field("cluster_feature_level")) === level);
}

function randomSearch(random) {
  const query = pick(random, ["*", "@n:[-3 7]", "@tags:{red} -fish"]);
  const sortBy = pick(random, [
    [],
    ["SORTBY", "n", "DESC"],
    ["SORTBY", "m", "WITHSORTKEYS"],
    ["SORTBY", "colour"],
  ]);
  const content = pick(random, [[], ["NOCONTENT"], ["RETURN", "2", "m", "tags"]]);
  const limit = pick(random, [[], ["LIMIT", "0", "0"], ["LIMIT", String(random.below(70)), "25"]]);
  return [
    "FT.SEARCH",
    pick(random, ["hash", "json"]),
    query,
    ...sortBy,
    ...content,
    ...limit,
    // The other scorers use each shard's own statistics.
    "SCORER",
    "DISMAX",
    "DIALECT",
    "2",
  ];
}

const infoOf = (info, name) => info[info.indexOf(name) + 1];

async function compares({ clients, documents, one, random }, rounds) {
  for (let round = 0; round < rounds; round++) {
    const client = pick(random, clients);
    const aggregation = randomAggregation(random, documents);
    const { args, total, rows } = aggregation;
    for (const each of [one, client]) {
      const reply = await each.ask(...args);
      expect(reply).toBeArray();
      expect(asExpected(reply, aggregation)).toEqual({ args, total, rows });
    }
    for (const call of [randomSearch(random), ["FT.TAGVALS", "hash", "tags"]]) {
      const expected = await one.ask(...call);
      expect(expected).toBeArray();
      expect([call, await client.ask(...call)]).toEqual([call, expected]);
    }
    // Scores depend on each shard's statistics, so only their order is checked.
    const [count, ...scored] = await client.ask(
      "FT.SEARCH",
      "hash",
      "cat",
      "NOCONTENT",
      "WITHSCORES",
      "LIMIT",
      "0",
      "200",
    );
    const scores = scored.filter((_, at) => at % 2 === 1).map(Number);
    expect([count, scores.length]).toEqual(
      Array(2).fill(documents.filter(({ note }) => note.includes("cat")).length),
    );
    expect(scores).toEqual(scores.toSorted((a, b) => b - a));
    // FT.INFO does not wait until a shard has indexed the keys that have just migrated to it.
    const info = await until("a complete index", async () => {
      const reply = await client.ask("FT.INFO", "json");
      return infoOf(reply, "indexing") === 0 && reply;
    });
    expect(infoOf(info, "num_docs")).toBe(documents.length);
  }
}

/** The distance of `v:n` from the origin is n squared. */
async function comparesNearest({ clients, one }) {
  const writes = Array.from({ length: 40 }, (_, n) => [
    "JSON.SET",
    `v:${n}`,
    "$",
    JSON.stringify({ n, v: [n, 0] }),
  ]);
  const create =
    "FT.CREATE v ON JSON PREFIX 1 v: SCHEMA $.n AS n NUMERIC $.v AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";
  const knn = "@n:[2 +inf]=>[KNN 5 @v $origin AS d]";
  const range = "@v:[VECTOR_RANGE 9 $origin]=>{$YIELD_DISTANCE_AS: d}";
  for (const client of [one, clients[2]]) {
    const ask = (command, query, line) =>
      client.ask(
        command,
        "v",
        query,
        ...line.split(" "),
        "PARAMS",
        "2",
        "origin",
        "\0".repeat(8),
        "DIALECT",
        "2",
      );
    await client.askAll([...writes, create.split(" ")]);
    expect(await ask("FT.SEARCH", knn, "RETURN 1 d LIMIT 3 9")).toEqual([
      5,
      "v:5",
      ["d", "25"],
      "v:6",
      ["d", "36"],
    ]);
    expect(await ask("FT.SEARCH", knn, "NOCONTENT SORTBY n DESC LIMIT 0 2")).toEqual([5, "v:6", "v:5"]);
    expect(await ask("FT.SEARCH", knn, "NOCONTENT SORTBY d DESC LIMIT 0 1")).toEqual([5, "v:6"]);
    expect(await ask("FT.SEARCH", knn, "LIMIT 0 0")).toEqual([5]);
    expect(await ask("FT.AGGREGATE", knn, "GROUPBY 0 REDUCE SUM 1 @d AS sum")).toEqual([1, ["sum", "90"]]);
    expect(await ask("FT.AGGREGATE", knn, "FILTER @n>4")).toEqual([
      2,
      ["d", "25", "n", "5"],
      ["d", "36", "n", "6"],
    ]);
    expect(await ask("FT.AGGREGATE", range, "SORTBY 2 @d DESC MAX 2")).toEqual([4, ["d", "9"], ["d", "4"]]);
    // Equal scores of the text query are ranked by key: v:10, v:11, v:3.
    const hybrid =
      "FT.HYBRID v SEARCH @n:[3,11] VSIM @v $origin KNN 2 K 9 FILTER @n:[2,99] COMBINE RRF 4 WINDOW 3 CONSTANT 1";
    const fused = await client.ask(
      ...`${hybrid} LOAD 2 @n @__score LIMIT 0 3 PARAMS 2 origin`.split(" "),
      "\0".repeat(8),
    );
    expect([fused[1], ...fused[3].map((row) => `${row[1]} ${row[3]}`)]).toEqual([
      5,
      "3 0.583333333333",
      "10 0.5",
      "2 0.5",
    ]);
    expect(await client.ask("FT.DROPINDEX", "v", "DD")).toBe("OK");
  }
}

/** Each command goes to another node than the one before it. */
async function changesDefinitions({ clients, shards }) {
  let turn = 0;
  const ask = (line) => clients[turn++ % clients.length].ask(...line.split(" "));
  const keys = [0, 1, 2].map((at) => shards.keyOn(at, "own"));
  for (let round = 0; round < sized({ quick: 1, long: 50 }); round++) {
    for (const key of keys) await ask(`HSET ${key} a 1 b 2 t ${key === keys[0] ? "cart" : "card"}`);
    expect(await ask("FT.CREATE own PREFIX 1 own: SCHEMA a NUMERIC")).toBe("OK");
    expect(await ask("FT.CREATE own SCHEMA a TAG")).toBe("-SEARCH_INDEX_EXISTS Index already exists");
    expect(await ask("FT.ALTER own SCHEMA ADD b NUMERIC t TEXT")).toBe("OK");
    expect(await ask("FT.AGGREGATE own * GROUPBY 0 REDUCE SUM 1 @b AS b")).toEqual([1, ["b", "6"]]);
    expect([await ask("FT.SYNUPDATE own g map card"), await ask("FT.DICTADD words care cars")]).toEqual([
      "OK",
      2,
    ]);
    expect([await ask("FT.SYNDUMP own"), await ask("FT.DICTDUMP words")]).toEqual([
      ["card", ["g"], "map", ["g"]],
      ["care", "cars"],
    ]);
    expect((await ask("FT.PROFILE own SEARCH QUERY map HIGHLIGHT RETURN 1 t LIMIT 0 1"))[0]).toEqual([
      2,
      expect.any(String),
      ["t", "<b>card</b>"],
    ]);
    expect(await ask("FT.DICTDEL words cars")).toBe(1);
    expect(await ask("FT.SPELLCHECK own carx|cart TERMS INCLUDE words")).toEqual([
      [
        "TERM",
        "carx",
        [
          [String(2 / 3), "card"],
          [String(1 / 3), "cart"],
          ["0", "care"],
        ],
      ],
    ]);
    expect(await ask("FT.DICTDEL words care")).toBe(1);
    expect(await ask("FT.ALIASADD name hash")).toBe("OK");
    expect(await ask("FT.ALIASUPDATE name own")).toBe("OK");
    expect(await ask("FT.SEARCH name * NOCONTENT")).toEqual([3, ...keys.toSorted()]);
    expect(await ask("FT._LIST")).toEqual(["hash", "json", "own"]);
    expect(await ask("FT.DROPINDEX own DD")).toBe("OK");
    expect(await ask("FT.SEARCH name *")).toBe(
      "-SEARCH_INDEX_NOT_FOUND Index not found: name: no such index",
    );
    expect(await ask(`EXISTS ${keys.join(" ")}`)).toBe(0);
  }
  const [, queued, executed] = await clients[1].askAll([["MULTI"], ["FT.SEARCH", "hash", "*"], ["EXEC"]]);
  expect([queued, executed]).toEqual([
    expect.stringContaining("transaction"),
    expect.stringContaining("EXECABORT"),
  ]);
  const script = "return redis.call('FT.AGGREGATE', 'hash', '*')";
  expect(await clients[1].ask("EVAL_RO", script, "0")).toContain("several shards");
}

async function checksPermissions({ clients, shards }) {
  await clients[0].ask("ACL", "SETUSER", "reader", "on", ">secret", "%R~hash:*", "+@all");
  const reader = await shards.nodes[2].connect();
  await until("the user exists", async () => (await reader.ask("AUTH", "reader", "secret")) === "OK");
  expect(await reader.ask("FT._LIST")).toEqual(["hash"]);
  expect(await reader.ask("FT.AGGREGATE", "hash", "*", "LIMIT", "0", "0")).toEqual([120]);
  for (const line of [
    "FT.AGGREGATE json *",
    "FT.SEARCH json *",
    "FT.INFO json",
    "FT.DROPINDEX json",
    "FT.DROPINDEX hash DD",
  ])
    expect(await reader.ask(...line.split(" "))).toStartWith("-NOPERM");
  const [, id] = await clients[2].ask("FT.AGGREGATE", "json", "*", "WITHCURSOR", "COUNT", "1");
  const read = ["FT.CURSOR", "READ", "json", String(id)];
  for (const other of [reader, clients[1]]) expect(await other.ask(...read)).toStartWith("-Cursor not found");
  expect(await clients[2].askAll([read, read.with(1, "DEL"), read.with(1, "DEL")])).toEqual([
    [[120, []], id],
    "OK",
    "-Cursor does not exist",
  ]);
}

const python = `
import json, sys, redis
from redis.commands.search import reducers
from redis.commands.search.aggregation import AggregateRequest, Asc
index = redis.Redis(port=int(sys.argv[1]), decode_responses=True).ft("hash")
request = AggregateRequest("*").group_by("@id", reducers.count().alias("c")).sort_by(Asc("@id"), max=200)
page = index.aggregate(request.cursor(count=50))
ids = [row[1] for row in page.rows]
while page.cursor.cid != 0:
    page = index.aggregate(page.cursor)
    ids += [row[1] for row in page.rows]
print(json.dumps(ids))`;

/** The first page is read in one protocol, and the others in the other. */
async function readsCursors({ port }, documents) {
  const socket = { host: "127.0.0.1", port };
  const both = await Promise.all([2, 3].map((RESP) => createClient({ socket, RESP }).connect()));
  const ids = documents.map(({ id }) => id);
  for (const [first, second] of [both, both.toReversed()]) {
    let page = await first.ft.aggregateWithCursor("json", "*", { LOAD: "@id", COUNT: 7 });
    const pages = [page.results];
    while (page.cursor !== 0)
      pages.push((page = await second.ft.cursorRead("json", page.cursor, { COUNT: 60 })).results);
    expect(pages.map(({ length }) => length)).toEqual([7, 60, 53]);
    expect(pages.flat().map(({ id }) => id)).toEqual(ids);
    const STEPS = [
      { type: "SORTBY", BY: { BY: "@id", DIRECTION: "DESC" }, MAX: 2 },
      { type: "GROUPBY", REDUCE: { type: "TOLIST", property: "@id", AS: "ids" } },
    ];
    const { total, results } = await first.ft.aggregate("hash", "*", { STEPS });
    expect([total, results[0].ids]).toEqual([1, ids.slice(-2)]);
  }
  for (const client of both) client.destroy();
  if (isLong && pythonWithRedis !== null) expect(await redisPy(python, String(port))).toEqual(ids);
}

async function worksInOtherModes(site) {
  for (const mode of [...sized({ quick: ["redirect"], long: ["redirect", "proxy", "auto"] }), "standalone"]) {
    for (const client of site.clients)
      expect(await client.ask("CONFIG", "SET", "follower-mode", mode)).toBe("OK");
    const [, , follower, other] = site.clients;
    expect(await follower.ask("FT.ALIASADD", mode, "hash")).toBe("OK");
    expect(await other.ask("FT.SEARCH", mode, "*", "LIMIT", "0", "0")).toEqual([120]);
    expect(await site.clients[4].ask("FT.ALIASDEL", mode)).toBe("OK");
    await compares(site, sized({ quick: 2, long: 30 }));
  }
}

async function comparesWhileMigrating(site) {
  const { shards } = site;
  for (let at = 0; at < sized({ quick: 1, long: 12 }); at++) {
    const state = { hasEnded: false };
    const migrating = shards.migrate([0, 2700], at % 3, (at + 1) % 3).finally(() => (state.hasEnded = true));
    while (!state.hasEnded) {
      await compares(site, 1);
      if (isLong) await changesDefinitionsOnce(site);
    }
    await migrating;
  }
  await compares(site, 2);
}

async function changesDefinitionsOnce({ clients, random }) {
  const ask = (line) => pick(random, clients).ask(...line.split(" "));
  expect(await ask("FT.CREATE brief PREFIX 1 hash: SCHEMA n NUMERIC")).toBe("OK");
  expect(await ask("FT.SEARCH brief * LIMIT 0 0")).toEqual([120]);
  expect(await ask("FT.DROPINDEX brief")).toBe("OK");
  expect(await ask("FT._LIST")).toEqual(["hash", "json"]);
}

async function reachesNewShard(site) {
  const added = await Cluster.form(site.place, 1, {
    prefix: "added-",
    flags: [...flags, "--follower-mode", "standalone"],
  });
  const client = await added.nodes[0].connect();
  expect(await client.ask("CLUSTER", "MEET", "127.0.0.1", String(site.shards.nodes[0].port))).toBe("OK");
  site.shards.shards.push(added);
  const state = { hasEnded: false };
  const migrating = site.shards.migrate([12_000, 14_000], 2, 3).finally(() => (state.hasEnded = true));
  while (!state.hasEnded) await changesDefinitionsOnce(site);
  await migrating;
  await compares({ ...site, clients: [client, ...site.clients] }, 20);
}

async function survivesFailures(site) {
  const { clients, shards } = site;
  expect(new Set(await shards.shards[1].digests()).size).toBe(1);
  const leader = await shards.shards[1].leader();
  const others = clients.filter((_, at) => shards.nodes[at] !== leader);
  await Promise.all([leader.kill(), compares({ ...site, clients: others }, sized({ quick: 4, long: 30 }))]);
  if (isLong) {
    const patient = await shards.nodes[0].connect();
    shards.shards[2].nodes[0].pause();
    expect(await patient.ask("FT.SEARCH", "hash", "*")).toStartWith("-TRYAGAIN");
  }
  await shards.shards[2].nodes[0].kill();
  await clients[0].ask("CONFIG", "SET", "leader-wait-timeout", "200");
  for (const line of ["FT.SEARCH hash *", "FT.AGGREGATE hash *", "FT.ALIASADD late hash"])
    expect(await clients[0].ask(...line.split(" "))).toStartWith("-TRYAGAIN");
}
