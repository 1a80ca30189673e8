import { expect, test } from "bun:test";
import { MemoryBudget } from "../../src/base/memory-budget.ts";

const megabyte = 2 ** 20;

test("collectIfGrown() collects once for each growth, and keeps the pause only if it is told to", () => {
  let [nowMs, availableBytes] = [0, 200 * megabyte];
  const budget = new MemoryBudget({
    clock: { monotonicMs: () => nowMs },
    gauge: {
      systemMemory: () => ({ limitBytes: 512 * megabyte, availableBytes }),
      processBytes: () => 300 * megabyte,
    },
    collectGarbage: () => void (nowMs += 100),
    isOn: () => true,
  });
  const grow = () => {
    availableBytes -= 10 * megabyte;
    budget.measure();
  };
  grow();
  expect([budget.collectIfGrown(), budget.collectIfGrown()]).toEqual([true, false]);
  grow();
  expect([budget.collectIfGrown(true), budget.collectIfGrown()]).toEqual([false, true]);
  grow();
  nowMs += 300;
  expect(budget.collectIfGrown(true)).toBe(true);
});

test("expect() does not measure for each small amount while the reserve is in use", () => {
  let measurementCount = 0;
  const budget = new MemoryBudget({
    clock: { monotonicMs: () => 0 },
    gauge: {
      systemMemory: () => (measurementCount++, { limitBytes: 512 * megabyte, availableBytes: 10 * megabyte }),
      processBytes: () => 500 * megabyte,
    },
    collectGarbage: () => undefined,
    isOn: () => true,
  });
  for (let count = 0; count < 100_000; count++) budget.expect(100);
  expect(budget.spareBytes).toBeNegative();
  expect(measurementCount).toBeWithin(1, 100);
});

test("an urgent collection that leaves little memory has free memory returned, but seldom if that does not help", () => {
  let [nowMs, usedMegabytes, freeMegabytes, returnCount] = [0, 400, 10, 0];
  const budget = new MemoryBudget({
    clock: { monotonicMs: () => nowMs },
    gauge: {
      systemMemory: () => ({ limitBytes: 512 * megabyte, availableBytes: (512 - usedMegabytes) * megabyte }),
      processBytes: () => usedMegabytes * megabyte,
    },
    collectGarbage: () => undefined,
    returnFreeMemory() {
      returnCount++;
      usedMegabytes -= freeMegabytes;
      freeMegabytes = 0;
    },
    isOn: () => true,
  });
  const countAfter = (ms) => ((nowMs += ms), budget.collectGarbage(true), returnCount);
  expect(countAfter(0)).toBe(0);
  usedMegabytes = 500;
  expect([0, 0, 1900, 200].map(countAfter)).toEqual([1, 2, 2, 3]);
});
