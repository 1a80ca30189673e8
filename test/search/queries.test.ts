// After random writes, every query equals a plain scan of the keys. test/sim/cases/search.test.ts does the same on a cluster.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { indexesOf } from "../../src/search/indexes.ts";
import { sized } from "../support/long-tests.ts";
import { NodeState } from "./node-state.ts";
import { expectSameAsScan, scanDocuments } from "./plain-scan.ts";
import { definitions, pick, randomWrite, some } from "./random-writes.ts";

const seed = Number(process.env["SEED"] ?? 1);

test.each([
  { keyCount: 15, rounds: sized({ quick: 12, long: 1000 }) },
  { keyCount: sized({ quick: 600, long: 3000 }), rounds: sized({ quick: 2, long: 20 }) },
])(`queries equal a scan, with $keyCount keys for each prefix (SEED=${seed})`, ({ keyCount, rounds }) => {
  const random = new SeededRandom(seed);
  const node = new NodeState();
  let found = 0;
  for (let round = 0; round < rounds; round++) {
    const renewed = pick(random, ["hash", "json"]);
    if (random.below(8) === 0) node.ask(["FT.DROPINDEX", renewed]);
    for (let count = 0; count < keyCount * 2; count++) {
      if (count === keyCount) for (const definition of Object.values(definitions)) node.ask(definition);
      node.ask(randomWrite(random, keyCount));
      if (random.below(8) === 0) node.pass(random.below(20));
      // As a node does between commands, so that writes meet a scan that is under way.
      for (const index of indexesOf(node.keyspace).all) index.advance(() => 0, 1, random.below(3));
    }
    for (const index of ["hash", "json"]) {
      const documents = scanDocuments(node.ask, index);
      for (let count = 0; count < 6; count++) found += expectSameAsScan(random, [node.ask], index, documents);
    }
  }
  expect(found).toBeGreaterThan(100);
});

test(`malformed queries, options and definitions get replies (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const node = new NodeState();
  for (const definition of Object.values(definitions)) node.ask(definition);
  for (let count = 0; count < 100; count++) node.ask(randomWrite(random, 10));
  const pieces = [
    ..."()[]{}|-~*%\"'\\:;$@= \xff",
    ..."@title: @tag:{ @n:[ @place:[ @n>= w' run the 1 -inf km $p => KNN AS VECTOR_RANGE ismissing( $weight: \xc3\xa9".split(
      " ",
    ),
  ];
  const options =
    "LIMIT RETURN SORTBY INKEYS INFIELDS FILTER GEOFILTER AS WITHSCORES 0 1 2 -1 n title $ $.[ a:1".split(
      " ",
    );
  const kinds = new Set();
  for (let count = 0; count < sized({ quick: 1500, long: 100_000 }); count++) {
    const index = pick(random, ["hash", "json"]);
    const query = some(random, 8, () => pick(random, pieces)).join("");
    const dialect = [
      "DIALECT",
      String(1 + random.below(3)),
      "PARAMS",
      "2",
      "p",
      pick(random, ["", "1", "\\"]),
    ];
    kinds.add(typeof node.ask(["FT.SEARCH", index, query, ...dialect]));
    if (count % 5 > 0) continue;
    node.ask(["FT.SEARCH", index, "*", ...some(random, 5, () => pick(random, options))]);
    const definition = definitions[index].with(1, "changed");
    if (
      node.ask(
        definition.with(2 + random.below(definition.length - 2), pick(random, [...definition, ...pieces])),
      ) !== "OK"
    )
      continue;
    expect(node.ask(["FT.SEARCH", "changed", "run", "LIMIT", "0", "0"])).toEqual([expect.any(Number)]);
    node.ask(["FT.DROPINDEX", "changed"]);
  }
  expect([...kinds].sort()).toEqual(["object", "string"]);
});
