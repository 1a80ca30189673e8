import { expect, test } from "bun:test";
import { ReplyTimer } from "../../src/server/client/reply-timer.ts";

function timed() {
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };
  const seenMs = [];
  const record = (micros, count) => seenMs.push(...Array.from({ length: count }, () => micros / 1000));
  return { clock, seenMs, timer: new ReplyTimer(clock, { record }) };
}

test("a command counts from the read that completed it, also when it is parsed later", () => {
  const { clock, seenMs, timer } = timed();
  timer.received(0, 25);
  timer.parsed(10);
  timer.received(3, 28);
  timer.received(5, 40);
  clock.nowMs = 7;
  timer.answered(0, -1);
  for (const endBytes of [20, 30, 40]) timer.parsed(endBytes);
  clock.nowMs = 10;
  timer.answered(1, -1);
  timer.received(11, 50);
  timer.parsed(50);
  clock.nowMs = 12;
  timer.answered(0, -1);
  expect(seenMs).toEqual([7, 10, 5, 7, 1]);
});

test("a blocked command does not count, and those behind it count from its end", () => {
  const { clock, seenMs, timer } = timed();
  timer.received(0, 30);
  for (const endBytes of [10, 20, 30]) timer.parsed(endBytes);
  timer.answered(3, 1);
  clock.nowMs = 2;
  timer.answered(2, -1);
  clock.nowMs = 5000;
  timer.answered(1, -1);
  clock.nowMs = 5001;
  timer.answered(0, -1);
  expect(seenMs).toEqual([2, 1]);
});

test("every command counts once, however many reads are open", () => {
  const { clock, seenMs, timer } = timed();
  for (let at = 1; at <= 5000; at++) {
    timer.received((clock.nowMs = at), 10 * at);
    timer.parsed(10 * at);
    timer.answered(Math.min(at, 1500), -1);
  }
  timer.answered(0, -1);
  expect(seenMs).toHaveLength(5000);
  expect(seenMs[0]).toBe(1500);
});
