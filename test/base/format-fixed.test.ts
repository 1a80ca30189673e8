import { expect, test } from "bun:test";
import { formatFixed } from "../../src/base/numbers/format-double.ts";

test("formatFixed() writes as many decimals as C's printf, halves rounded to even", () => {
  expect(formatFixed(1, 6)).toBe("1.000000");
  expect(formatFixed(-0.0000001, 6)).toBe("-0.000000");
  expect(formatFixed(200.0078125, 6)).toBe("200.007812");
  expect(formatFixed(200.0234375, 6)).toBe("200.023438");
  expect(formatFixed(-1.125, 2)).toBe("-1.12");
  expect(formatFixed(13.361389338970184, 17)).toBe("13.36138933897018433");
  expect(formatFixed(1e22, 2)).toBe("10000000000000000000000.00");
});

test("formatFixed() writes what is no finite number in words", () => {
  expect([Infinity, -Infinity, NaN].map((value) => formatFixed(value, 6))).toEqual(["inf", "-inf", "nan"]);
});
