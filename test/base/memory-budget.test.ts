import { expect, test } from "bun:test";
import { MemoryBudget } from "../../src/base/memory-budget.ts";

const megabyte = 2 ** 20;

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
