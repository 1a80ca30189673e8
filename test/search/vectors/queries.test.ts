// KNN and range queries through FT.SEARCH. After random writes they equal plain arithmetic on the keys.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { indexesOf } from "../../../src/search/indexes.ts";
import { sized } from "../../support/long-tests.ts";
import { NodeState, redisDefaults } from "../node-state.ts";
import {
  blobOf,
  expectVectorsAsScan,
  randomVectorWrite,
  vectorDefinitions,
  vectorField,
} from "./random-vectors.ts";

const seed = Number(process.env["SEED"] ?? 1);
const search = (node, index, query, blob, ...options) =>
  node.ask(["FT.SEARCH", index, query, "PARAMS", "2", "q", blob, "DIALECT", "2", ...options]);
const infoOf = (node, name) => {
  const info = node.ask(["FT.INFO", "i"]);
  return info[info.indexOf(name) + 1];
};

test.each(["FLAT", "HNSW"])(`%s queries equal a scan after random writes (SEED=${seed})`, (algorithm) => {
  const random = new SeededRandom(seed);
  const node = new NodeState();
  for (const definition of vectorDefinitions(algorithm)) node.ask(definition);
  let found = 0;
  for (let round = 0; round < sized({ quick: 40, long: 3000 }); round++) {
    for (let count = 0; count < 30; count++) node.ask(randomVectorWrite(random));
    node.pass(random.below(10));
    for (const { contents } of indexesOf(node.keyspace).all)
      for (let count = random.below(10); count > 0; count--) contents.maintainGraphs();
    found += expectVectorsAsScan(random, [node.ask]);
  }
  expect(found).toBeGreaterThan(100);
});

test("a write that leaves the vector as it is does not change the graph", () => {
  const node = new NodeState();
  node.ask(["FT.CREATE", "i", "SCHEMA", "v", ...vectorField("HNSW")]);
  node.ask(["HSET", "k", "v", blobOf([1, 2])]);
  expect(infoOf(node, "vector_graph_backlog")).toBe(1);
  indexesOf(node.keyspace).all[0].contents.maintainGraphs();
  node.ask(["HSET", "k", "other", "x"]);
  expect(infoOf(node, "vector_graph_backlog")).toBe(0);
  node.ask(["HSET", "k", "v", blobOf([1, 3])]);
  expect(infoOf(node, "vector_graph_backlog")).toBe(2);
});

test("invalid vectors, attributes and definitions are refused", () => {
  const node = new NodeState();
  node.queryDefaults = redisDefaults;
  const blob = blobOf([0, 0]);
  expect(node.ask(["FT.CREATE", "i", "SCHEMA", "v", ...vectorField("HNSW", "FLOAT32", "M", "1")])).toContain(
    "between 2 and 128",
  );
  node.ask(["FT.CREATE", "i", "SCHEMA", "v", ...vectorField("FLAT")]);
  for (const value of ["short", blobOf([1, NaN]), blobOf([1, 2, 3])]) node.ask(["HSET", value, "v", value]);
  expect([infoOf(node, "num_docs"), infoOf(node, "hash_indexing_failures")]).toEqual([0, 3]);
  expect(search(node, "i", "*=>[KNN 1 @v $q]", "abc")).toContain("blob size (3) does not match");
  expect(search(node, "i", "*=>[KNN 1 @v $q]", blobOf([0, Infinity]))).toContain("infinite or NaN");
  expect(search(node, "i", "*=>[KNN 1 @v $q EF_RUNTIME 5]", blob)).toContain("Invalid option");
  expect(search(node, "i", "*=>[KNN 1 @v $q HYBRID_POLICY OTHER]", blob)).toContain("invalid hybrid policy");
  expect(search(node, "i", "@v:[VECTOR_RANGE -1 $q]", blob)).toContain("negative radius");
  expect(search(node, "i", "@v:[VECTOR_RANGE 1 $q]=>{$SPEED: 1}", blob)).toContain("attribute speed");
  expect(search(node, "i", "*=>[KNN 1 @v $q AS v]", blob)).toContain("`v` already exists in schema");
  expect(search(node, "i", "*=>[KNN 1 @v $q AS a]=>{$YIELD_DISTANCE_AS: b}", blob)).toContain("twice");
  expect(search(node, "i", "*=>[KNN 1 @v $q]=>{$SHARD_K_RATIO: 2}", blob)).toContain("at most 1 (got 2)");
});

test("a scan of vectors ends at the time limit", () => {
  const node = new NodeState();
  node.ask(["FT.CREATE", "i", "SCHEMA", "v", ...vectorField("FLAT")]);
  for (let count = 0; count < 6000; count++) node.ask(["HSET", `k${count}`, "v", blobOf([count, 0])]);
  expect(search(node, "i", "*=>[KNN 1 @v $q]", blobOf([7, 0]), "NOCONTENT")).toEqual([1, "k7"]);
  node.tickMs = 2000;
  expect(search(node, "i", "*=>[KNN 1 @v $q]", blobOf([7, 0]))).toStartWith("-Timeout limit");
});
