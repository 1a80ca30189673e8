import { expect, test } from "bun:test";
import { logarithm, power } from "../../src/base/numbers/powers.ts";
import { SeededRandom } from "../../src/base/random.ts";

test("logarithm() and power() are within the last bits of the runtime's", () => {
  const random = new SeededRandom(1);
  for (let count = 0; count < 200; count++) {
    const base = (1 + random.uint32()) * 2 ** (random.below(80) - 60);
    const exponent = (random.below(1000) - 500.5) / 77;
    expect(Math.abs(logarithm(base) / Math.log(base) - 1)).toBeLessThan(3e-16);
    expect(Math.abs(power(base, exponent) / base ** exponent - 1)).toBeLessThan(3e-16);
  }
});

test.each([
  [4, 0.5, 2],
  [-2, 3, -8],
  [10, 22, 1e22],
  [2, -1074, 5e-324],
  [2, -1075, 0],
  [2, 1024, Infinity],
  [0.5, 1e300, 0],
  [-8, 0.5, NaN],
  [0, -1, Infinity],
  // Exactly between two doubles.
  [134_217_727, 2, 134_217_727 * 134_217_727],
])("power(%p, %p) is %p", (base, exponent, result) => {
  expect(power(base, exponent)).toBe(result);
});

test("logarithm() is exact at its ends", () => {
  expect([1, 2, 5e-324].map(logarithm)).toEqual([0, Math.LN2, -744.4400719213812]);
});
