import { expect, test } from "bun:test";
import { Budget } from "../../src/base/budget.ts";
import { type Sliced, stoppedClock } from "../../src/base/slices.ts";
import { limitingSlices } from "../../src/commands/sliced-read.ts";

/** The result of work with these steps between its pauses. */
function resultOf(stepsBySlice: readonly number[]): string | null {
  const budget = new Budget({ stepsMax: 1000, bytesMax: Infinity });
  function* work(): Sliced {
    for (const steps of stepsBySlice) yield budget.spend(steps);
  }
  for (const limited = limitingSlices(work(), budget); ; budget.endSlice()) {
    budget.beginSlice(stoppedClock, 1, 100);
    const step = limited.next();
    if (step.done === true) return step.value;
  }
}

test("limitingSlices() limits the steps between two pauses, and not their sum", () => {
  expect(resultOf([900, 900, 900])).toBeNull();
  expect(resultOf([900, 1100])).toContain("needs more work than one command may do");
});
