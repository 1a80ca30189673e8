import { expect, test } from "bun:test";
import { slotSources } from "../../../src/cli/backup/slot-sources.ts";
import { Shard } from "../../../src/shard-state/shard.ts";

/** The founder of a sharded cluster, which gave slot 7 away in epoch 2, and who has it now. */
function handedOver(): readonly [Shard, Shard] {
  const giver = Shard.first("a");
  const taker = new Shard("b", "a");
  taker.table.set(7, "b", 2);
  return [giver, taker];
}

test("a slot that two snapshots have is that of the newer owner", () => {
  const sources = slotSources(handedOver());
  expect([sources[6], sources[7], sources[8]]).toEqual([0, 1, 0]);
});

test("a slot that was handed over between two snapshots is in neither", () => {
  const [giver, taker] = handedOver();
  giver.table.set(7, "b", 2);
  taker.table.set(7, "a", 1);
  expect(slotSources([giver, taker])).toBe("7");
});

test("a slot that nobody owns is no reason to do without the others", () => {
  const sources = slotSources([Shard.bootstrap("a", [{ first: 0, last: 9 }])]);
  expect([sources[9], sources[10]]).toEqual([0, -1]);
});
