import { expect, test } from "bun:test";
import { BusyWatch } from "../../../src/peer/heartbeats/busy-watch.ts";
import { HeartbeatBoard } from "../../../src/peer/heartbeats/heartbeat-board.ts";

const intervalMs = 100;

const computing = { isRunning: () => true, workMs: () => 0 };

/** A main thread that has just turned, and who watches it. */
function begin(view = computing) {
  const board = new HeartbeatBoard();
  board.turned(intervalMs);
  const watch = new BusyWatch(board, view, 0);
  let nowMs = 0;
  /** How often something was due in the time up to `untilMs`. */
  const dueUntil = (untilMs) => {
    let count = 0;
    for (; nowMs < untilMs; nowMs += intervalMs / 4) if (watch.isDue(nowMs)) count++;
    return count;
  };
  return { board, dueUntil };
}

test("speaks once an interval for a thread that is busy, for half a minute", () => {
  const { board, dueUntil } = begin();
  expect(dueUntil(intervalMs)).toBe(0);
  expect(dueUntil(10_000)).toBe(99);
  expect(dueUntil(30_000)).toBe(200);
  expect(dueUntil(60_000)).toBeLessThan(2);
  board.turned(intervalMs);
  expect(dueUntil(61_000)).toBe(9);
});

test("speaks for longer when the thread says that it gets on, until half a minute after the last time", () => {
  const { board, dueUntil } = begin();
  dueUntil(20_000);
  board.progressed();
  expect(dueUntil(50_000)).toBe(300);
  expect(dueUntil(60_000)).toBeLessThan(2);
  board.progressed();
  expect(dueUntil(61_000)).toBe(10);
});

test("is silent about a thread that hangs, until that works or turns again", () => {
  const view = { running: false, work: 0, isRunning: () => view.running, workMs: () => view.work };
  const { board, dueUntil } = begin(view);
  expect(dueUntil(5000)).toBe(10);
  view.running = true;
  expect(dueUntil(6000)).toBe(10);
  view.running = false;
  expect(dueUntil(10_000)).toBe(10);
  board.turned(intervalMs);
  expect(dueUntil(15_000)).toBe(10);
});

test("takes for work what the garbage collector's threads do, and not what a waiting process does", () => {
  const view = { work: 0, share: 0, isRunning: () => false, workMs: () => (view.work += view.share * 25) };
  const { dueUntil } = begin(view);
  view.share = 0.001;
  expect(dueUntil(5000)).toBe(10);
  view.share = 0.1;
  expect(dueUntil(10_000)).toBeGreaterThan(45);
});
