import { expect, test } from "bun:test";
import { LostWrites } from "../../src/forwarding/lost-writes.ts";

test("a link's term is known until the link is down, also after its unsent requests have come back", () => {
  const clock = { monotonicMs: () => 0, after: () => ({ cancel() {} }) };
  const lost = new LostWrites({ origin: {}, clock, toldPosition: () => ({ term: 4, index: 9 }) });
  lost.positionOf(1);
  for (const requestId of [7, 8]) lost.receive(1, { kind: "notExecuted", requestId });
  expect([lost.termOf(1), lost.termOf(2)]).toEqual([4, 0]);
  lost.linkDown(1);
  expect(lost.termOf(1)).toBe(0);
});
