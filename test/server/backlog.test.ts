import { expect, test } from "bun:test";
import { unlimitedMemory } from "../../src/base/memory-budget.ts";
import { Backlog, BacklogPart } from "../../src/server/client/backlog.ts";

/** One connection with endless input gets `count` replies every 10 ms. Returns how many commands it has under way after two seconds. */
function underWayAt(count) {
  let nowMs = 0;
  const backlog = new Backlog({ monotonicMs: () => nowMs }, unlimitedMemory);
  const part = new BacklogPart(backlog, { expectedBytes: 0, backlogChanged: () => undefined });
  const queue = { length: 0, sizeBytes: 0 };
  for (; nowMs < 2000; nowMs += 10) {
    queue.length -= Math.min(queue.length, count);
    part.countAnswered(queue);
    while (part.allowsMore(queue)) queue.length++;
    part.update(queue, 0);
  }
  return queue.length;
}

test("a process has about as many commands under way as it answers in half a second, within its limits", () => {
  expect([underWayAt(1000), underWayAt(200)]).toEqual([16_384, 10_000]);
});
