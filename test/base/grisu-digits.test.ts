import { expect, test } from "bun:test";
import { formatByGrisu } from "../../src/base/numbers/grisu-digits.ts";
import { SeededRandom } from "../../src/base/random.ts";

/** As fpconv, compiled from Redis 7.2, writes them. */
const texts: readonly (readonly [value: number, text: string])[] = [
  [0, "0"],
  [-0, "-0"],
  [-Infinity, "-inf"],
  [0.1, "0.1"],
  [-0.5, "-0.5"],
  [3.3333333333333335, "3.3333333333333335"],
  // Not the shortest text.
  [48227.03512615, "4.8227035126150004e+4"],
  [123456.7890123, "1.234567890123e+5"],
  [1700000000.123456, "1700000000.123456"],
  [0.00001234, "1.234e-5"],
  [10000000, "10000000"],
  [100000000, "1e+8"],
  [12300000000, "1.23e+10"],
  [2 ** 53, "9007199254740992"],
  [5e-324, "5e-324"],
  [2.2250738585072014e-308, "2.2250738585072014e-308"],
  [Number.MAX_VALUE, "1.7976931348623157e+308"],
];

test("formatByGrisu() writes the digits of Redis 7.2", () => {
  for (const [value, text] of texts) expect([value, formatByGrisu(value)]).toEqual([value, text]);
});

const seed = Number(process.env.SEED ?? 1);

test(`formatByGrisu() writes what reads back as the same number (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const bits = new DataView(new ArrayBuffer(8));
  for (let count = 0; count < 2000; count++) {
    bits.setUint32(0, random.below(0x7ff0_0000));
    bits.setUint32(4, random.below(0x1_0000_0000));
    const value = bits.getFloat64(0);
    expect(Number(formatByGrisu(value))).toBe(value);
  }
});
