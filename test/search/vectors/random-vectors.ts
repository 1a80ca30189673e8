// Two vector indexes on keys that begin with `k`, random writes to them, and the comparison of queries with arithmetic on those keys.
// Elements are small integers, so that distances are exact and often equal.

import { expect } from "bun:test";
import { pick } from "../random-writes.ts";

export const blobOf = (elements, Type = Float32Array) =>
  Buffer.from(Type.from(elements).buffer).toString("latin1");

export function vectorField(algorithm, type = "FLOAT32", ...tuning) {
  const attributes = [...`TYPE ${type} DIM 2 DISTANCE_METRIC L2`.split(" "), ...tuning];
  return ["VECTOR", algorithm, String(attributes.length), ...attributes];
}

export function vectorDefinitions(algorithm) {
  const onHashes = "FT.CREATE hash-vectors PREFIX 1 k SCHEMA tag TAG v";
  const onJson = "FT.CREATE json-vectors ON JSON PREFIX 1 k SCHEMA $.tag AS tag TAG $.vectors[*] AS v";
  return [
    [...onHashes.split(" "), ...vectorField(algorithm)],
    [...onJson.split(" "), ...vectorField(algorithm, "FLOAT64")],
  ];
}

const pointOf = (random) => [random.below(7) - 3, random.below(7) - 3];

export function randomVectorWrite(random) {
  const key = () => `k${random.below(60)}`;
  const tag = pick(random, ["a", "b", "c"]);
  const vectors = Array.from({ length: random.below(3) }, () => pointOf(random));
  return pick(random, [
    ["HSET", key(), "tag", tag, "v", blobOf(pointOf(random))],
    ["HSET", key(), pick(random, ["tag", "v"]), tag],
    ["JSON.SET", key(), "$", JSON.stringify({ tag, vectors })],
    ["JSON.SET", key(), "$.vectors[0]", JSON.stringify(pointOf(random))],
    ["RENAME", key(), key()],
    ["PEXPIRE", key(), String(random.below(40))],
  ]);
}

/** The visible keys of one type, with their tag and their valid vectors. */
function scan(ask, type) {
  return ask(["KEYS", "k*"]).flatMap((key) => {
    if (ask(["TYPE", key]) !== type) return [];
    if (type !== "hash") return Object.assign(JSON.parse(ask(["JSON.GET", key])), { key });
    const [tag, blob] = ask(["HMGET", key, "tag", "v"]);
    const bytes = Uint8Array.from(Buffer.from(blob ?? "", "latin1"));
    return { key, tag, vectors: bytes.length === 8 ? [[...new Float32Array(bytes.buffer)]] : [] };
  });
}

const replyOf = (rows) => [rows.length, ...rows.flatMap(([key, distance]) => [key, ["d", String(distance)]])];
const options = "DIALECT 2 RETURN 1 d SORTBY d LIMIT 0 99".split(" ");
const indexes = [
  ["hash-vectors", "hash", Float32Array],
  ["json-vectors", "ReJSON-RL", Float64Array],
];

/** Asks each of `askers` a KNN and a range query on each index. Returns the number of candidates. */
export function expectVectorsAsScan(random, askers) {
  let found = 0;
  for (const [index, type, Type] of indexes) {
    const [x, y] = pointOf(random);
    const [wanted, count, radius] = [pick(random, ["a", null]), random.below(8), random.below(9)];
    const rows = scan(askers[0], type)
      .filter(({ tag, vectors }) => vectors.length > 0 && (wanted === null || tag === wanted))
      .map(({ key, vectors }) => [key, Math.min(...vectors.map(([a, b]) => (a - x) ** 2 + (b - y) ** 2))])
      .toSorted(([one, near], [other, far]) => near - far || (one < other ? -1 : 1));
    const filter = wanted === null ? "" : `@tag:{${wanted}}`;
    const rest = ["PARAMS", "2", "q", blobOf([x, y], Type), ...options];
    const nearest = `${filter || "*"}=>[KNN ${count} @v $q AS d]`;
    const range = `${filter} @v:[VECTOR_RANGE ${radius} $q]=>{$YIELD_DISTANCE_AS: d}`;
    const within = rows.filter(([, distance]) => distance <= radius);
    for (const ask of askers) {
      expect(ask(["FT.SEARCH", index, nearest, ...rest])).toEqual(replyOf(rows.slice(0, count)));
      expect(ask(["FT.SEARCH", index, range, ...rest])).toEqual(replyOf(within));
    }
    found += rows.length;
  }
  return found;
}
