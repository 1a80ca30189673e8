import { expect, test } from "bun:test";
import { ReusableMemory } from "../../../src/node/space/reusable-memory.ts";

const sizesOf = ([dataBytes, processBytes]) => ({ dataBytes, processBytes });

/** Each pair has the sizes of the data and of the process. The memory is nearly full at all but the last. */
function reusableAfter(...pairs) {
  const memory = new ReusableMemory();
  memory.becameFull(sizesOf(pairs[0]), 0);
  for (const pair of pairs.slice(1, -1)) memory.stayedFull(sizesOf(pair));
  return memory.bytesAt(sizesOf(pairs.at(-1)), 500);
}

test("what deletions free is reusable up to a limit, unless the process has shrunk", () => {
  expect(reusableAfter([350, 1500], [150, 1500])).toBe(200);
  expect(reusableAfter([900, 1500], [150, 1500])).toBe(500);
  expect(reusableAfter([350, 1500], [150, 1350])).toBe(50);
});

test("the growth of the process lowers only the limit", () => {
  expect(reusableAfter([350, 1500], [150, 1650])).toBe(200);
  expect(reusableAfter([900, 1500], [150, 1750])).toBe(250);
  expect(reusableAfter([900, 1500], [150, 2000])).toBe(0);
});

test("what is reusable when the memory becomes nearly full again stays so", () => {
  const memory = new ReusableMemory();
  memory.becameFull(sizesOf([270, 1580]), 80);
  expect(memory.bytesAt(sizesOf([270, 1580]), 500)).toBe(80);
  expect(memory.bytesAt(sizesOf([140, 1450]), 500)).toBe(80);
});

test("garbage at the time of a small write does not cancel later deletions", () => {
  expect(reusableAfter([350, 1500], [351, 1750], [151, 1505])).toBe(200);
});

test("memory that the process returns before the deletions does not cancel them", () => {
  expect(reusableAfter([350, 1750], [350, 1500], [150, 1500])).toBe(200);
});

test("data that are added to a full node count as far as they take memory", () => {
  expect(reusableAfter([350, 1500], [400, 1700], [200, 1700])).toBe(200);
  expect(reusableAfter([350, 1500], [400, 1700], [200, 1500])).toBe(0);
  expect(reusableAfter([350, 1500], [750, 1500], [350, 1500])).toBe(0);
});
