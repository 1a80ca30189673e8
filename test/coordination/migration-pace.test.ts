import { expect, test } from "bun:test";
import { pauseMsAfter } from "../../src/coordination/migration-driver.ts";

function shareOfCopying(tookMs: number, hasClients: boolean): number {
  return tookMs / (tookMs + pauseMsAfter("copying", tookMs, hasClients));
}

test("copying takes a fifth of the time on a slow machine, and on any without clients", () => {
  expect([shareOfCopying(10, true), shareOfCopying(1, false)]).toEqual([0.2, 0.2]);
});

test("copying leaves more to clients the quicker it is, down to a tenth", () => {
  expect(shareOfCopying(2.5, true)).toBeWithin(0.11, 0.19);
  expect(shareOfCopying(0.5, true)).toBe(0.1);
});
