// Search indexes on a node whose memory other programs have taken.

import { expect, test } from "bun:test";
import { silentLogger } from "../../src/base/logger.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { Config } from "../../src/config/config.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { Indexing } from "../../src/node/search/indexing.ts";
import { indexesOf } from "../../src/search/indexes.ts";
import { range } from "../commands/growth/stored.ts";
import { NodeState } from "../search/node-state.ts";
import { adjustableMemory } from "../support/adjustable-memory.ts";

const megabyte = 2 ** 20;
const commands = new CommandTable(allCommands);
const suspended = /^-ERR the index i is suspended on a node: its machine or cgroup has no memory/;

/** 24 MB of vectors, whose index takes `factor` times its size. A key takes a millisecond to index. */
function node(factor = 1) {
  const state = new NodeState();
  for (let at = 0; at < 384; at++) state.ask(["HSET", `v:${at}`, "v", "\x01".repeat(64 * 1024)]);
  const memory = adjustableMemory(() => factor * indexesOf(state.keyspace).bytes);
  const due = [];
  const indexing = new Indexing({
    clock: { monotonicMs: () => memory.clock.nowMs++, after: (_, step) => due.push(step) },
    ...{ commands, config: new Config(), logger: silentLogger, memoryBudget: memory.budget },
    keyspace: () => state.keyspace,
    offerHeld: () => undefined,
  });
  state.ask("FT.CREATE i SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 16384 DISTANCE_METRIC L2".split(" "));
  /** Lets time pass and the indexes work. Returns their largest size in MB. */
  const work = (afterMs = 2000) => {
    let bytesMax = 0;
    memory.clock.nowMs += afterMs;
    for (indexing.tick(); due.length > 0; due.shift()())
      bytesMax = Math.max(bytesMax, indexesOf(state.keyspace).bytes);
    return bytesMax / megabyte;
  };
  return { state, memory, work, query: () => state.ask("FT.SEARCH i * LIMIT 0 0".split(" ")) };
}

test("a build ends before it uses the reserve, and is repeated when there is more memory", () => {
  const { memory, query, work } = node();
  memory.leave(50);
  expect(work()).toBeWithin(5, 20);
  expect(query()).toMatch(suspended);
  expect(work()).toBe(0);
  memory.leave(100);
  work();
  expect(query()).toEqual([384]);
});

test("an index that takes more than its size is not built over and over", () => {
  const { memory, query, work } = node(4);
  memory.leave(110);
  expect([work(), work(), work(), work(10 * 60_000)].map((size) => size > 0)).toEqual([
    true,
    true,
    false,
    true,
  ]);
  expect(query()).toMatch(suspended);
  memory.leave(250);
  work();
  expect(query()).toEqual([384]);
});

test("a complete index stays while memory is short, and is freed before the node is killed", () => {
  const { memory, query, state, work } = node();
  work();
  const { bytes } = indexesOf(state.keyspace);
  memory.leave(bytes / megabyte + 20);
  state.ask(["DEL", "v:0"]);
  work();
  expect(query()).toEqual([383]);
  memory.leave(bytes / megabyte + 5);
  expect(query()).toMatch(suspended);
});

test("while memory is short, an index drops the names of many changed keys and misses none", () => {
  const { memory, state, work } = node();
  state.ask("FT.DROPINDEX i".split(" "));
  state.ask("FT.CREATE n PREFIX 1 n: SCHEMA n NUMERIC".split(" "));
  work();
  for (const at of range(21_000, String)) state.ask(["HSET", `n:${at}`, "n", at]);
  const [index] = indexesOf(state.keyspace).all;
  expect(index.changedCount).toBe(21_000);
  memory.leave(35);
  expect(index.changedCount).toBe(0);
  memory.leave(200);
  work();
  expect(state.ask("FT.SEARCH n * LIMIT 0 0".split(" "))).toEqual([21_000]);
});
