// After random writes, every query equals a plain scan of the keys. test/sim/cases/search.test.ts does the same on a cluster.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { indexesOf } from "../../src/search/indexes.ts";
import { sized } from "../support/long-tests.ts";
import { NodeState } from "./node-state.ts";
import { expectSameAsScan, scanDocuments } from "./plain-scan.ts";
import { definitions, pick, randomWrite } from "./random-writes.ts";

const seed = Number(process.env["SEED"] ?? 1);

test.each([
  { keyCount: 15, rounds: sized({ quick: 40, long: 1000 }) },
  { keyCount: 1500, rounds: sized({ quick: 2, long: 20 }) },
])(
  `queries equal a scan, with $keyCount keys for each prefix (SEED=${seed})`,
  ({ keyCount, rounds }) => {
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
        for (let count = 0; count < 6; count++)
          found += expectSameAsScan(random, [node.ask], index, documents);
      }
    }
    expect(found).toBeGreaterThan(rounds * keyCount);
  },
  120_000,
);
