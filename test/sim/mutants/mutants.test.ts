// That the planted bugs, also those of test/jepsen, still fit the sources.

import { expect, test } from "bun:test";
import { join } from "node:path";
import { protections } from "../../jepsen/protections.ts";
import { likelySeeds } from "./likely-seeds.ts";
import { planted } from "./mutant.ts";
import { allMutants, plantedSources } from "./planting.ts";

test("planted() changes one place and refuses none or several", () => {
  const edit = { file: "x.ts", find: "b", replace: "$&" };
  expect(planted("abc", [edit])).toBe("a$&c");
  expect(() => planted("ac", [edit])).toThrow("0 places");
  expect(() => planted("abcb", [edit])).toThrow("2 places");
});

const transpiler = new Bun.Transpiler({ loader: "ts" });

for (const mutant of allMutants) {
  test(`${mutant.name} fits the sources`, async () => {
    for (const [path, text] of plantedSources(mutant)) {
      expect(text).not.toBe(await Bun.file(path).text());
      expect(() => transpiler.transformSync(text)).not.toThrow();
    }
  });
}

test("each protection names a test that exists", async () => {
  for (const { testFile, title } of protections)
    expect(await Bun.file(join(import.meta.dir, "../..", testFile)).text()).toMatch(
      new RegExp(`["\`]${title}`),
    );
});

test("each likely seed belongs to a planted bug", () => {
  expect(allMutants.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(likelySeeds)));
});

test("mutants have names of their own", () => {
  expect(new Set(allMutants.map(({ name }) => name)).size).toBe(allMutants.length);
});
