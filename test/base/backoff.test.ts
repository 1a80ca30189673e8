import { expect, test } from "bun:test";
import { Backoff } from "../../src/base/backoff.ts";

test("the pause doubles up to its limit, and starts over after a success", () => {
  const backoff = new Backoff("call");
  expect(Array.from({ length: 7 }, () => backoff.failed())).toEqual([20, 40, 80, 160, 320, 500, 500]);
  backoff.failureCount = 5000;
  expect([false, true, false].map((isSuccess) => backoff.pauseAfter(isSuccess))).toEqual([500, 0, 20]);
});
