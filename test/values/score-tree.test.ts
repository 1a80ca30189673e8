import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { ScoreTree } from "../../src/values/sorted-set/score-tree.ts";
import { TextBlocks } from "../../src/values/collections/text-blocks.ts";
import { sized } from "../support/long-tests.ts";

type Scored = readonly [score: number, member: string];

function inOrder([a, x]: Scored, [b, y]: Scored): number {
  return a - b || (x < y ? -1 : x > y ? 1 : 0);
}

function expectOrder(tree: ScoreTree, expected: readonly Scored[]): void {
  expect(tree.size).toBe(expected.length);
  if (expected.length === 0) return;
  const place = tree.placeAt(0);
  const forward = expected.map(() => {
    const scored = [place.score, place.member];
    place.forward();
    return scored;
  });
  expect(forward).toEqual(expected.map((scored) => [...scored]));
  place.back();
  const backward = expected.map(() => {
    const { member } = place;
    place.back();
    return member;
  });
  expect(backward).toEqual(expected.map(([, member]) => member).reverse());
}

test("a tree keeps members in order and knows every rank", () => {
  const seed = Number(process.env["SEED"] ?? 8);
  const random = new SeededRandom(seed);
  const texts = new TextBlocks(false);
  const tree = new ScoreTree(texts);
  const scores = new Map<string, number>();
  // The tree grows and shrinks once in 30,000 steps.
  const steps = sized({ quick: 30_001, long: 60_000 });
  for (let step = 0; step < steps; step++) {
    const member = `m${random.below(6000)}`;
    const old = scores.get(member);
    if (old !== undefined) tree.delete(old, member);
    scores.delete(member);
    if (random.below(10) < (step % 30_000 < 18_000 ? 9 : 2)) {
      const score = random.below(300) - 150;
      scores.set(member, score);
      tree.add(score, member, texts.add(member, ""));
    }
    if (step % 3000 > 0) continue;
    const expected = Array.from(scores, ([member, score]): Scored => [score, member]).sort(inOrder);
    expectOrder(tree, expected);
    for (let look = 0; look < 40 && expected.length > 0; look++) {
      const rank = random.below(expected.length);
      const [score, member] = expected[rank]!;
      expect(tree.countBefore(score, member)).toBe(rank);
      expect(tree.placeAt(rank)).toMatchObject({ score, member });
      expect(tree.countBefore(score, "")).toBe(expected.filter(([other]) => other < score).length);
      expect(tree.countBefore(score, null)).toBe(expected.filter(([other]) => other <= score).length);
    }
  }
  for (const [member, score] of scores) tree.delete(score, member);
  expectOrder(tree, []);
  tree.add(1, "again", texts.add("again", ""));
  expectOrder(tree, [[1, "again"]]);
});

test("a tree of long members keeps its order while its bounds are renewed", () => {
  const random = new SeededRandom(Number(process.env["SEED"] ?? 8));
  const texts = new TextBlocks(false);
  const tree = new ScoreTree(texts);
  // Enough for two levels of branches.
  const all = Array.from({ length: 8000 }, (_, at): Scored => [at >> 6, `${at}`.padStart(130, "0")]);
  for (const [score, member] of all) tree.add(score, member, texts.add(member, ""));
  const inside = [...all];
  const removed: Scored[] = [];
  for (let round = 0; round < 60; round++) {
    const from = random.below(inside.length - 110);
    const range = inside.splice(from, 110);
    if (round % 2 === 0) tree.deleteRange(from, from + range.length);
    else for (const scored of range) tree.delete(...scored);
    removed.push(...range);
  }
  expect(inside.map((scored) => tree.countBefore(...scored))).toEqual(inside.map((_, rank) => rank));
  for (const [score, member] of removed) tree.add(score, member, texts.add(member, ""));
  expect(all.map((scored) => tree.countBefore(...scored))).toEqual(all.map((_, rank) => rank));
});

test("a tree lets go of any range of ranks", () => {
  const random = new SeededRandom(Number(process.env["SEED"] ?? 8));
  for (let round = 0; round < 20; round++) {
    const texts = new TextBlocks(false);
    const tree = new ScoreTree(texts);
    const size = 1 + random.below(12_000);
    let expected = Array.from({ length: size }, (_, at): Scored => [at % 500, `m${at}`]).sort(inOrder);
    for (const [score, member] of expected) tree.add(score, member, texts.add(member, ""));
    while (expected.length > 0) {
      const from = random.below(expected.length);
      const longest = random.below(3) === 0 ? expected.length - from : Math.min(200, expected.length - from);
      const to = from + 1 + random.below(longest);
      tree.deleteRange(from, to);
      expected = [...expected.slice(0, from), ...expected.slice(to)];
      if (random.below(10) === 0) expectOrder(tree, expected);
      const rank = random.below(expected.length);
      if (expected.length > 0) expect(tree.countBefore(...expected[rank]!)).toBe(rank);
      const [score, member]: Scored = [random.below(500), `new${expected.length}`];
      if (random.below(4) > 0) continue;
      tree.add(score, member, texts.add(member, ""));
      expected = [...expected, [score, member] as const].sort(inOrder);
    }
    expectOrder(tree, []);
  }
});
