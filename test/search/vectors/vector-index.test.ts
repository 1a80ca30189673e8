// Vector searches beside plain arithmetic on all vectors.

import { expect, test } from "bun:test";
import { Budget } from "../../../src/base/budget.ts";
import { completed } from "../../../src/base/slices.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { listed } from "../../../src/search/query/matcher.ts";
import { elementTypeNames, elementTypes } from "../../../src/search/vectors/element-types.ts";
import { VectorIndex } from "../../../src/search/vectors/vector-index.ts";
import { VectorStore } from "../../../src/search/vectors/vector-store.ts";
import { long, sized } from "../../support/long-tests.ts";
import { clusteredVectors } from "./clustered-vectors.ts";

const dot = (one, other) => one.reduce((sum, element, at) => sum + element * other[at], 0);
const distances = {
  L2: (one, other) => one.reduce((sum, element, at) => sum + (element - other[at]) ** 2, 0),
  IP: (one, other) => 1 - dot(one, other),
  COSINE: (one, other) => 1 - dot(one, other) / Math.sqrt(dot(one, one) * dot(other, other)),
};
const documentsOf = (neighbours) => neighbours.map(({ document }) => document);
const budget = new Budget();
const byDistance = (one, other) => one.distance - other.distance;
const nearestIn = (index, query, options) => completed(index.nearest(query, options)).toSorted(byDistance);
const firstOf = (index, query, options) =>
  documentsOf(nearestIn(index, query, options).slice(0, options.count));
const evenBelow = (count) => listed(new Set(Array.from({ length: count / 2 }, (_, at) => 2 * at)), budget);

function vectorsOf(type, dimensions) {
  const next = clusteredVectors(dimensions, 3);
  const integer = (element) =>
    Math.max(-128, Math.min(127, Math.round(50 * element))) + (type === "UINT8" ? 128 : 0);
  return () =>
    next().map((element) => (type.includes("INT") ? integer(element) : elementTypes[type].nearest(element)));
}

test.each(elementTypeNames.flatMap((type) => Object.keys(distances).map((metric) => [type, metric])))(
  "FLAT on %s with %s equals a plain scan, over several banks",
  (type, metric) => {
    for (const dimensions of [3, 16, 70]) {
      const space = { type, metric, dimensions };
      const index = new VectorIndex(space, null, undefined, new VectorStore(space, false, 8192));
      const next = vectorsOf(type, dimensions);
      const all = new Map();
      for (let count = 0; count < 400; count++) {
        const document = (count * 7) % 150;
        completed(index.remove(document, new Budget()));
        all.set(document, Array.from({ length: count % 3 }, next));
        for (const vector of all.get(document)) index.add(document, vector);
      }
      const query = next();
      const expected = [...all]
        .map(([document, own]) => ({
          document,
          distance: Math.min(...own.map((each) => distances[metric](each, query))),
        }))
        .toSorted((one, other) => one.distance - other.distance);
      const found = nearestIn(index, query, { count: 10, ef: 0, among: null, budget });
      expect(documentsOf(found)).toEqual(documentsOf(expected.slice(0, 10)));
      expect(found[9].distance / expected[9].distance).toBeCloseTo(1, 3);
      const radius = (expected[19].distance + expected[20].distance) / 2;
      expect(new Set(completed(index.within(query, radius, budget)).keys())).toEqual(
        new Set(documentsOf(expected.slice(0, 20))),
      );
    }
  },
);

test("an exact search returns all documents that tie for the last place", () => {
  const index = new VectorIndex({ type: "FLOAT32", metric: "L2", dimensions: 1 }, null);
  for (const [document, element] of [3, 3, 2, 2, 0, 2, 5].entries())
    index.add(document, Float32Array.of(element));
  expect(
    documentsOf(nearestIn(index, Float32Array.of(0), { count: 2, ef: 0, among: null, budget })).toSorted(),
  ).toEqual([2, 3, 4, 5]);
});

long(test)(
  "HNSW keeps its recall while it is behind, with a filter, and after all vectors were replaced again and again",
  () => {
    const count = sized({ quick: 1200, long: 20_000 });
    const space = { type: "FLOAT32", metric: "COSINE", dimensions: 32 };
    const index = new VectorIndex(
      space,
      { m: 8, efConstruction: 60 },
      undefined,
      new VectorStore(space, true, sized({ quick: 2 ** 18, long: 2 ** 20 })),
    );
    const next = clusteredVectors(space.dimensions, 10);
    const random = new SeededRandom(1);
    const recall = (among = null) => {
      let hits = 0;
      for (const query of Array.from({ length: 50 }, next)) {
        const [found, exact] = [false, true].map((isExact) =>
          firstOf(index, query, { count: 10, ef: among ? 25 : 50, among, isExact, budget }),
        );
        hits += found.filter((document) => exact.includes(document)).length;
      }
      return hits / 500;
    };
    for (let document = 0; document < count; document++) index.add(document, next());
    expect(recall()).toBe(1);
    while (index.backlog > count / 2) index.maintain();
    expect(recall()).toBeGreaterThan(0.95);
    while (index.maintain());
    const { memoryBytes } = index;
    for (let change = 0; change < 2 * count; change++) {
      const document = random.below(count);
      completed(index.remove(document, new Budget()));
      index.add(document, next());
      if (change % 100 === 0) while (index.maintain());
    }
    expect(recall()).toBeGreaterThan(0.95);
    expect(recall(evenBelow(count))).toBeGreaterThan(0.95);
    expect(index.memoryBytes).toBeLessThan(1.5 * memoryBytes);
    for (let document = 3; document < count; document++) completed(index.remove(document, new Budget()));
    while (index.maintain());
    expect(
      documentsOf(nearestIn(index, next(), { count: 10, ef: 10, among: null, budget })).toSorted(),
    ).toEqual([0, 1, 2]);
  },
);

test.each(["FLOAT32", "FLOAT64"])(
  "distances of %s stay the same when a small store becomes a large one",
  (type) => {
    const store = new VectorStore({ type, metric: "L2", dimensions: 100 }, false);
    const next = clusteredVectors(100, 3);
    const between = () => [1, 2, 3].map((slot) => store.estimateBetween(0, slot));
    for (let slot = 0; slot < 4; slot++) store.put(slot, next());
    const small = between();
    expect(store.memoryBytes).toBeLessThan(10_000);
    for (let slot = 4; slot < 1000; slot++) store.put(slot, next());
    expect([between(), small.includes(0)]).toEqual([small, false]);
  },
);

test.each([
  ["FLOAT32", [1, 3, 0.1, 1e-30, 1e30]],
  ["FLOAT64", [1, 3, 0.1, 1e-300, 1e300]],
  ["FLOAT16", [1, 3, 2 ** -20, 1000]],
  ["BFLOAT16", [1, 3, 2 ** -120, 2 ** 120]],
  ["INT8", [1, 3, 63]],
])("COSINE of parallel %s vectors is exactly 0 or 2", (type, factors) => {
  for (const dimensions of [1, 3, 50, 4001]) {
    const index = new VectorIndex({ type, metric: "COSINE", dimensions }, null);
    const times = (factor) =>
      Float64Array.from({ length: dimensions }, (_, at) =>
        elementTypes[type].nearest(factor * (at % 3 ? 2 : 1)),
      );
    const signed = factors.flatMap((factor) => [factor, -factor]);
    for (const [document, factor] of signed.entries()) index.add(document, times(factor));
    for (const factor of factors)
      expect(
        [...completed(index.within(times(factor), 2, budget)).entries()].map(([, distance]) => distance),
      ).toEqual(signed.map((each) => (each > 0 ? 0 : 2)));
  }
});
