import { expect, test } from "bun:test";
import { crc32 } from "../../src/base/crc32.ts";

test("crc32() gives the check value of the standard", () => {
  expect(crc32(Buffer.from("123456789"), 0, 9)).toBe(0xcbf4_3926);
});

test("crc32() agrees with the runtime on parts of every length, whatever it goes on from", () => {
  const bytes = Uint8Array.from({ length: 700 }, (_, at) => at * at + 131 * at + (at >> 3));
  let seed = 0;
  for (let to = 5; to <= bytes.length; to++) {
    const expected = Bun.hash.crc32(bytes.subarray(5, to), seed);
    expect(crc32(bytes, 5, to, seed)).toBe(expected);
    seed = expected;
  }
});
