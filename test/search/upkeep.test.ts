// What an index shows and keeps in special states, and its limits.

import { expect, test } from "bun:test";
import { Budget } from "../../src/base/budget.ts";
import { completed } from "../../src/base/slices.ts";
import { keySlot } from "../../src/base/key-slot.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { transactionArgs } from "../../src/engine/transactions/codec.ts";
import { stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { indexesOf } from "../../src/search/indexes.ts";
import { OrderedIds } from "../../src/search/storage/ordered-ids.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { NodeState } from "./node-state.ts";

function nodeWith(count, valuesOf = (at) => ["t", `word${at} all`, "g", `tag${at}`, "n", String(at)]) {
  const node = new NodeState();
  node.ask(["FT.CREATE", "i", "SCHEMA", "t", "TEXT", "SORTABLE", "g", "TAG", "n", "NUMERIC"]);
  for (let at = 0; at < count; at++) node.ask(["HSET", `k${at}`, ...valuesOf(at)]);
  return node;
}

const totalOf = (node, query = "*") => node.ask(["FT.SEARCH", "i", query, "LIMIT", "0", "0"])[0];

function infoOf(node, name) {
  const info = node.ask(["FT.INFO", "i"]);
  return info[info.indexOf(name) + 1];
}

test("keys that have expired but are not freed yet, and evicted ones, are not found or counted", () => {
  const node = nodeWith(1201);
  for (let at = 1; at < 1201; at++) node.ask(["PEXPIRE", `k${at}`, "5"]);
  expect(totalOf(node)).toBe(1201);
  node.pass(5);
  expect(node.ask(["DBSIZE"])).toBe(201);
  expect([totalOf(node), totalOf(node, "-none"), infoOf(node, "num_docs")]).toEqual([1, 1, 1]);
  expect(node.ask(["FT.TAGVALS", "i", "g"])).toEqual(["tag0"]);
  node.keyspace.db(0).evict("k0", Infinity);
  expect(totalOf(node)).toBe(0);
});

test("keys count only while their slot is this shard's, and a query is refused while slots are handed over", () => {
  const node = nodeWith(2);
  const [own, other] = ["k0", "k1"].map(keySlot);
  const shard = Shard.bootstrap("a", [{ first: own, last: own }]);
  node.keyspace.shard = shard;
  expect(node.ask(["FT.SEARCH", "i", "all", "NOCONTENT"])).toEqual([1, "k0"]);
  shard.table.set(other, "a", 5);
  expect(totalOf(node)).toBe(2);
  shard.addOutgoing({ id: "m", target: "b", slots: [{ first: own, last: own }], epoch: 6, stage: "fenced" });
  expect(node.ask(["FT.SEARCH", "i", "all"])).toStartWith("-TRYAGAIN");
});

test("endless updates with new keys, words and numbers take no more memory", () => {
  const node = nodeWith(0);
  const bytes = Array.from({ length: 12 }, (_, round) => {
    for (let at = 0; at < 300; at++) {
      const id = 10_000 + round * 300 + at;
      node.ask(["DEL", `k${id - 300}`]);
      node.ask(["HSET", `k${id}`, "t", `w${id}ing x${id}`, "g", `g${id}`, "n", String(id)]);
    }
    expect(totalOf(node)).toBe(300);
    return indexesOf(node.keyspace).bytes;
  });
  // The order of terms may take a block more or less.
  expect(bytes[11]).toBeLessThan(bytes[2] * 1.05);
});

test("OrderedIds keeps its order while blocks split and merge", () => {
  const random = new SeededRandom(1);
  const ordered = new OrderedIds((id, other) => id - other);
  const inside = new Set();
  for (const addedPercent of [90, 5, 60, 0]) {
    for (let count = 0; count < 12_000; count++) {
      const id = random.below(3000);
      const isAdded = random.below(100) < addedPercent;
      if (isAdded && !inside.has(id)) ordered.add(id);
      if (isAdded) inside.add(id);
      else if (inside.delete(id)) ordered.remove(id);
    }
    const range = [100, 2900].map((bound) => ordered.find((id) => id < bound));
    const listed = [];
    completed(ordered.forEach(...range, new Budget(), (id) => listed.push(id)));
    expect(listed).toEqual(
      [...inside].filter((id) => id >= 100 && id < 2900).sort((one, other) => one - other),
    );
    expect(ordered.count(...range)).toBe(listed.length);
  }
});

test("scores are BM25 with k1 = 1.2 and b = 0.75", () => {
  const texts = ["fox fox dog", "dog", "cat dog bird fish"];
  const node = nodeWith(3, (at) => ["t", texts[at]]);
  const [, key, score] = node.ask(["FT.SEARCH", "i", "fox", "WITHSCORES", "NOCONTENT"]);
  const wanted = (Math.log(1 + 2.5 / 1.5) * 2 * 2.2) / (2 + 1.2 * (0.25 + (0.75 * 3) / (8 / 3)));
  // As in Redis, k1 has single precision.
  expect([key, Number(score)]).toEqual(["k0", expect.closeTo(wanted, 7)]);
  expect(node.ask(["FT.SEARCH", "i", "dog", "NOCONTENT"])).toEqual([3, "k1", "k0", "k2"]);
});

test("a logged command cannot read an index, and indexes are no part of the replicated state", () => {
  const [node, other] = [nodeWith(3), nodeWith(3)];
  const calls = [{ dbIndex: 0, args: ["FT.SEARCH", "i", "*", "LIMIT", "0", "0"] }];
  expect(node.ask(transactionArgs([], calls, false))).toEqual([[3]]);
  expect(node.ask(transactionArgs([], calls, true))).toMatch(/^-EXECABORT .* that may write/);
  const script = ["EVAL", "return redis.call('FT.SEARCH', 'i', '*')", "0"];
  for (const each of [node, other]) expect(each.ask(script)).toContain("that may write");
  expect(node.ask(script.with(0, "EVAL_RO"))[0]).toBe(3);
  expect([stateDigest(node.keyspace), node.keyspace.dataBytes]).toEqual([
    stateDigest(other.keyspace),
    other.keyspace.dataBytes,
  ]);
  other.ask(["FT.ALIASADD", "alias", "i"]);
  expect(stateDigest(other.keyspace)).not.toBe(stateDigest(node.keyspace));
  expect(other.keyspace.dataBytes).toBeGreaterThan(node.keyspace.dataBytes);
});

test("what is beyond a limit is refused, and nothing is answered in part", () => {
  const node = nodeWith(1, () => ["t", Array.from({ length: 2000 }, (_, at) => `w${at}`).join(" ")]);
  const search = (...args) => node.ask(["FT.SEARCH", "i", ...args]);
  expect(search(`${"(".repeat(200)}a${")".repeat(200)}`)).toContain("levels of nesting");
  expect(search("-".repeat(100_000))).toContain("levels of nesting");
  expect(search("x ".repeat(10_001))).toContain("10000 clauses");
  expect(search("x".repeat(2 ** 20 + 1))).toContain("limited to 1048576 bytes");
  expect(search("$p $p", "PARAMS", "2", "p", "x".repeat(2 ** 19), "DIALECT", "2")).toContain(
    "limited to 1048576 bytes",
  );
  expect(search("w1* ".repeat(226))).toContain("more than 250000 terms");
  const manyFields = Array.from({ length: 1025 }, (_, at) => [`f${at}`, "TAG"]).flat();
  expect(node.ask(["FT.CREATE", "wide", "SCHEMA", ...manyFields])).toContain("limited to 1024 fields");
  expect(totalOf(node, "*99*")).toBe(1);
  node.tickMs = 10;
  expect(search("*99*", "TIMEOUT", "5")).toStartWith("-Timeout limit was reached");
  for (let at = 0; at < 300; at++) node.ask(["HSET", `more${at}`, "n", "1"]);
  expect(search("*")).toStartWith("-TRYAGAIN the index i is still being built or updated");
});

test("there can be many indexes, up to a limit on all their fields; below feature level 15 only 256", () => {
  const node = nodeWith(0);
  const create = (name, fields) =>
    node.ask(["FT.CREATE", name, "PREFIX", "1", `${name}:`, "SCHEMA", ...fields]);
  for (let at = 0; at < 255; at++) expect(create(`i${at}`, ["a", "TAG"])).toBe("OK");
  node.keyspace.level = 14;
  expect(create("more", ["a", "TAG"])).toBe("-ERR a cluster is limited to 256 indexes");
  node.keyspace.level = 15;
  expect([create("more", ["a", "TAG"]), node.ask(["HSET", "more:1", "a", "x"])]).toEqual(["OK", 1]);
  expect(["more", "i1"].map((name) => node.ask(["FT.SEARCH", name, "@a:{x}", "NOCONTENT"]))).toEqual([
    [1, "more:1"],
    [0],
  ]);
  const wide = Array.from({ length: 1024 }, (_, at) => [`f${at}`, "TAG"]).flat();
  for (let at = 0; at < 255; at++)
    node.keyspace.definitions.set("index", `w${at}`, JSON.stringify([["SCHEMA", ...wide]]));
  expect(create("wide", wide)).toBe("-ERR a cluster is limited to 262144 fields in all indexes");
});

test("a document with an invalid value is left out, and FT.INFO names it", () => {
  const node = nodeWith(2);
  node.ask(["HSET", "k1", "n", "many"]);
  expect([
    infoOf(node, "num_docs"),
    infoOf(node, "hash_indexing_failures"),
    infoOf(node, "indexing"),
  ]).toEqual([1, 1, 0]);
  expect(infoOf(node, "Index Errors")).toContain("k1");
});
