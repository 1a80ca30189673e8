import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { compareIds } from "../../src/values/stream/stream-id.ts";
import { StreamNode } from "../../src/values/stream/stream-node.ts";

test("a search in a large node finds what a walk finds, and counts the same visits", () => {
  const random = new SeededRandom(Number(process.env["SEED"] ?? 1));
  const fields = Array.from({ length: 1600 }, (_, at) => `f${at}`);
  const node = StreamNode.for({ ms: 5, seq: 0 }, fields);
  node.append({ ms: 5, seq: 0 }, fields);
  for (let round = 0; round < 450; round++) {
    // A restored node may have its entries in any order. The counts in the header become longer on the way.
    node.append({ ms: 5 + round + random.below(9), seq: 1 }, ["f", "v"]);
    for (let searches = 0; searches < 3; searches++) {
      const id = { ms: random.below(round + 20), seq: random.below(2) };
      const [walked, searched] = [{ count: 0 }, { count: 0 }];
      const expected = node.entries(walked).find((entry) => compareIds(entry, id) >= 0);
      expect([node.firstFrom(id, searched), searched]).toEqual([expected, walked]);
      if (expected?.isDeleted === false) node.delete([expected]);
    }
  }
  expect(node.deletedCount).toBeGreaterThan(127);
});
