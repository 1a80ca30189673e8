// KNN and range queries through FT.SEARCH. After random writes they equal plain arithmetic on the keys.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { indexesOf } from "../../../src/search/indexes.ts";
import { sized } from "../../support/long-tests.ts";
import { NodeState } from "../node-state.ts";
import { pick } from "../random-writes.ts";

const seed = Number(process.env["SEED"] ?? 1);
const blobOf = (elements, Type = Float32Array) => Buffer.from(Type.from(elements).buffer).toString("latin1");
const field = (algorithm, type = "FLOAT32", ...tuning) =>
  ["VECTOR", algorithm, String(6 + tuning.length), "TYPE", type, "DIM", "2", "DISTANCE_METRIC", "L2"].concat(
    tuning,
  );
const search = (node, index, query, blob, ...options) =>
  node.ask(["FT.SEARCH", index, query, "PARAMS", "2", "q", blob, "DIALECT", "2", ...options]);
const replyOf = (some) => [some.length, ...some.flatMap(([name, d]) => [name, ["d", String(d)]])];
const infoOf = (node, name) => {
  const info = node.ask(["FT.INFO", "i"]);
  return info[info.indexOf(name) + 1];
};

/** The visible keys of one type, with their tag and their valid vectors. */
function scan(node, type) {
  return node.ask(["KEYS", "*"]).flatMap((key) => {
    if (node.ask(["TYPE", key]) !== type) return [];
    if (type !== "hash") return Object.assign(JSON.parse(node.ask(["JSON.GET", key])), { key });
    const [tag, blob] = node.ask(["HMGET", key, "tag", "v"]);
    const bytes = Uint8Array.from(Buffer.from(blob ?? "", "latin1"));
    return { key, tag, vectors: bytes.length === 8 ? [[...new Float32Array(bytes.buffer)]] : [] };
  });
}

test.each(["FLAT", "HNSW"])(
  `%s queries equal a scan after random writes (SEED=${seed})`,
  (algorithm) => {
    const random = new SeededRandom(seed);
    const node = new NodeState();
    node.ask(["FT.CREATE", "hash", "SCHEMA", "tag", "TAG", "v", ...field(algorithm)]);
    const paths = ["$.tag", "AS", "tag", "TAG", "$.vectors[*]", "AS", "v"];
    node.ask(["FT.CREATE", "json", "ON", "JSON", "SCHEMA", ...paths, ...field(algorithm, "FLOAT64")]);
    const key = () => `k${random.below(60)}`;
    const tag = () => pick(random, ["a", "b", "c"]);
    // Small integers, so that distances are exact and often equal.
    const point = () => [random.below(7) - 3, random.below(7) - 3];
    const writes = [
      () => ["HSET", key(), "tag", tag(), "v", blobOf(point())],
      () => ["HSET", key(), pick(random, ["tag", "v"]), tag()],
      () => [
        "JSON.SET",
        key(),
        "$",
        JSON.stringify({ tag: tag(), vectors: Array.from({ length: random.below(3) }, point) }),
      ],
      () => ["JSON.SET", key(), "$.vectors[0]", JSON.stringify(point())],
      () => ["RENAME", key(), key()],
      () => ["PEXPIRE", key(), String(random.below(40))],
    ];
    let found = 0;
    for (let round = 0; round < sized({ quick: 40, long: 3000 }); round++) {
      for (let count = 0; count < 30; count++) node.ask(pick(random, writes)());
      node.pass(random.below(10));
      for (const { contents } of indexesOf(node.keyspace).all)
        for (let count = random.below(10); count > 0; count--) contents.maintainGraphs();
      for (const [index, type, Type] of [
        ["hash", "hash", Float32Array],
        ["json", "ReJSON-RL", Float64Array],
      ]) {
        const [[x, y], wanted, count, radius] = [
          point(),
          pick(random, ["a", null]),
          random.below(8),
          random.below(9),
        ];
        const rows = scan(node, type)
          .filter((each) => each.vectors.length > 0 && (wanted === null || each.tag === wanted))
          .map((each) => [each.key, Math.min(...each.vectors.map(([a, b]) => (a - x) ** 2 + (b - y) ** 2))])
          .toSorted(([one, near], [other, far]) => near - far || (one < other ? -1 : 1));
        const ask = (query) =>
          search(
            node,
            index,
            query,
            blobOf([x, y], Type),
            "RETURN",
            "1",
            "d",
            "SORTBY",
            "d",
            "LIMIT",
            "0",
            "99",
          );
        const filter = wanted === null ? "" : `@tag:{${wanted}}`;
        expect(ask(`${filter || "*"}=>[KNN ${count} @v $q AS d]`)).toEqual(replyOf(rows.slice(0, count)));
        expect(ask(`${filter} @v:[VECTOR_RANGE ${radius} $q]=>{$YIELD_DISTANCE_AS: d}`)).toEqual(
          replyOf(rows.filter(([, distance]) => distance <= radius)),
        );
        found += rows.length;
      }
    }
    expect(found).toBeGreaterThan(100);
  },
  120_000,
);

test("a write that leaves the vector as it is does not change the graph", () => {
  const node = new NodeState();
  node.ask(["FT.CREATE", "i", "SCHEMA", "v", ...field("HNSW")]);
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
  const blob = blobOf([0, 0]);
  expect(node.ask(["FT.CREATE", "i", "SCHEMA", "v", ...field("HNSW", "FLOAT32", "M", "1")])).toContain(
    "between 2 and 128",
  );
  node.ask(["FT.CREATE", "i", "SCHEMA", "v", ...field("FLAT")]);
  for (const value of ["short", blobOf([1, NaN]), blobOf([1, 2, 3])]) node.ask(["HSET", value, "v", value]);
  expect([infoOf(node, "num_docs"), infoOf(node, "hash_indexing_failures")]).toEqual([0, 3]);
  expect(search(node, "i", "*=>[KNN 1 @v $q]", "abc")).toContain("blob size (3) does not match");
  expect(search(node, "i", "*=>[KNN 1 @v $q]", blobOf([0, Infinity]))).toContain("infinite or NaN");
  expect(search(node, "i", "*=>[KNN 1 @v $q EF_RUNTIME 5]", blob)).toContain("EF_RUNTIME");
  expect(search(node, "i", "*=>[KNN 1 @v $q HYBRID_POLICY OTHER]", blob)).toContain("OTHER is not supported");
  expect(search(node, "i", "@v:[VECTOR_RANGE -1 $q]", blob)).toContain("negative radius");
  expect(search(node, "i", "@v:[VECTOR_RANGE 1 $q]=>{$SPEED: 1}", blob)).toContain("SPEED");
});

test("a scan of vectors ends at the time limit", () => {
  const node = new NodeState();
  node.ask(["FT.CREATE", "i", "SCHEMA", "v", ...field("FLAT")]);
  for (let count = 0; count < 6000; count++) node.ask(["HSET", `k${count}`, "v", blobOf([count, 0])]);
  expect(search(node, "i", "*=>[KNN 1 @v $q]", blobOf([7, 0]), "NOCONTENT")).toEqual([1, "k7"]);
  node.tickMs = 2000;
  expect(search(node, "i", "*=>[KNN 1 @v $q]", blobOf([7, 0]))).toStartWith("-Timeout limit");
});
