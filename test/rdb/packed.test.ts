// Redis' small forms of collections: what they hold, and that no bytes whatever crash or hang who reads them.

import { expect, test } from "bun:test";
import { bytesOf } from "../../src/base/byte-strings.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { listpackTexts } from "../../src/values/rdb/packed/listpack.ts";
import { ziplistTexts } from "../../src/values/rdb/packed/ziplist.ts";
import { RdbError } from "../../src/values/rdb/rdb-error.ts";
import { RdbInput } from "../../src/values/rdb/rdb-input.ts";
import type { PackedTexts } from "../../src/values/rdb/value-format.ts";
import { awkwardTexts } from "../values/collections/texts.ts";
import { intset, listpack, ziplist, zipmap } from "./packed-bytes.ts";
import { intsetTexts } from "../../src/values/set/rdb-reader.ts";
import { zipmapTexts } from "../../src/values/hash/rdb-reader.ts";

const seed = Number(process.env["SEED"] ?? 7);
const even = awkwardTexts.slice(0, awkwardTexts.length & ~1);
const integers = ["-9223372036854775808", "-1", "0", "3", "9223372036854775807"];
const long = ["", "x".repeat(16_383), "y".repeat(16_384), "z".repeat(70_000), "1"];

const forms: readonly (readonly [
  name: string,
  textsOf: PackedTexts,
  bytes: string,
  texts: readonly string[],
])[] = [
  ["ziplist", ziplistTexts, ziplist(...awkwardTexts), awkwardTexts],
  ["long ziplist", ziplistTexts, ziplist(...long), long],
  ["empty ziplist", ziplistTexts, ziplist(), []],
  ["listpack", listpackTexts, listpack(...awkwardTexts), awkwardTexts],
  ["empty listpack", listpackTexts, listpack(), []],
  ["zipmap", zipmapTexts, zipmap(even), even],
  ["zipmap with free bytes", zipmapTexts, zipmap(["a", "b", "c", ""], 5), ["a", "b", "c", ""]],
  ["empty zipmap", zipmapTexts, zipmap([]), []],
  ["intset", intsetTexts, intset(8, ...integers.map(BigInt)), integers],
  ["narrow intset", intsetTexts, intset(2, -32_768, 5), ["-32768", "5"]],
];

/** null when they are refused. */
function textsIn(bytes: Buffer, textsOf: PackedTexts): string[] | null {
  try {
    return [...textsOf(bytes, new RdbInput())];
  } catch (error) {
    if (error instanceof RdbError) return null;
    throw error;
  }
}

test.each(forms)("a %s gives its texts", (_, textsOf, bytes, texts) => {
  expect(textsIn(bytesOf(bytes), textsOf)).toEqual([...texts]);
});

test.each(forms)("a %s that is cut anywhere is refused", (_, textsOf, bytes) => {
  const step = Math.max(1, Math.floor(bytes.length / 2000));
  for (let length = 0; length < bytes.length; length += step)
    expect([length, textsIn(bytesOf(bytes.slice(0, length)), textsOf)]).toEqual([length, null]);
});

test.each(forms)("a %s with other bytes gives texts of these bytes or is refused", (_, textsOf, bytes) => {
  const random = new SeededRandom(seed);
  for (let round = 0; round < 1000; round++) {
    const damaged = bytesOf(bytes);
    for (let changes = 1 + random.below(3); changes > 0; changes--)
      damaged[random.below(damaged.length)] = random.below(3) === 0 ? 0xff : random.below(256);
    const texts = textsIn(damaged, textsOf) ?? [];
    // A digit more than the widest integer has.
    for (const text of texts) expect(text.length).toBeLessThanOrEqual(Math.max(21, damaged.length));
  }
});

test("a listpack with more entries than its header counts is read to its end", () => {
  const count = 70_000;
  const bytes = bytesOf(`\0\0\0\0\xff\xff${"\x01\x01".repeat(count)}\xff`);
  bytes.writeUInt32LE(bytes.length, 0);
  expect(textsIn(bytes, listpackTexts)?.length).toBe(count);
});
