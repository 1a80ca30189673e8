// Restores of several shards whose archives end at different times.

import { expect, test } from "bun:test";
import { long, sized } from "../../support/long-tests.ts";
import { ArchivedBank, total } from "../archive/archived-bank.ts";
import { testHistories } from "../histories.ts";

const smallLog = { "log-max-file-size": "4kb" };
const roundsMax = 40;

/** Makes the first shard upload a snapshot. */
function uploadSnapshot(bank: ArchivedBank): void {
  const count = (): number =>
    bank.store.objects
      .keys()
      .filter((key) => key.includes("/snapshots/"))
      .toArray().length;
  const before = count();
  while (count() === before) bank.world.expectCall("an1", ["SET", "{a}filler", "x".repeat(3000)], /^OK$/);
  bank.catchUp();
}

testHistories(
  "whenever all machines are lost, every transaction is restored whole",
  sized({ quick: 1, long: 6 }),
  (seed) => {
    const bank = new ArchivedBank(seed, smallLog);
    const { mover, store, world } = bank;
    const counts = { "cut back": 0, "torn without the cut": 0 };
    bank.start();
    const roundsMin = sized({ quick: 4, long: 8 });
    for (
      let round = 0;
      round < roundsMin || (round < roundsMax && Object.values(counts).includes(0));
      round++
    ) {
      if (round % 4 === 2) store.cutOff.add(world.machines[world.random.below(3)]!.name);
      if (round % 4 === 0) store.cutOff.clear();
      mover.act();
      world.run(10 + world.random.below(100));
      const restored = bank.restored();
      expect(restored.total).toBe(total);
      const shortestMs = Math.min(...[...restored.ends.values()].map(({ available }) => available.stampMs));
      for (const { stampMs } of restored.stops) expect(stampMs).toBeGreaterThanOrEqual(shortestMs);
      if (restored.stops.length > 0) counts["cut back"]++;
      if (bank.restored("unchecked").total !== total) counts["torn without the cut"]++;
      expect(bank.restored("whole", world.leader!.process!.clock.wallMs() - 10).total).toBe(total);
    }
    return counts;
  },
);

test("an idle shard cuts nothing, and one whose archive ends early cuts only what depends on it", () => {
  const bank = new ArchivedBank(1, smallLog);
  const { store, world } = bank;
  bank.transfer("a", "c", 1);
  bank.catchUp();
  world.run(500);
  bank.transfer("a", "b", 10);
  uploadSnapshot(bank);
  expect(bank.restored()).toMatchObject({ stops: [], warnings: [], total });
  expect(bank.restored().balanceOf("b")).toBe(1010);

  // The transaction with the third shard is forgotten, and only in the first shard's snapshot.
  store.cutOff.add("cn1");
  bank.transfer("a", "c", 100);
  bank.transfer("b", "e", 5);
  uploadSnapshot(bank);
  const cut = bank.restored();
  expect(["a", "b", "c", "e"].map(cut.balanceOf)).toEqual([989, 1005, 1001, 1005]);
  expect([cut.stops.length, cut.warnings]).toEqual([1, []]);
  const listed = bank.restored("listed");
  expect([listed.total, listed.lostParts.length]).toEqual([total - 100, 1]);

  // The second shard is cut because the first is.
  bank.transfer("a", "b", 20);
  bank.catchUp();
  expect(bank.restored()).toMatchObject({ total, stops: { length: 2 } });
  expect(bank.restored("unchecked").warnings).toEqual([]);

  // Without the first shard's older snapshots, nothing shows whether the third was idle.
  for (const key of [...store.objects.keys()].filter((name) => name.includes("/snapshots/")).slice(0, -1))
    if (key.split("/")[0] === key.split("/")[1]) store.objects.delete(key);
  expect(bank.restored().warnings).toEqual([expect.stringContaining("Unless the first was idle")]);
});

test("a prepared part is run from the decision that its home has forgotten", () => {
  const bank = new ArchivedBank(1, { "archive-interval": "500" });
  const outcomes = ["an1", "bn1"].map((name) => {
    bank.store.cutOff.clear();
    bank.catchUp();
    bank.world.run(600);
    const before = bank.restored().balanceOf("b");
    // After a pause, the first entry is uploaded at once and the next ones an interval later.
    bank.transfer("a", "b", 7);
    bank.world.run(50);
    bank.store.cutOff.add(name);
    bank.catchUp();
    const restored = bank.restored();
    expect(restored.total).toBe(total);
    return [restored.balanceOf("b") - before, restored.stops.length];
  });
  // Without the home's COMMIT, the participant is cut before its FINISH.
  expect(outcomes.toSorted()).toEqual([
    [0, 1],
    [7, 0],
  ]);
});

test("slots are not taken from their target while the source's archive ends before the migration", () => {
  const bank = new ArchivedBank(1, smallLog);
  const { store } = bank;
  store.cutOff.add("bn1");
  bank.transfer("b", "e", 5);
  bank.move("b", 0);
  uploadSnapshot(bank);
  expect(bank.restored()).toMatchObject({ total, stops: [{ dependency: { kind: "fence" } }] });
  const partial = bank.restored("unchecked");
  expect([partial.total, partial.warnings]).toEqual([
    total - 5,
    [expect.stringContaining("before their migration")],
  ]);
  for (const key of [...store.objects.keys()].filter((name) => name.includes("/snapshots/")).slice(0, -1))
    if (key.split("/")[0] === key.split("/")[1]) store.objects.delete(key);
  expect(() => bank.restored()).toThrow("no consistent state");
});

test("a snapshot that is ahead of its log is passed over if it may need another shard's entries", () => {
  const bank = new ArchivedBank(1, smallLog);
  const { objects, cutOff } = bank.store;
  const before = new Set(objects.keys());
  cutOff.add("cn1");
  bank.transfer("a", "c", 100);
  uploadSnapshot(bank);
  for (const key of objects.keys()) if (key.includes("/log/") && !before.has(key)) objects.delete(key);
  expect(bank.restored("unchecked").total).toBe(total - 100);
  const restored = bank.restored();
  expect(restored).toMatchObject({ total, warnings: [] });
  expect(
    [...restored.ends.values()].filter(({ point, available }) => available.last > point.index),
  ).toHaveLength(1);
});

long(test)("a shard without an archive cuts the others back while it is new, and is an error later", () => {
  const bank = new ArchivedBank(1, { "archive-interval": "1000" });
  const { objects, cutOff } = bank.store;
  const { clusterId } = bank.shards[2]!.leader!.process!.node;
  cutOff.add("cn1");
  for (const key of objects.keys()) if (key.includes(`/${clusterId}/`)) objects.delete(key);
  bank.transfer("a", "c", 100);
  bank.catchUp();
  expect(bank.restored()).toMatchObject({ total, stops: { length: 1 } });
  bank.world.run(11 * 60_000);
  bank.transfer("a", "d");
  bank.catchUp();
  expect(() => bank.restored()).toThrow("their keys are not in this source");
});

long(test)("a shard without an archive cuts nothing once all its slots have left it", () => {
  const bank = new ArchivedBank(1);
  const { objects, cutOff } = bank.store;
  const { clusterId } = bank.shards[2]!.leader!.process!.node;
  cutOff.add("cn1");
  for (const key of objects.keys()) if (key.includes(`/${clusterId}/`)) objects.delete(key);
  bank.transfer("a", "c", 100);
  for (const account of ["c", "f"]) bank.move(account, 0);
  bank.catchUp();
  expect(bank.restored()).toMatchObject({ total, stops: [], warnings: [] });
  expect(bank.restored().balanceOf("c")).toBe(1100);
});
