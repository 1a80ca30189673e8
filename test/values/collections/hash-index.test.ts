import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { HashIndex } from "../../../src/values/collections/hash-index.ts";

/** All positions that are found by `hash`. */
function positionsWith(index: HashIndex, hash: number): number[] {
  const slots = index.segmentFor(hash).read();
  const mask = slots.length - 2;
  const found: number[] = [];
  for (let at = (hash << 1) & mask; slots[at] !== 0; at = (at + 2) & mask)
    if (slots[at + 1] === hash) found.push(slots[at]! - 1);
  return found;
}

const bytesOf = ({ segments }) => segments.pages().reduce((sum, { length }) => sum + length, 0);

test("positions are found by their hash while segments split and join again", () => {
  const random = new SeededRandom(Number(process.env["SEED"] ?? 9));
  // Many equal ones among them.
  const hashes = Array.from({ length: 40_000 }, () => (random.below(2 ** 32) | 0) & ~0xff0);
  const index = new HashIndex();
  const check = (from: number, to: number): void => {
    for (let position = 0; position < hashes.length; position += 37)
      expect(positionsWith(index, hashes[position]!).includes(position)).toBe(
        position >= from && position < to,
      );
  };
  const emptyBytes = bytesOf(index);
  for (const [position, hash] of hashes.entries()) {
    index.add(hash, position);
    if (position % 9000 === 0) check(0, position + 1);
  }
  const fullBytes = bytesOf(index);
  const copy = index.fork();
  for (const [position, hash] of hashes.entries()) {
    index.delete(hash, position);
    if (position % 9000 === 0) check(position + 1, hashes.length);
  }
  expect(bytesOf(index)).toBeLessThan(emptyBytes + 500);
  expect(bytesOf(copy)).toBe(fullBytes);
  for (const [position, hash] of hashes.entries()) copy.move(hash, position, position + hashes.length);
  expect(positionsWith(copy, hashes[5]!)).toContain(5 + hashes.length);
});
