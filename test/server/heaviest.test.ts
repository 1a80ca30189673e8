import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { Heaviest, keptNames } from "../../src/server/metrics/heaviest.ts";

test("Heaviest stays bounded among many names, and finds one that becomes frequent late", () => {
  const table = new Heaviest(() => null);
  const random = new SeededRandom(1);
  for (let at = 0; at < 2 * keptNames; at++) table.add(`early ${at}`, 30);
  const lateWeight = 500;
  let sizeMax = 0;
  for (let at = 0; at < 100_000; at++) {
    table.add(`rare ${random.below(1e6)}`, 1);
    if (at % 200 === 0) table.add("late", 1);
    sizeMax = Math.max(sizeMax, table.size);
  }
  const [first, second] = table.ranked();
  expect(sizeMax).toBe(2 * keptNames);
  expect(first.name).toBe("late");
  expect(first.weight).toBeWithin(0.9 * lateWeight, lateWeight + 1);
  // No name gets the weight of those that it has displaced.
  expect(second.weight).toBeLessThanOrEqual(30);
});
