import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { bytesIn, isShortage, planDrain, planGrowth } from "../../../src/cli/shard/slot-plan.ts";
import { rangesOf, countOfSlots, slotCount, slotsOf } from "../../../src/shard-state/slots.ts";

/** `owners` has the shard of each slot. */
const shardsOf = (owners, ids) => ids.map((id) => ({ id, slots: rangesOf((slot) => owners[slot] === id) }));

/** `large` has the sizes of some slots, and all others take `bytes`. */
const memoryOf = (limitBytes, large = {}, bytes = 0) => ({
  slotBytes: Array.from({ length: slotCount }, (_, slot) => large[slot] ?? bytes),
  ofShard: () => ({ limitBytes, otherBytes: 0 }),
});

const megabyte = 1_000_000;
const thirds = () =>
  Array.from({ length: slotCount }, (_, slot) => "abc"[Math.floor((3 * slot) / slotCount)]);

/** The megabytes of each shard after the plan. */
function outcomeOf(plan, owners, id, memory) {
  const ids = [...new Set([...owners, id])];
  const transfers = plan(shardsOf(owners, ids), id, memory);
  if (isShortage(transfers)) return "refused";
  carryOut(owners, transfers);
  expect(plan(shardsOf(owners, ids), id, memory)).toEqual([]);
  return shardsOf(owners, ids).map(({ slots }) => Math.round(bytesIn(slotsOf(slots), memory) / megabyte));
}

/** Carries out the first `countMax` migrations of single slots. */
function carryOut(owners, transfers, countMax = Infinity) {
  const moves = transfers.flatMap(({ from, to, slots }) =>
    [...slotsOf(slots)].map((slot) => ({ from, to, slot })),
  );
  expect(moves.filter(({ from, slot }) => owners[slot] !== from)).toEqual([]);
  for (const { to, slot } of moves.slice(0, countMax)) owners[slot] = to;
}

test("plans keep the shards equal, also when a run is interrupted, and are then empty", () => {
  const random = new SeededRandom(1);
  const owners = Array(slotCount).fill("0");
  const ids = ["0"];
  const run = (plan, id) => {
    carryOut(owners, plan(shardsOf(owners, ids), id, memoryOf(Infinity)), random.below(2000));
    carryOut(owners, plan(shardsOf(owners, ids), id, memoryOf(Infinity)));
    expect(plan(shardsOf(owners, ids), id, memoryOf(Infinity))).toEqual([]);
    const sizes = shardsOf(owners, ids)
      .map(({ slots }) => countOfSlots(slots))
      .filter(Boolean);
    expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
    return sizes.length;
  };
  for (const id of "1234") {
    ids.push(id);
    expect(run(planGrowth, id)).toBe(ids.length);
  }
  for (const id of "2041") {
    expect(run(planDrain, id)).toBe(ids.length - 1);
    ids.splice(ids.indexOf(id), 1);
  }
});

const inBytes = (large) =>
  Object.fromEntries(Object.entries(large).map(([slot, size]) => [slot, size * megabyte]));

test.each([
  ["is refused if one slot fits nowhere", { 0: 10, 6000: 10, 16_000: 14 }, 0, "refused"],
  ["is refused if the slots do not fit together", {}, 2500, "refused"],
  ["puts a large slot where there is room", { 0: 2, 6000: 10, 16_000: 14 }, 0, [16, 10, 0]],
  [
    "finds the only way for large slots",
    { 0: 10, 6000: 14, 12_000: 6, 13_000: 5, 14_000: 5 },
    0,
    [20, 20, 0],
  ],
  ["gives fewer slots to a shard that is nearly full", { 0: 10 }, 1000, [16, 10, 0]],
  ["gives no more to the shard that gets a large slot", { 0: 2, 16_000: 14 }, 500, [7, 17, 0]],
  ["moves empty slots to shards that are over their limit", { 0: 30, 6000: 30 }, 0, [30, 30, 0]],
])("planDrain() %s", (_, large, bytes, outcome) => {
  expect(outcomeOf(planDrain, thirds(), "c", memoryOf(20 * megabyte, inBytes(large), bytes))).toEqual(
    outcome,
  );
});

test.each([
  ["leaves large slots that do not fit together", { 0: 14, 5500: 14 }, 100, [14, 14, 0, 0]],
  ["takes a large slot that fits", { 0: 14 }, 0, [0, 0, 0, 14]],
  ["is refused if no share fits", {}, 6000, "refused"],
])("planGrowth() %s", (_, large, bytes, outcome) => {
  expect(outcomeOf(planGrowth, thirds(), "d", memoryOf(20 * megabyte, inBytes(large), bytes))).toEqual(
    outcome,
  );
});
