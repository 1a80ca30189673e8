// A query that runs in slices, between writes and other queries, gives the reply that it would have given at once.

import { expect, test } from "bun:test";
import { Budget } from "../../src/base/budget.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { completed, sortInSlices } from "../../src/base/slices.ts";
import { indexesOf } from "../../src/search/indexes.ts";
import { sized } from "../support/long-tests.ts";
import { NodeState } from "./node-state.ts";
import { expectSameAsScan, scanDocuments } from "./plain-scan.ts";
import { definitions, pick, randomWrite } from "./random-writes.ts";
import { expectVectorsAsScan, randomVectorWrite, vectorDefinitions } from "./vectors/random-vectors.ts";

const seed = Number(process.env["SEED"] ?? 1);
const loading = [
  "FT.SEARCH hash * LIMIT 0 100 SORTBY body",
  "FT.SEARCH json -run LIMIT 0 100 WITHSCORES",
  "FT.AGGREGATE hash * LOAD *",
  "FT.AGGREGATE json * LOAD 1 @code GROUPBY 1 @code REDUCE TOLIST 1 @body REDUCE QUANTILE 2 @n 0.5",
  "FT.TAGVALS hash tag",
].map((line) => line.split(" "));

test(`overlapping queries see the state at their start (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const node = new NodeState();
  for (const definition of [...Object.values(definitions), ...vectorDefinitions("HNSW")])
    node.ask(definition);
  const write = () => {
    const args = random.below(3) === 0 ? randomVectorWrite(random) : randomWrite(random, 25);
    if (args[0] !== "SWAPDB") node.ask(args);
    node.pass(random.below(5));
    for (const index of indexesOf(node.keyspace).all) {
      index.advance(() => 0, 1, random.below(3));
      index.maintainGraphs(() => 0, 1, random.below(2));
    }
  };
  const running = new Set();
  const ask = (args) => {
    const expected = node.ask(args);
    if (args[0].startsWith("FT."))
      running.add({ args, expected, next: node.begin(args, 1 + random.below(600)) });
    return expected;
  };
  let pauseCount = 0;
  for (let count = 0; count < 200; count++) write();
  for (let rounds = sized({ quick: 12, long: 1000 }); rounds > 0 || running.size > 0; write()) {
    if (random.below(10) === 0 && rounds-- > 0) {
      const index = pick(random, ["hash", "json"]);
      expectSameAsScan(random, [ask], index, scanDocuments(node.ask, index));
      expectVectorsAsScan(random, [ask]);
      ask(pick(random, loading));
    }
    for (const query of running) {
      const reply = query.next();
      pauseCount++;
      if (reply !== undefined && running.delete(query))
        expect([query.args, reply]).toEqual([query.args, query.expected]);
    }
  }
  expect(pauseCount).toBeGreaterThan(400);
  const generations = indexesOf(node.keyspace).all.map(({ contents }) => contents.generations);
  expect(generations.map(({ newest, oldestRead }) => [newest > 0, oldestRead])).toEqual(
    generations.map(() => [true, Infinity]),
  );
});

test.each([["FLUSHALL"], ["SWAPDB", "0", "1"]].map((args) => [args]))(
  "a query reads the documents that it began with after %s",
  (args) => {
    const node = new NodeState();
    node.ask(["FT.CREATE", "i", "SCHEMA", "n", "NUMERIC"]);
    for (let at = 0; at < 20; at++) node.ask(["HSET", `k${at}`, "n", "1"]);
    const next = node.begin(["FT.SEARCH", "i", "*"], 10);
    node.ask(args);
    let reply = next();
    while (!reply) reply = next();
    expect([reply[0], reply.length, reply[2]]).toEqual([20, 21, ["n", "1"]]);
  },
);

test.each([12, 16, 17, 40])(
  "sortInSlices takes the same steps for %d items, also once it is compiled",
  (count) => {
    const items = Array.from({ length: count }, (_, at) => [(at * 7 + 3) % 13, at]);
    const expected = items.toSorted(([one], [other]) => one - other);
    const stepCounts = new Set();
    let sorted;
    for (let round = 0; round < 30_000; round++) {
      const budget = new Budget();
      const compare = (one, other) => (budget.spend(1), one[0] - other[0]);
      sorted = completed(sortInSlices(items.slice(), budget, compare));
      stepCounts.add(budget.spentSteps);
    }
    expect([sorted, stepCounts.size]).toEqual([expected, 1]);
  },
);

test("sortInSlices is stable", () => {
  const random = new SeededRandom(seed);
  const items = Array.from({ length: 5001 }, (_, at) => [random.below(100), at]);
  const expected = items.toSorted(([one], [other]) => one - other);
  expect(completed(sortInSlices(items, new Budget(), ([one], [other]) => one - other))).toEqual(expected);
});
