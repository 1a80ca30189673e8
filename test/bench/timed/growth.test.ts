// The probes of test/commands/growth with larger sizes, by CPU time. It includes what the gate's
// counts leave out: comparisons of strings, and the script engine.

import { expect, test } from "bun:test";
import { reportOf } from "../../commands/growth/reports.ts";

test("no command's CPU time grows faster than its input, data and reply", () => {
  const { probes, faults } = reportOf(["measure.ts", "8"], {});
  expect(probes).toBeGreaterThan(0);
  expect(faults).toEqual({});
});
