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
