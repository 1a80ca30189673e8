// The HNSW graph: its estimates, its pauses, and its state in forks and files.

import { expect, test } from "bun:test";
import { Budget } from "../../../src/base/budget.ts";
import { completed } from "../../../src/base/slices.ts";
import { Generations } from "../../../src/search/storage/generations.ts";
import { fork, record, restore } from "../../../src/search/storage/image.ts";
import { VectorIndex } from "../../../src/search/vectors/vector-index.ts";
import { VectorStore } from "../../../src/search/vectors/vector-store.ts";
import { clusteredVectors } from "./clustered-vectors.ts";

const space = { type: "FLOAT32", metric: "L2", dimensions: 64 };
const graph = { m: 8, efConstruction: 40 };
const options = { count: 10, ef: 30, among: null, budget: new Budget() };
const count = 1200;
const firstOf = (found) => found.toSorted((one, other) => one.distance - other.distance).slice(0, 10);
const hitsIn = (found, exact) =>
  firstOf(found).filter((one) => exact.some((other) => Bun.deepEquals(one, other))).length;

test.each(["L2", "IP", "COSINE"])(
  "%s estimates are near the distances, also for vectors that bytes cannot tell apart",
  (metric) => {
    const next = clusteredVectors(space.dimensions, 2);
    for (const change of [(x) => x, (x) => 1000 + x, (x) => 1e-35 * x, () => 0]) {
      const store = new VectorStore({ ...space, metric }, true);
      for (let slot = 0; slot < 50; slot++) store.put(slot, next().map(change));
      store.setQuery(next().map(change));
      const distances = Array.from({ length: 50 }, (_, slot) => store.distanceTo(slot));
      const errorMax = (Math.max(...distances) - Math.min(...distances)) / 50;
      for (const [slot, distance] of distances.entries())
        expect(Math.abs(store.estimateTo(slot) - distance)).toBeLessThanOrEqual(errorMax);
    }
  },
);

test("searches that pause find the neighbours of their fork while others run and all vectors are replaced", () => {
  const next = clusteredVectors(space.dimensions, 5);
  const generations = new Generations();
  const old = new VectorIndex(space, graph, generations);
  for (let document = 0; document < count; document++) old.add(document, next());
  while (old.backlog > count / 2) old.maintain();
  const release = generations.retain();
  const index = new VectorIndex(space, graph, generations);
  fork(old, index);
  generations.newest++;
  for (let document = 0; document < count; document++) completed(index.remove(document, new Budget()));
  let searches = Array.from({ length: 20 }, () => {
    const [query, budget] = [next(), new Budget()];
    return { budget, work: old.nearest(query, { ...options, budget }), query };
  });
  let [hits, document, stepsMax] = [0, 0, 0];
  while (searches.length > 0)
    searches = searches.filter(({ budget, query, work }) => {
      const { spentSteps } = budget;
      budget.beginSlice(() => 0, 1, 300);
      const { done, value } = work.next();
      budget.endSlice();
      stepsMax = Math.max(stepsMax, budget.spentSteps - spentSteps);
      if (done) hits += hitsIn(value, completed(old.nearest(query, { ...options, isExact: true })));
      if (document < count && index.maintain()) index.add(document++, next());
      index.maintain();
      return !done;
    });
  expect([hits > 190, stepsMax < 1000]).toEqual([true, true]);
  release();
  while (index.maintain());
  expect(index.backlog).toBe(0);
});

test("an expensive change takes several calls, and a file from between them restores a usable graph", () => {
  const wide = { ...space, dimensions: 16_384 };
  const index = new VectorIndex(wide, { m: 64, efConstruction: 200 });
  const vectorOf = (document) => new Float32Array(wide.dimensions).fill(1, 0, 100 * document);
  let document = 0;
  for (; index.backlog === 0; index.maintain()) index.add(document, vectorOf(document++));
  const restored = copyOf(index, new VectorIndex(wide, { m: 64, efConstruction: 200 }));
  while (restored.maintain());
  expect([restored.size, restored.backlog]).toEqual([document, 0]);
});

test("a restored index has the same graph", () => {
  const next = clusteredVectors(space.dimensions, 5);
  const index = new VectorIndex(space, graph);
  for (let document = 0; document < count; document++) index.add(document, next());
  while (index.backlog > 20) index.maintain();
  for (let document = 0; document < 20; document++) completed(index.remove(50 * document, new Budget()));
  const both = [index, copyOf(index, new VectorIndex(space, graph))];
  for (const query of Array.from({ length: 50 }, next)) {
    const [found, same] = both.map((each) => [each.backlog, completed(each.nearest(query, options))]);
    expect(same).toEqual(found);
    for (const each of both) each.maintain();
  }
});

/** As through a file. */
function copyOf(source, target) {
  const { pageLists, regions, ...rest } = record(source, null);
  const copied = pageLists.map((pages) => pages.map((page) => page.slice()));
  for (const [at, region] of restore(target, { ...rest, pageLists: copied }).entries())
    region().set(regions[at]());
  return target;
}
