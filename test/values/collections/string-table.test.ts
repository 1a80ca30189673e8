import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { seedStringHash } from "../../../src/values/collections/string-hash.ts";
import { StringTable } from "../../../src/values/collections/string-table.ts";
import { limitTexts } from "../../../src/values/collections/text-limits.ts";

/** Adds, removes and looks up; returns the strings in the order of their positions. */
function run(seed: number, steps: number, choice: number): string[] {
  const random = new SeededRandom(seed);
  const table = new StringTable();
  const model: string[] = [];
  const positions = new Map<string, number>();
  for (let step = 0; step < steps; step++) {
    const text = `key:${random.below(choice)}`;
    const position = table.positionOf(text);
    expect(position).toBe(positions.get(text) ?? -1);
    const grows = step % steps < steps / 2;
    if (position < 0 && random.below(10) < (grows ? 9 : 2)) {
      positions.set(text, model.length);
      model.push(text);
      table.add(text);
    } else if (position >= 0 && random.below(10) < (grows ? 1 : 8)) {
      const last = model.pop()!;
      positions.delete(text);
      if (last !== text) positions.set((model[position] = last), position);
      table.deleteAt(position);
    }
    expect(table.size).toBe(model.length);
  }
  const strings = model.map((_, position) => table.at(position));
  expect(strings).toEqual(model);
  const copy = table.fork();
  expect(model.map((text) => copy.positionOf(text))).toEqual(model.map((_, position) => position));
  return strings;
}

test("a table is a set of strings whose last one fills every gap", () => {
  const seed = Number(process.env["SEED"] ?? 6);
  run(seed, 2000, 40);
  // Enough for segments to split several times, and to be built anew when most are gone.
  run(seed, 150_000, 30_000);
});

test("a table is the same with blocks of either kind", () => {
  const before = run(5, 60_000, 20_000);
  limitTexts({ bytes: 2 ** 30, excessBytes: 0, texts: 2 ** 31, narrowBlocks: 2 });
  try {
    expect(run(5, 60_000, 20_000)).toEqual(before);
  } finally {
    limitTexts(null);
  }
});

test("positions do not depend on the seed of the hash", () => {
  seedStringHash(1);
  const before = run(3, 5000, 900);
  seedStringHash(987_654_321);
  expect(run(3, 5000, 900)).toEqual(before);
});
