import { expect, test } from "bun:test";
import { firstShares } from "../../src/shard-state/first-shares.ts";
import { formatSlots, slotCount } from "../../src/shard-state/slots.ts";

function sharesOf(
  ownerOf: (slot: number) => string,
  newcomers: readonly string[],
  shardCount: number,
): readonly string[] {
  return firstShares(ownerOf, newcomers, shardCount).map(
    ({ source, target, slots }) => `${source} → ${target}: ${formatSlots(slots)}`,
  );
}

test("shards that begin together get equal parts of the first one's slots, in their order", () => {
  expect(sharesOf(() => "a", ["b", "c", "d"], 4)).toEqual([
    "a → d: 12288-16383",
    "a → c: 8192-12287",
    "a → b: 4096-8191",
  ]);
});

test("who comes later gets its part from all that have more", () => {
  expect(sharesOf((slot) => (slot < slotCount / 2 ? "a" : "b"), ["c"], 4)).toEqual([
    "a → c: 6144-8191",
    "b → c: 14336-16383",
  ]);
});

test("nobody gives what the others have to have, and nobody's slots go nowhere", () => {
  expect(sharesOf((slot) => (slot < 5000 ? "a" : ""), ["b"], 4)).toEqual(["a → b: 4096-4999"]);
  expect(sharesOf((slot) => (slot % 2 === 0 ? "a" : "b"), ["c"], 2)).toEqual([]);
});

test("a slot that would take a newcomer over its limit stays where it is", () => {
  const limit = { bytesMax: 20, bytesOf: (slot) => (slot === 8000 || slot === 16_000 ? 14 : 0) };
  const shares = firstShares((slot) => (slot < slotCount / 2 ? "a" : "b"), ["c"], 4, limit);
  expect(shares.map(({ slots }) => formatSlots(slots))).toEqual(["6144-8191", "14335-15999,16001-16383"]);
});

function ownerAfterOnePart(slot: number): string {
  return slot < 5461 ? "a" : slot < 8192 ? "c" : "b";
}

test("a shard that has a part of its share gets the rest, within what is left of its limit", () => {
  expect(sharesOf(ownerAfterOnePart, ["c"], 3)).toEqual(["b → c: 13654-16383"]);
  const limit = { bytesMax: 20, bytesOf: (slot) => (slot === 8000 || slot === 16_000 ? 14 : 0) };
  const shares = firstShares(ownerAfterOnePart, ["c"], 3, limit);
  expect(shares.map(({ slots }) => formatSlots(slots))).toEqual(["13653-15999,16001-16383"]);
});
