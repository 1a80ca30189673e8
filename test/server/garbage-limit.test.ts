import { expect, test } from "bun:test";
import { GarbageLimit } from "../../src/server/garbage-limit.ts";

const megabyte = 2 ** 20;

/** Gives a function that lets time pass, removes so many megabytes of values, and returns the number of collections so far. */
function setUp(limitMegabytes, pauseMs = 10, space = null) {
  const state = { nowMs: 0, removed: 0, collections: 0 };
  const limit = new GarbageLimit({
    clock: { monotonicMs: () => state.nowMs },
    limitBytes: () => limitMegabytes * megabyte,
    dataBytes: () => 1000 * megabyte,
    space: () => space,
    collectYoung: () => undefined,
    removedBytes: () => state.removed * megabyte,
    collect: () => {
      state.collections++;
      state.nowMs += pauseMs;
    },
  });
  return (ms, removed) => {
    state.nowMs += ms;
    state.removed += removed;
    limit.check();
    return state.collections;
  };
}

test("garbage is collected when it is a quarter of maxmemory, and at least 16 MB", () => {
  const large = setUp(400);
  expect([large(2000, 99), large(2000, 1), large(2000, 99)]).toEqual([0, 1, 1]);
  const small = setUp(10);
  expect([small(2000, 15), small(2000, 1)]).toEqual([0, 1]);
});

test("on a machine with little memory left, any growth of the process leads to a collection before that is used up", () => {
  const space = { processBytes: 400 * megabyte, garbageBytesMax: 10 * megabyte };
  const after = setUp(0, 10, space);
  expect(after(1000, 9)).toBe(0);
  space.processBytes += 10 * megabyte;
  expect(after(1000, 0)).toBe(1);
  expect(after(1000, 0)).toBe(1);
  expect(after(1000, 10)).toBe(2);
});

test("without maxmemory, garbage is collected when it is as large as the data", () => {
  const after = setUp(0);
  expect([after(2000, 999), after(2000, 1), after(2000, 999)]).toEqual([0, 1, 1]);
});

test("collections take a twentieth of the time, and a quarter once the garbage is as large as maxmemory", () => {
  const after = setUp(100, 300);
  expect([after(1, 50), after(5999, 50), after(1, 0)]).toEqual([1, 1, 2]);
  expect([after(899, 100), after(1, 0)]).toEqual([2, 3]);
});
