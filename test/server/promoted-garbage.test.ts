import { expect, test } from "bun:test";
import { PromotedGarbage } from "../../src/server/metrics/old-garbage.ts";

/** After which young collections there is a full one, when each leaves so many megabytes of objects. */
function turnsOf(megabytes) {
  const garbage = new PromotedGarbage();
  return megabytes.flatMap((size, at) => (garbage.takeTurn(size * 2 ** 20) ? [at] : []));
}

test("objects are collected when they have doubled and grown by 16 MB since their smallest size", () => {
  expect(turnsOf([5, 20, 21, 6, 21, 22])).toEqual([2, 5]);
  expect(turnsOf([100, 199, 200, 200, 399, 400])).toEqual([2, 5]);
  // The runtime has collected by itself.
  expect(turnsOf([100, 150, 30, 59, 60])).toEqual([4]);
});
