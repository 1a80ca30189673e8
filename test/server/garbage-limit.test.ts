import { expect, test } from "bun:test";
import { GarbageLimit } from "../../src/server/garbage-limit.ts";

const megabyte = 2 ** 20;

/** A process whose overhead is `live` megabytes plus garbage, and whose collections take `pauseMs`. */
function setUp(limitMegabytes, pauseMs = 10) {
  const state = { nowMs: 0, live: 30, garbage: 0, collections: 0 };
  const limit = new GarbageLimit({
    clock: { monotonicMs: () => state.nowMs },
    limitBytes: () => limitMegabytes * megabyte,
    overheadBytes: () => (state.live + state.garbage) * megabyte,
    collect: () => {
      state.collections++;
      state.garbage = 0;
      state.nowMs += pauseMs;
    },
  });
  const after = (ms, garbage) => {
    state.nowMs += ms;
    state.garbage += garbage;
    limit.check();
    return state.collections;
  };
  after(0, 0);
  return { state, after };
}

test("garbage is collected when it has grown by a quarter of maxmemory, and by at least 16 MB", () => {
  const large = setUp(400);
  expect([large.after(2000, 99), large.after(2000, 1)]).toEqual([0, 1]);
  const small = setUp(10);
  expect([small.after(2000, 15), small.after(2000, 1)]).toEqual([0, 1]);
  expect(setUp(0).after(2000, 5000)).toBe(0);
});

test("collections are a second apart, and take at most a twentieth of the time", () => {
  const quick = setUp(100);
  expect([quick.after(250, 50), quick.after(999, 50), quick.after(1, 0)]).toEqual([1, 1, 2]);
  const slow = setUp(100, 300);
  expect([slow.after(250, 50), slow.after(5999, 50), slow.after(1, 0)]).toEqual([1, 1, 2]);
});

test("overhead that a collection does not free causes no further one", () => {
  const { state, after } = setUp(100);
  state.live += 200;
  expect([after(2000, 0), after(2000, 0), after(60_000, 0)]).toEqual([1, 1, 1]);
});
