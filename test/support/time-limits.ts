// Limits on wall-clock time. They hold only on a quiet machine, so `npm run bench:times` checks them and `npm test` does not.

import { expect } from "bun:test";

export function expectTimeBelow(tookMs, limitMs) {
  if (process.env["CHECK_TIME_LIMITS"] !== undefined) expect(tookMs).toBeLessThan(limitMs);
}
