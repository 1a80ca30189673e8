import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { planDrain, planGrowth, sizeOf } from "../../../src/cli/shard/slot-plan.ts";
import { rangesOf, slotCount, slotsOf } from "../../../src/sharding/state/slots.ts";

/** `owners` has the shard of each slot. */
const shardsOf = (owners, ids) => ids.map((id) => ({ id, slots: rangesOf((slot) => owners[slot] === id) }));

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
    carryOut(owners, plan(shardsOf(owners, ids), id), random.below(2000));
    carryOut(owners, plan(shardsOf(owners, ids), id));
    expect(plan(shardsOf(owners, ids), id)).toEqual([]);
    const sizes = shardsOf(owners, ids)
      .map(({ slots }) => sizeOf(slots))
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
