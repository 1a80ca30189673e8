import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { sourceFiles } from "../tidy/source-text.ts";
import { randomStream } from "./random-stream.ts";

test("no two parts of the simulator draw the same numbers, from one seed or from different ones", () => {
  const names = sourceFiles("test/sim")
    // The families of faults use a number from their history's stream in place of the seed.
    .filter(({ path }) => !path.includes("/random-stream.") && !path.endsWith("all-features/faults.ts"))
    .flatMap(({ text }) =>
      Array.from(text.matchAll(/\brandomStream\((?:[^,]+, "(.+?)")?/g), (call) => call[1]),
    );
  expect(names).toContain("swarm");
  expect(names).not.toContain(undefined);
  const draws = [];
  for (const seed of [1, 2, 3]) {
    draws.push({ name: "world", first: new SeededRandom(seed).uint32() });
    for (const name of names) draws.push({ name, first: randomStream(seed, name).uint32() });
  }
  const equalDraws = Map.groupBy(draws, ({ first }) => first);
  expect([...equalDraws.values()].filter(({ length }) => length > 1)).toEqual([]);
});
