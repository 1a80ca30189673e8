// CL.THROTTLE. No server with redis-cell is compared: the expected replies follow from the algorithm.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { NodeState } from "../search/node-state.ts";

const ask = (node, line) => node.ask(line.split(" "));

test("a burst is allowed at once, and then one action for each interval", () => {
  const node = new NodeState();
  const take = (quantity) => ask(node, `CL.THROTTLE k 2 10 20 ${quantity}`);
  expect([take(0), take(4), ask(node, "EXISTS k")]).toEqual([[0, 3, 3, -1, 0], [1, 3, 3, -1, 0], 0]);
  expect(ask(node, "CL.THROTTLE k 2 10 20")).toEqual([0, 3, 2, -1, 2]);
  expect([take(2), take(1), take(3)]).toEqual([
    [0, 3, 0, -1, 6],
    [1, 3, 0, 2, 6],
    [1, 3, 0, 6, 6],
  ]);
  expect([ask(node, "GET k"), ask(node, "PTTL k")]).toEqual([`${node.nowMs + 6000}000000`, 6000]);
  node.pass(1999);
  expect(take(1)).toEqual([1, 3, 0, 1, 5]);
  node.pass(1);
  expect(take(1)).toEqual([0, 3, 0, -1, 6]);
  node.pass(6001);
  expect([ask(node, "EXISTS k"), take(1)]).toEqual([0, [0, 3, 2, -1, 2]]);
});

test("a time below a millisecond is not rounded up to a second", () => {
  const node = new NodeState();
  expect(ask(node, "CL.THROTTLE k 5 2000 1")).toEqual([0, 6, 5, -1, 0]);
  expect(ask(node, "CL.THROTTLE k 5 2000 1")).toEqual([0, 6, 4, -1, 1]);
});

test("it allows what a token bucket allows, also with intervals below a millisecond", () => {
  const random = new SeededRandom(1);
  for (const perSecond of [2, 250, 8000]) {
    const node = new NodeState();
    let thousandths = 20_000;
    for (let step = 0; step < 400; step++) {
      const [waitMs, quantity] = [random.below(Math.ceil(5000 / perSecond) + 1), random.below(12)];
      node.pass(waitMs);
      thousandths = Math.min(20_000, thousandths + waitMs * perSecond);
      const isRefused = thousandths < 1000 * quantity;
      if (!isRefused) thousandths -= 1000 * quantity;
      const reply = ask(node, `CL.THROTTLE k 19 ${perSecond} 1 ${quantity}`);
      expect(reply.slice(0, 3)).toEqual([Number(isRefused), 20, Math.floor(thousandths / 1000)]);
    }
  }
});

test("bad arguments and values get an error, and change nothing", () => {
  const node = new NodeState();
  ask(node, "SET text a");
  ask(node, "RPUSH list a");
  const huge = String(2n ** 63n - 1n);
  for (const args of [
    "k -1 1 1",
    "k 1 x 1",
    "k 1 1 1 -1",
    `k ${huge} 1 1`,
    `k 1 1 ${huge}`,
    "k 0 1 9000000000",
    "text 1 1 1",
  ])
    expect(ask(node, `CL.THROTTLE ${args}`)).toBe("-ERR value is not an integer or out of range");
  for (const args of ["k 1 0 1", "k 1 1 0", "k 1 2000000000 1"])
    expect(ask(node, `CL.THROTTLE ${args}`)).toBe("-ERR zero rates are not supported");
  expect(ask(node, "CL.THROTTLE k 1 1 1 1 1")).toBe("-ERR syntax error");
  expect(ask(node, "CL.THROTTLE list 1 1 1")).toStartWith("-WRONGTYPE");
  expect([ask(node, "DBSIZE"), ask(node, "GET text")]).toEqual([2, "a"]);
});
