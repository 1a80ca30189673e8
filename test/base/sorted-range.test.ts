import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { sortedRange } from "../../src/base/sorted-range.ts";

const seed = Number(process.env["SEED"] ?? 1);

interface Item {
  readonly rank: number;
  readonly place: number;
}

function byRank(a: Item, b: Item): number {
  return a.rank - b.rank;
}

test(`sortedRange() gives a part of what a stable sort gives (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  for (let round = 0; round < 500; round++) {
    const size = random.below(2000);
    const choice = 1 + random.below([3, 50, 5000][round % 3]!);
    const items = Array.from({ length: size }, (_, place) => ({ rank: random.below(choice), place }));
    if (round % 7 === 0) items.sort(byRank);
    const from = random.below(size + 1);
    const to = from + random.below(Math.min(size - from, round % 2 === 0 ? 5 : size) + 1);
    const before = [...items];
    expect(sortedRange(items, from, to, byRank)).toEqual([...items].sort(byRank).slice(from, to));
    expect(items).toEqual(before);
  }
});

test("sortedRange() compares little more than once an item for a short range, and never much more than a sort", () => {
  const size = 100_000;
  let comparisons = 0;
  const counting = (a: Item, b: Item): number => {
    comparisons += 1;
    return byRank(a, b);
  };
  const random = new SeededRandom(1);
  const shuffled = Array.from({ length: size }, (_, place) => ({ rank: random.below(1e9), place }));
  sortedRange(shuffled, 0, 10, counting);
  expect(comparisons).toBeLessThan(size * 5);
  // The middle is the lowest of all that is left, round by round.
  const hostile: Item[] = [];
  const hostileSize = 10_000;
  for (let rank = hostileSize; rank > 0; rank--)
    hostile.splice((hostile.length + 1) >>> 1, 0, { rank, place: 0 });
  comparisons = 0;
  expect(sortedRange(hostile, hostileSize - 1, hostileSize, counting)[0]?.rank).toBe(hostileSize);
  expect(comparisons).toBeLessThan(hostileSize * 60);
});
