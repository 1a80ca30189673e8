import { expect, test } from "bun:test";
import { xxh128 } from "../../src/base/xxh128.ts";

const inputOf = (length: number): Buffer =>
  Buffer.from(Array.from({ length }, (_, at) => (at * 131 + 7) & 0xff));

/** By length, from XXH3_128bits of libxxhash 0.8.1: both sides of every length at which the algorithm changes. */
const expected: Readonly<Record<number, string>> = {
  4: "aa6e2f274640a3f43d668af6f2a44d77",
  8: "6a86a3bda6af4e3d61ddbe7f31a6100d",
  9: "664c7ca18afd62558c7b67fd458a936b",
  16: "7f9a218b0425449ae2ce54a7c19c730d",
  17: "66fc23f6439dbd778d96ef110fcdebb4",
  32: "49a11ee743d6d342fd357cf6cb2dda18",
  33: "7228d9284a8116f6f8994653f4bfe6da",
  64: "e0faf20e0e0fe0ddba7e015a54f14be1",
  65: "9397df27b7a9871385326f4078a61329",
  96: "fb78ac185ef554438b8720f565dcf40c",
  97: "9cfc8c7d6e7815c8bb385623e598c6d4",
  128: "aec730751478556cff361dec1385710a",
  129: "98cd36ccbb5579264545b3a09738e31a",
  159: "092102a9631152daf6c2de5f35a4e9fa",
  160: "832af93acbf14d0b10963bc4f63e0de8",
  240: "5293e17bf553903d3f2c53e72293711f",
  241: "b53840fe3fedf161956cae592c67279e",
  256: "d0d2829a226d0edbb15e550733c5dfac",
  1024: "f69630613f24324d70bd377d9574f4bb",
  1025: "621af7b8277effa466c4487c41e127a7",
  2048: "56b77f207158a2ba8b46caa67dab3a30",
  5000: "61bedb627e4a5fdfe4007929540f095c",
};

test("xxh128() gives the hashes of the reference implementation", () => {
  const hashes = Object.keys(expected).map((length) => {
    const { high, low } = xxh128(inputOf(Number(length)));
    return [length, ((high << 64n) | low).toString(16).padStart(32, "0")];
  });
  expect(Object.fromEntries(hashes)).toEqual(expected);
});
