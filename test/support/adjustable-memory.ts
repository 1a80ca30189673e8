// The budget of a process on a machine of 512 MB, of which the test says how much is left.

import { MemoryBudget } from "../../src/base/memory-budget.ts";

const megabyte = 2 ** 20;

/** The margin is 73 MB, and the reserve 24 MB. `usedBytes` gives what counts against the memory that is left. */
export function adjustableMemory(usedBytes = () => 0) {
  let leftBytes = 200 * megabyte;
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };
  const budget = new MemoryBudget({
    clock,
    gauge: {
      systemMemory: () => ({ limitBytes: 512 * megabyte, availableBytes: leftBytes - usedBytes() }),
      processBytes: () => 300 * megabyte,
    },
    collectGarbage: () => undefined,
    isOn: () => true,
  });
  budget.measure();
  return {
    budget,
    clock,
    /** Has the budget check the new figure at once. */
    leave(megabytes) {
      leftBytes = megabytes * megabyte;
      budget.check();
    },
  };
}
